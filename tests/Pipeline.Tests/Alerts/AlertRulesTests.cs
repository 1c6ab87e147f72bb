using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Alerts;

/// <summary>
/// Every alert is tested both firing and not firing, uses metrics that exist, and links to a runbook section.
/// </summary>
public sealed partial class AlertRulesTests
{
    /// <summary>promtool can take minutes on a shared machine.</summary>
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    static readonly string Rules = string.Concat(
        Directory.GetFiles(PathOf("ops/prometheus/rules"), "*.yml").Select(File.ReadAllText)
    );

    public static TheoryData<string, string> Alerts { get; } =
        new(Alert().Matches(Rules).Select(a => (a.Groups["name"].Value, a.Groups["severity"].Value)));

    public static TheoryData<string> RuleTests { get; } =
        new(Directory.GetFiles(PathOf("ops/prometheus/tests"), "*.yml").Select(f => Path.GetFileName(f)!));

    [Fact]
    public Task Promtool_accepts_the_configuration_and_its_rules() =>
        PassAsync("promtool check config ops/prometheus/prometheus.yml");

    [Theory]
    [Release]
    [MemberData(nameof(RuleTests))]
    public Task Alerts_fire_when_they_should_and_only_then(string file) =>
        // promtool allocates heavily on a small heap, so by default it spends much of its time collecting garbage.
        PassAsync($"GOGC=800 promtool test rules ops/prometheus/tests/{file}");

    [Theory]
    [MemberData(nameof(Alerts))]
    public void Each_alert_has_a_firing_test_and_a_non_firing_test(string name, string severity)
    {
        var tests = string.Concat(Directory.GetFiles(PathOf("ops/prometheus/tests")).Select(File.ReadAllText));
        Assert.Contains($"- name: {name} fires ", tests, StringComparison.Ordinal);
        // The heartbeat alert always fires, by design.
        if (severity != "heartbeat")
            Assert.Contains($"- name: {name} rests ", tests, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Alerts))]
    public void Each_alert_links_to_a_runbook_section_that_says_who_is_notified_and_what_to_do(
        string name,
        string severity
    )
    {
        Assert.Contains($"runbook_url: docs/alerts.md#{name.ToLowerInvariant()}\n", Rules, StringComparison.Ordinal);
        var section = File.ReadAllText(PathOf("docs/alerts.md"))
            .Split("\n## ")
            .SingleOrDefault(s => s.StartsWith(name + "\n", StringComparison.Ordinal));
        Assert.True(section is not null, $"docs/alerts.md has no section {name}");
        var notification = severity switch
        {
            "page" => "**Pages the on-call operator.**",
            "escalation" => "**Pages a second person.**",
            "ticket" => "**Notifies during working hours.**",
            _ => "**Notifies only your heartbeat service.**",
        };
        Assert.Contains(notification, section, StringComparison.Ordinal);
        Assert.Contains("**What to do**", section, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_Pipeline_metric_that_a_rule_uses_exists_in_the_code()
    {
        var code = string.Concat(
            Directory
                .EnumerateFiles(PathOf("src"), "*.cs", SearchOption.AllDirectories)
                .Where(f => f.Contains("Metrics") || File.ReadAllText(f).Contains("\"pipeline_"))
                .Select(File.ReadAllText)
        );
        var used = Metric().Matches(Rules).Select(m => m.Groups["instrument"].Value).Distinct().ToList();
        Assert.NotEmpty(used);
        Assert.All(used, m => Assert.Contains($"\"{m}\"", code, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_built_in_request_and_CPU_metrics_have_the_names_and_labels_that_the_rules_use()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync();
        foreach (var path in (string[])["events/batch", "sources/table"])
            using (await PipelineUnderTest.Http.PostAsync(new Uri(ingest.Url, $"api/v1/{path}"), new StringContent("")))
            { }
        var samples = PrometheusMetrics
            .Read(await PipelineUnderTest.Http.GetStringAsync(new Uri(ingest.Url, "metrics")))
            .Samples;
        var requests = samples
            .Where(s => s.Name == "http_server_request_duration_count" && s.Labels["http_request_method"] == "POST")
            .ToList();
        Assert.Equal(2, requests.Count);
        Assert.All(requests, r => Assert.Matches("^.*/(events/batch|sources.*)$", r.Labels["http_route"]));
        Assert.All(requests, r => Assert.Matches("^4..$", r.Labels["http_response_status_code"]));
        Assert.Contains(samples, s => s.Name == "dotnet_process_cpu_time_total" && s.Value > 0);
    }

    static async Task PassAsync(string command)
    {
        var (exit, output) = await Bash.RunAsync(command, Deadline);
        Assert.SkipWhen(exit == 127, "promtool is not installed: apt-get install prometheus");
        Assert.True(exit == 0, output);
    }

    static string PathOf(string path) => Path.Combine(Repository.Root, path);

    [GeneratedRegex(@"- alert: (?<name>\w+)\n.*?severity: (?<severity>\w+)", RegexOptions.Singleline)]
    private static partial Regex Alert();

    /// <summary>The exporter appends these suffixes to the instrument's name.</summary>
    [GeneratedRegex(@"\b(?<instrument>pipeline_[a-z_]+?)(?:_total|_bucket|_count|_sum)?\b")]
    private static partial Regex Metric();
}
