using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Descriptions;

/// <summary>Settings that contradict each other, and files that are in the way of the output.</summary>
public sealed class ConflictTests : IDisposable
{
    const string Audit = "Pipeline:Audit:KeyFile: /a",
        DeadLetters = "Pipeline:Privacy:DeadLetterKeys: [{ Id: one, KeyFile: /a }]",
        Replicas = "Pipeline:Kafka:ReplicationFactor: 3",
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
    public async Task Compose_has_one_broker_and_the_chart_has_keys_by_default()
    {
        var compose = await RunAsync(["render", "compose"], "", Replicas);
        Assert.Equal([3], compose.RejectedLines());
        (await RunAsync(["render", "compose"], "", Replicas, Brokers)).Succeeded();
        var helm = await RunAsync(["render", "helm"], "", "Pipeline:Auth:Mode: None", Brokers);
        Assert.Equal([3], helm.RejectedLines());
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

    async Task<Result> RunAsync(string[] args, string ingest, string processors, string kafka = "")
    {
        File.WriteAllText(
            _work["pipeline.yaml"],
            $$"""
            services:
              ingest: { settings: { {{ingest}} } }
              processors: { settings: { {{processors}} } }
            servers: { postgres: , kafka: { {{kafka}} }, influx: { address: "http://influx.example" } }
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
