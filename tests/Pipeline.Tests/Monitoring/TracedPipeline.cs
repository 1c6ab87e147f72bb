using System.Text;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary>Both hosts with every request traced, shared by the tests of a class. The first test starts them.</summary>
public sealed class TracedPipeline : IAsyncDisposable
{
    /// <summary>Crashes its worker until a file exists. After that, it returns the traceparent of its call.</summary>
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

    /// <summary>Returns a unique path. The file doesn't exist yet.</summary>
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
        // The compute route returns 503 until the schema exists.
        await Until.DoneAsync("the schema exists", _pipeline.Database.HasSchemaAsync, exists => exists);
    }

    /// <param name="host">Defaults to Ingest.</param>
    /// <param name="traceparent">The client's trace context. A request without one is always sampled.</param>
    public async Task PostAsync(string route, string body, string? traceparent = null, HostProcess? host = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri((host ?? Ingest).Url, "api/v1/" + route))
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
        };
        if (traceparent is not null)
            request.Headers.Add("traceparent", traceparent);
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Waits until a job's result is stored, and returns one of its fields.</summary>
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

    /// <summary>
    /// Returns the spans that Jaeger has so far, with generic names in place of this test's topics and queues.
    /// </summary>
    internal async Task<List<JaegerSpan>> SpansAsync() =>
        [.. (await _jaeger!.SpansAsync()).Select(s => s with { Name = Normalize(s.Name), Chain = Normalize(s.Chain) })];

    /// <summary>Waits for a span whose chain of span names has this suffix.</summary>
    internal async Task<JaegerSpan> SpanAsync(string suffix)
    {
        var spans = await Until.DoneAsync($"a trace has … {suffix}", SpansAsync, spans =>
            spans.Exists(s => s.Chain.EndsWith(suffix, StringComparison.Ordinal))
        );
        return spans.First(s => s.Chain.EndsWith(suffix, StringComparison.Ordinal));
    }

    string Normalize(string text) =>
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
