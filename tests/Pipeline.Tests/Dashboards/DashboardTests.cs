using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>
/// Every panel has the texts that a reader needs, and no link, variable or metric reference is broken.
/// </summary>
public sealed partial class DashboardTests
{
    /// <summary>The metrics that Prometheus, ASP.NET Core and the .NET runtime provide.</summary>
    static readonly string[] BuiltInMetrics =
    [
        "up",
        "http_server_request_duration_bucket",
        "http_server_request_duration_count",
        "dotnet_process_memory_working_set",
        "dotnet_process_cpu_time_total",
        "dotnet_gc_pause_time_total",
        "dotnet_thread_pool_queue_length_total",
    ];

    [Fact]
    [Lint]
    public async Task The_checked_in_JSON_matches_what_the_sources_generate()
    {
        await NodeJs.RequirePackagesAsync("ops/grafana");
        var generated = Directory.CreateTempSubdirectory("dashboards");
        try
        {
            using var node = Process.Start(
                "node",
                [Path.Combine(DashboardFiles.Folder, "tools", "build.js"), generated.FullName]
            );
            await node.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Equal(0, node.ExitCode);
            Assert.Equal(Files(Path.Combine(DashboardFiles.Folder, "dashboards")), Files(generated.FullName));
        }
        finally
        {
            generated.Delete(recursive: true);
        }
    }

    [Fact]
    [Lint]
    public async Task The_sources_pass_the_linter_and_the_type_checker()
    {
        await NodeJs.RequirePackagesAsync("ops/grafana");
        var (exitCode, output) = await Bash.RunAsync(
            "(cd ops/grafana && npm run -s lint && npm run -s types)",
            TimeSpan.FromMinutes(5)
        );
        Assert.True(exitCode == 0, output);
    }

    [Fact]
    public void The_home_dashboard_of_Compose_exists()
    {
        var line = File.ReadLines(Path.Combine(Repository.Root, "compose", "compose.yaml"))
            .Single(l => l.Contains("GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH", StringComparison.Ordinal));
        Assert.True(File.Exists(Path.Combine(DashboardFiles.Folder, line.Split("/etc/grafana/")[1])), line);
    }

    static Dictionary<string, string> Files(string folder) =>
        Directory
            .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .ToDictionary(p => Path.GetRelativePath(folder, p), File.ReadAllText);

    [Fact]
    public void Every_panel_has_a_question_as_title_a_description_a_unit_and_an_empty_state()
    {
        var problems = new List<string>();
        foreach (var (uid, board) in DashboardFiles.All)
        {
            Assert.Equal(uid, DashboardFiles.Text(board, "uid"));
            Assert.Matches("^pipeline-[a-z]+$", uid);
            foreach (var panel in DashboardFiles.Panels(board))
            {
                var defaults = panel.GetProperty("fieldConfig").GetProperty("defaults");
                if (!DashboardFiles.Text(panel, "title").EndsWith('?'))
                    problems.Add($"{uid}: {DashboardFiles.Text(panel, "title")} is not a question");
                if (DashboardFiles.Text(panel, "description").Length < 30)
                    problems.Add($"{uid}: {DashboardFiles.Text(panel, "title")} has no definition");
                if (
                    DashboardFiles.Text(defaults, "unit").Length == 0
                    || DashboardFiles.Text(defaults, "noValue").Length == 0
                )
                    problems.Add($"{uid}: {DashboardFiles.Text(panel, "title")} lacks a unit or its empty state");
            }
        }
        Assert.Empty(problems);
        Assert.Equal(
            DashboardFiles.All.Count,
            DashboardFiles.All.Values.Select(b => DashboardFiles.Text(b, "title")).Distinct().Count()
        );
    }

    [Fact]
    public void Panels_do_not_overlap_and_stay_within_the_page()
    {
        foreach (var (uid, board) in DashboardFiles.All)
        {
            var taken = new HashSet<(int, int)>();
            foreach (var position in DashboardFiles.Panels(board).Select(p => p.GetProperty("gridPos")))
            {
                int Of(string name) => position.GetProperty(name).GetInt32();
                Assert.True(Of("x") + Of("w") <= 24, uid);
                foreach (var x in Enumerable.Range(Of("x"), Of("w")))
                foreach (var y in Enumerable.Range(Of("y"), Of("h")))
                    Assert.True(taken.Add((x, y)), $"{uid}: two panels at {x}, {y}");
            }
            Assert.Distinct(DashboardFiles.Panels(board).Select(p => p.GetProperty("id").GetInt32()));
        }
    }

    [Fact]
    public void Every_data_source_is_a_variable_and_every_variable_is_both_defined_and_used()
    {
        foreach (var (uid, board) in DashboardFiles.All)
        {
            var known = DashboardFiles.Variables(board).Select(v => DashboardFiles.Text(v, "name")).ToHashSet();
            var text = board.GetRawText();
            foreach (var name in Variable().Matches(text).Select(m => m.Groups[1].Value))
                Assert.True(known.Contains(name) || name.StartsWith("__", StringComparison.Ordinal), $"{uid}: {name}");
            foreach (
                var source in DashboardFiles
                    .Panels(board)
                    .SelectMany(p => p.GetProperty("targets").EnumerateArray().Append(p))
                    .Select(p => DashboardFiles.Text(p.GetProperty("datasource"), "uid"))
            )
                Assert.Matches(@"^\$\{(postgres|influx|prometheus)\}$", source);
            foreach (var name in known)
                Assert.True(text.Contains($"${{{name}", StringComparison.Ordinal), $"{uid}: {name} is unused");
        }
    }

    [Fact]
    public void Links_point_to_existing_dashboards_and_pass_only_variables_that_they_define()
    {
        var links = 0;
        foreach (var (uid, board) in DashboardFiles.All)
        foreach (Match link in Link().Matches(board.GetRawText()))
        {
            links++;
            Assert.True(DashboardFiles.All.TryGetValue(link.Groups[1].Value, out var target), $"{uid}: {link.Value}");
            var known = DashboardFiles.Variables(target).Select(v => DashboardFiles.Text(v, "name")).ToList();
            foreach (Match given in GivenVariable().Matches(link.Value))
                Assert.Contains(given.Groups[1].Value + given.Groups[2].Value, known);
        }
        Assert.True(links > DashboardFiles.All.Count, $"{links} links");
    }

    [Fact]
    public void Links_to_a_dashboard_that_shows_future_days_use_its_time_range()
    {
        var later = DashboardFiles
            .All.Where(b => DashboardFiles.Text(b.Value.GetProperty("time"), "to") != "now")
            .ToDictionary(b => b.Key, b => b.Value.GetProperty("time"));
        Assert.NotEmpty(later);
        foreach (var (uid, board) in DashboardFiles.All)
        {
            foreach (Match link in Link().Matches(board.GetRawText()))
                if (later.TryGetValue(link.Groups[1].Value, out var time))
                    Assert.Contains(
                        $"?from={DashboardFiles.Text(time, "from")}&to={Uri.EscapeDataString(DashboardFiles.Text(time, "to"))}",
                        link.Value,
                        StringComparison.Ordinal
                    );
            // A link that lists dashboards by tag passes this dashboard's time range to each of them.
            foreach (
                var list in board.GetProperty("links").EnumerateArray().Where(l => DashboardFiles.Text(l, "url") == "")
            )
                Assert.DoesNotContain(later.Keys, other => Tags(list).Intersect(Tags(DashboardFiles.All[other])).Any());
        }

        static IEnumerable<string?> Tags(JsonElement element) =>
            element.GetProperty("tags").EnumerateArray().Select(t => t.GetString());
    }

    /// <summary>Prometheus 3 writes le="10.0" where Prometheus 2 has le="10".</summary>
    [Fact]
    public void Histogram_queries_match_both_notations_of_a_bucket_bound()
    {
        var buckets = DashboardFiles
            .Queries("promql")
            .Where(q => q.Text.Contains(",le", StringComparison.Ordinal))
            .ToList();
        Assert.NotEmpty(buckets);
        Assert.All(buckets, q => Assert.Contains(@"(\\.0)?", q.Text, StringComparison.Ordinal));
    }

    [Fact]
    public void Every_metric_in_a_PromQL_query_exists_in_the_code()
    {
        var code = Directory
            .EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(p => Instrument().Matches(File.ReadAllText(p)))
            .Select(m => (m.Groups[1].Value, m.Groups[2].Value));
        var names = code.SelectMany(i =>
                i.Item1 switch
                {
                    "Counter" => [$"{i.Item2}_total"],
                    "Histogram" or "Seconds" => [$"{i.Item2}_bucket", $"{i.Item2}_sum", $"{i.Item2}_count"],
                    _ => (string[])[i.Item2],
                }
            )
            .Concat(BuiltInMetrics)
            .Concat(
                File.ReadLines(Path.Combine(Repository.Root, "ops", "prometheus", "rules", "objectives.yml"))
                    .Select(line => line.Split("- record: ")[^1])
            )
            .ToHashSet();
        var used = DashboardFiles
            .Queries("promql")
            .SelectMany(q => Metric().Matches(q.Text).Select(m => $"{m.Value} in {q}"))
            .ToList();
        Assert.True(used.Count > 50);
        Assert.Empty(used.Where(u => !names.Contains(u.Split(' ')[0])).Distinct());
    }

    [GeneratedRegex(@"\$\{(\w+)")]
    private static partial Regex Variable();

    [GeneratedRegex("/d/([a-z-]+)[^\"]*")]
    private static partial Regex Link();

    [GeneratedRegex(@"&var-(\w+)=|&\$\{(\w+):queryparam\}")]
    private static partial Regex GivenVariable();

    [GeneratedRegex(@"(Counter|Histogram|Gauge|Seconds)(?:<\w+>)?\(\s*""(pipeline_\w+)""")]
    private static partial Regex Instrument();

    [GeneratedRegex(@"\b(?:pipeline|http_server|dotnet)[_:][\w:]+|\bup\b")]
    private static partial Regex Metric();
}
