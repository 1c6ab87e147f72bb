using System.Text;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary>Both hosts, all of whose requests are traced, for the tests of one class. Started by the first that asks.</summary>
public sealed class TracedPipeline : IAsyncDisposable
{
    /// <summary>Ends its worker until a file is there; then it says of which span its call is.</summary>
    const string Algorithm = """
        import os

        from pipeline_algorithms import algorithm


        @algorithm(version="1.0", parameters={"file": {"type": "string"}})
        def waits_for(given, params):
            if not os.path.exists(params["file"]):
                os._exit(3)
            return {"traceparent": given.traceparent}
        """;

    readonly Lazy<Task> _started;
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-traced-").FullName;
    RabbitQueues? _queues;
    JaegerServer? _jaeger;
    PipelineUnderTest? _pipeline;

    public TracedPipeline() => _started = new(StartAsync);

    public HostProcess Ingest { get; private set; } = null!;

    public HostProcess Processors { get; private set; } = null!;

    public Task ReadyAsync() => _started.Value;

    /// <summary>A file of a name that no other test has; it is not there yet.</summary>
    public string NewFile() => Path.Combine(_folder, $"{Guid.NewGuid():N}");

    async Task StartAsync()
    {
        _jaeger = await JaegerServer.StartAsync();
        _queues = RabbitQueues.Create(consumer: "analysis");
        var algorithms = Directory.CreateDirectory(Path.Combine(_folder, "algorithms")).FullName;
        await File.WriteAllTextAsync(Path.Combine(algorithms, "waits_for.py"), Algorithm);
        _pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        Processors = await _pipeline.StartProcessorsAsync(
            JobCalls.WithPython(
                _queues,
                [
                    .. _jaeger.Settings,
                    ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres,failures"),
                    ("Pipeline__Analysis__PythonAlgorithms", algorithms),
                    ("Pipeline__RabbitMq__AttemptsMax", "100"),
                ]
            )
        );
        Ingest = await _pipeline.StartIngestAsync([
            .. _jaeger.Settings,
            ("Logging__Console__FormatterName", "json"),
            ("Logging__Console__FormatterOptions__IncludeScopes", "true"),
            ("Logging__LogLevel__Microsoft.AspNetCore.Hosting.Diagnostics", "Information"),
        ]);
        // Until then compute says 503.
        await Until.DoneAsync("the schema is there", _pipeline.Database.HasSchemaAsync, there => there);
    }

    /// <param name="host">Ingest, if it is none.</param>
    /// <param name="traceparent">Of the client; without one every request is sampled.</param>
    public async Task PostAsync(string call, string body, string? traceparent = null, HostProcess? host = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri((host ?? Ingest).Url, "api/v1/" + call))
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
        };
        if (traceparent is not null)
            request.Headers.Add("traceparent", traceparent);
        using var answer = await PipelineUnderTest.Http.SendAsync(request);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>A field of a request's result, once that is stored.</summary>
    public async Task<string> ResultAsync(string requestId, string field) =>
        (
            await Until.DoneAsync(
                $"{requestId} has a result",
                () =>
                    _pipeline!.Database.RowsAsync(
                        $"SELECT result ->> '{field}' FROM control.tasks WHERE request_id = '{requestId}' AND result IS NOT NULL",
                        r => r.GetString(0)
                    ),
                rows => rows.Count == 1
            )
        )[0];

    /// <summary>What Jaeger has so far. Topics and queues have their common names.</summary>
    internal async Task<List<SeenSpan>> SpansAsync() =>
        [.. (await _jaeger!.SpansAsync()).Select(s => s with { Name = Named(s.Name), Way = Named(s.Way) })];

    /// <summary>Waits for a span whose way ends like this.</summary>
    internal async Task<SeenSpan> SpanAsync(string end)
    {
        var spans = await Until.DoneAsync($"a trace has … {end}", SpansAsync, spans =>
            spans.Exists(s => s.Way.EndsWith(end, StringComparison.Ordinal))
        );
        return spans.First(s => s.Way.EndsWith(end, StringComparison.Ordinal));
    }

    string Named(string text) =>
        text.Replace(_pipeline!.Requests.Name, "requests", StringComparison.Ordinal)
            .Replace(_pipeline.Results.Name, "results", StringComparison.Ordinal)
            .Replace(_pipeline.Topic.Name, "events", StringComparison.Ordinal)
            .Replace(_queues!.DeadLetters[..^"dead-letters".Length], "", StringComparison.Ordinal);

    public async ValueTask DisposeAsync()
    {
        if (_pipeline is not null)
            await _pipeline.DisposeAsync();
        if (_jaeger is not null)
            await _jaeger.DisposeAsync();
        if (_queues is not null)
            await _queues.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
