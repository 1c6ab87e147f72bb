using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Transforms;

/// <summary>A pipeline with a folder of transforms and a foreign topic.</summary>
sealed class TransformPipeline(PipelineUnderTest pipeline, TestTopic source) : IAsyncDisposable
{
    public PipelineUnderTest Pipeline => pipeline;

    public TestDatabase Database => pipeline.Database;

    public TestTopic Source => source;

    public TransformFolder Folder { get; } = new();

    public HostProcess Ingest { get; private set; } = null!;

    public HostProcess Processors { get; private set; } = null!;

    public ReplayCalls Replays => new(Ingest);

    public static async Task<TransformPipeline> CreateAsync(
        bool withInflux = false,
        (string, string)? topicSetting = null
    )
    {
        var pipeline = await PipelineUnderTest.CreateAsync(withInflux: withInflux, newTopic: name =>
            TestTopic.CreateAsync(name, 2, settings: [topicSetting ?? ("retention.bytes", "-1")])
        );
        await pipeline.WithAnalysisAsync(1);
        return new(pipeline, await TestTopic.CreateAsync($"{pipeline.Topic.Name}.own", 2));
    }

    public (string, string)[] Mapping(string transform) =>
        [
            ("Pipeline__Kafka__MappedTopics__0__Name", source.Name),
            ("Pipeline__Kafka__MappedTopics__0__Transform", transform),
        ];

    public async Task StartIngestAsync(params (string, string)[] settings) =>
        Ingest = await pipeline.StartIngestAsync([ReplayCalls.Operations, .. settings]);

    public async Task StartProcessorsAsync(params (string, string)[] settings)
    {
        var roles = $"events-postgres,analysis{(pipeline.Influx is null ? "" : ",events-influx")}";
        Processors = await pipeline.StartProcessorsAsync([
            ("Pipeline__Processors__Roles", roles),
            Folder.Setting,
            .. settings,
        ]);
        await JobCalls.PythonAsync(Processors);
    }

    public Task PublishAsync(params string[] records) =>
        source.PublishAsync(
            records.Select(text => new TopicRecord("order-1"u8.ToArray(), Encoding.UTF8.GetBytes(text), 0))
        );

    /// <summary>Waits until every record of the foreign topic is mapped, and its events are stored.</summary>
    public async Task WaitUntilMappedAsync()
    {
        var end = (await source.EndOffsetsAsync()).Values.Sum();
        await Until.DoneAsync(
            "every record is mapped",
            () =>
                Database.ValueAsync<long>(
                    "SELECT coalesce(sum(next_offset), 0)::bigint FROM control.mapped_partitions"
                ),
            mapped => mapped == end
        );
        await pipeline.WaitUntilStoredAsync();
    }

    /// <returns>The command's output and errors.</returns>
    public async Task<(int Code, string Output)> TryRunAsync(params string[] arguments)
    {
        var (code, output, error) = await PipelineCommand.RunAsync(arguments, ("INGEST_URL", $"{Ingest.Url}"));
        return (code, output + error);
    }

    public async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output) = await TryRunAsync(arguments);
        Assert.True(code == 0, output);
        return output;
    }

    public Task<string> WaitForOutputAsync(string text, params string[] arguments) =>
        Until.DoneAsync(
            $"pipeline {string.Join(' ', arguments)} prints {text}",
            async () => (await TryRunAsync(arguments)).Output,
            output => output.Contains(text, StringComparison.Ordinal)
        );

    public async Task<JsonNode> CallAsync(HttpMethod method, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(Ingest.Url, $"api/v1/{path}"));
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {body}");
        return JsonNode.Parse(body.Length == 0 ? "{}" : body)!;
    }

    public Task<JsonNode> GetAsync(string path) => CallAsync(HttpMethod.Get, path);

    public Task<List<string>> TextsAsync(string sql) => Database.RowsAsync(sql, row => row.GetString(0));

    public async ValueTask DisposeAsync()
    {
        await pipeline.DisposeAsync();
        await source.DisposeAsync();
        Folder.Dispose();
    }
}
