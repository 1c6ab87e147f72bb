using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Descriptions;

/// <summary>Settings that contradict each other, and files that are in the way of the output.</summary>
public sealed class ConflictTests : IDisposable
{
    const string Audit = "Pipeline:Audit:KeyFile: /a",
        DeadLetters = "Pipeline:Privacy:DeadLetterKeys: [{ Id: one, KeyFile: /a }]",
        Replicas = "Pipeline:Kafka:ReplicationFactor: 3",
        Cluster = "cluster: { cpu: 32, memory: 48Gi }",
        Brokers = "address: 'kafka.example:9092'";

    readonly Workspace _work = new();

    [Theory]
    [InlineData("Pipeline:Auth:Mode: Keys", "", 2)]
    [InlineData("Pipeline:Auth:Mode: none", "")]
    [InlineData("Pipeline:Kafka:EventsTopic: a", "", 2, 2)]
    [InlineData("Pipeline:Kafka:EventsTopic: a", "Pipeline:Kafka:EventTopics: [{ Name: b }, { Name: a }]")]
    [InlineData("Pipeline:Kafka:RequestsTopic: a", "", 2)]
    [InlineData("", Audit, 3)]
    [InlineData("Pipeline:Audit:Key_FILE: /b", Audit)]
    [InlineData("", DeadLetters, 3)]
    [InlineData("Pipeline:Privacy:DeadLetterKeys: [{ Id: two }]", DeadLetters, 2)]
    [InlineData(DeadLetters, DeadLetters)]
    [InlineData("", "Pipeline:Influx:Bucket: a", 3)]
    [InlineData("Pipeline:Privacy:PseudonymKey_FILE: /a", "Pipeline:Kafka:ResultsTopic: a")]
    [InlineData("", Replicas, 3)]
    public async Task Settings_must_agree_between_services(string ingest, string processors, params int[] lines)
    {
        var result = await RunAsync(["check", "--json"], ingest, processors);
        Assert.Equal(lines.Select(line => $"{line} conflicting_settings"), Listed(result, "problems"));
        Assert.Empty(Listed(result, "warnings"));
    }

    [Fact]
    public async Task A_default_topic_that_is_not_consumed_is_a_warning()
    {
        const string Topics = "Pipeline:Kafka:RequestTopics: [{ Name: a }]";
        Assert.Equal(["3 conflicting_settings"], Listed(await RunAsync(["check", "--json"], "", Topics), "warnings"));
        var result = await RunAsync(["render", "compose"], "", Topics);
        result.Succeeded();
        Assert.Contains(":3: warning:", result.Error);
    }

    [Fact]
    public async Task Compose_has_one_broker()
    {
        var compose = await RunAsync(["render", "compose"], "", Replicas);
        Assert.Equal([3], compose.RejectedLines());
        (await RunAsync(["render", "compose"], "", Replicas, Brokers)).Succeeded();
    }

    [Theory]
    [InlineData("render helm", "", "Keys", "None")]
    [InlineData("check", Cluster, "Keys", "None")]
    [InlineData("check", "", "None", "Keys")]
    [InlineData("render compose", Cluster, "None", "Keys")]
    public async Task A_service_without_an_auth_mode_has_the_default_of_the_target(
        string command,
        string place,
        string defaultMode,
        string otherMode
    )
    {
        Task<Result> WithIngestModeAsync(string mode) =>
            RunAsync(command.Split(' '), $"Pipeline:Auth:Mode: {mode}", "", Brokers, place);

        (await WithIngestModeAsync(defaultMode)).Succeeded();
        var conflict = await WithIngestModeAsync(otherMode);
        Assert.Equal(1, conflict.ExitCode);
        Assert.Contains(":2: Pipeline:Auth:Mode", conflict.Output + conflict.Error);
    }

    [Fact]
    public async Task Pods_without_keys_need_AllowAnonymous()
    {
        const string Open = "Pipeline:Auth:Mode: None",
            Confirmed = $"{Open}, Pipeline:Auth:AllowAnonymous: true";
        var result = await RunAsync(["render", "helm"], Confirmed, Open, Brokers);
        Assert.Equal([3], result.RejectedLines());
        (await RunAsync(["render", "helm"], Confirmed, Confirmed, Brokers)).Succeeded();
    }

    [Fact]
    public async Task Tokens_that_only_Ingest_accepts_are_a_warning()
    {
        const string Keys = "Pipeline:Auth:Mode: Keys",
            Tokens = "Pipeline:Auth:JwtIssuer: 'https://127.0.0.1:1', Pipeline:Auth:JwtAudience: a",
            Events = "Pipeline:Kafka:EventTopics: [{ Name: efficiency.events, TrustHeaders: true }]",
            Jobs = "Pipeline:Kafka:RequestTopics: [{ Name: analysis.requests, TrustHeaders: true }]";
        var result = await RunAsync(["check", "--json"], $"{Keys}, {Tokens}", $"{Keys}, {Events}, {Jobs}");
        result.Succeeded();
        Assert.Contains("2 conflicting_settings", Listed(result, "warnings"));
    }

    [Fact]
    public async Task A_password_in_a_list_of_URLs_is_a_secret()
    {
        const string Urls = "Pipeline:Advisor:AlertmanagerUrl: 'http://127.0.0.1:1/, http://ada:b@127.0.0.1:2'";
        Assert.Equal(["3 secret"], Listed(await RunAsync(["check", "--json"], "", Urls), "problems"));
    }

    [Theory]
    [InlineData("compose", "out")]
    [InlineData("helm", "out")]
    [InlineData("systemd", "out/pipeline-processors@8081.service.d/50-pipeline-yaml.conf")]
    public async Task Render_replaces_only_its_own_and_empty_files(string target, string file)
    {
        Task<Result> RenderAsync() => RunAsync(["render", target, "--output", _work["out"]], "", "", Brokers);
        string[] Contents() =>
            [.. Directory.GetFiles(_work.Folder, "*", SearchOption.AllDirectories).Order().Select(File.ReadAllText)];

        (await RenderAsync()).Succeeded();
        File.WriteAllText(_work[file], "");
        (await RenderAsync()).Succeeded();
        (await RenderAsync()).Succeeded();

        File.WriteAllText(_work[file], "# Mine\n");
        var before = Contents();
        var result = await RenderAsync();
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(_work[file], result.Error);
        Assert.Equal(before, Contents());
    }

    async Task<Result> RunAsync(string[] args, string ingest, string processors, string kafka = "", string more = "")
    {
        File.WriteAllText(
            _work["pipeline.yaml"],
            $$"""
            services:
              ingest: { settings: { {{ingest}} } }
              processors: { settings: { {{processors}} } }
            servers: { postgres: , kafka: { {{kafka}} }, influx: { address: "http://influx.example" } }
            {{more}}
            """
        );
        var (exitCode, output, errors) = await PipelineCommand.RunAsync(
            ["deploy", .. args, _work["pipeline.yaml"]],
            []
        );
        return new Result(exitCode, output, errors);
    }

    static IEnumerable<string> Listed(Result result, string list) =>
        JsonNode.Parse(result.Output)![list]!.AsArray().Select(p => $"{p!["line"]} {p["code"]}");

    public void Dispose() => _work.Dispose();
}
