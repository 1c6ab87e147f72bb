using System.Diagnostics;
using System.Text.Json;
using Pipeline.Pipeline.Tests.AnalysisJobs;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary>One trace covers the whole path of an event or an analysis job. The tests use a real Jaeger.</summary>
[Slow]
public sealed class TracingTests(TracedPipeline pipeline) : IClassFixture<TracedPipeline>
{
    const string Compute = "ingest: POST /api/v1/compute > processors: process requests > processors: ";

    const string Event =
        """{"events":[{"event_type":"performance","timestamp":"2026-12-10T10:00:00Z","user_id":"ada","project_id":"p","data":{"fps":60}}]}""";

    [Fact]
    public async Task One_trace_covers_an_event_from_HTTP_to_PostgreSQL()
    {
        await pipeline.ReadyAsync();
        await pipeline.PostAsync("events/batch", Event);
        var row = await pipeline.SpanAsync(
            "POST /api/v1/events/batch > processors: process events > processors: postgresql"
        );
        Assert.Equal("postgresql", row.Tags["db.system.name"]);
        var request = await pipeline.SpanAsync("ingest: POST /api/v1/events/batch");
        Assert.Equal(
            ("POST", "/api/v1/events/batch", "200"),
            (request.Tags["http.request.method"], request.Tags["http.route"], request.Tags["http.response.status_code"])
        );
    }

    [Fact]
    public async Task One_trace_covers_a_synchronous_analysis_and_its_execution()
    {
        await pipeline.ReadyAsync();
        await pipeline.PostAsync(
            "analyze",
            """{"algorithm":"sum","input":{"values":[1,2]}}""",
            host: pipeline.Processors
        );
        await pipeline.SpanAsync("processors: POST /api/v1/analyze > processors: sum");
    }

    [Fact]
    [Release]
    public async Task One_trace_covers_a_retried_job_from_HTTP_to_its_result()
    {
        await pipeline.ReadyAsync();
        await JobCalls.PythonAsync(pipeline.Processors);
        var file = pipeline.NewFile();
        await pipeline.PostAsync(
            "compute",
            $$$"""{"request_id":"again","algorithm":"waits_for","parameters":{"file":"{{{file}}}"},"input":{"values":[1]}}"""
        );
        const string again =
            Compute
            + "publish pipeline.retry.100:analysis > processors: process pipeline.work.analysis > processors: waits_for";
        var attempt = await pipeline.SpanAsync(again);
        Assert.Equal("worker_crashed", attempt.Tags["error.type"]);
        await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);
        var result = await pipeline.SpanAsync(
            "process pipeline.work.analysis > processors: process results > processors: postgresql"
        );
        Assert.Equal(attempt.TraceId, result.TraceId);
        // The algorithm received the traceparent of its own span. Its flags say that it is sampled and random.
        var last = await pipeline.ResultAsync("again", "traceparent");
        Assert.EndsWith("waits_for", (await pipeline.SpansAsync()).Single(s => $"{s.Id}-03" == last).Name);
    }

    [Fact]
    public async Task One_trace_covers_a_failed_job_from_HTTP_to_its_dead_letter()
    {
        await pipeline.ReadyAsync();
        // Until the Python algorithms are loaded, an unknown algorithm could be one of them, so its job is retried.
        await JobCalls.PythonAsync(pipeline.Processors);
        await pipeline.PostAsync("compute", """{"request_id":"dead","algorithm":"nothing","input":{"values":[1]}}""");
        const string deadLetter =
            Compute + "publish dead-letters:analysis > processors: process dead-letters > processors: ";
        await pipeline.SpanAsync(deadLetter + "postgresql");
        await pipeline.SpanAsync(deadLetter + "process results > processors: postgresql");
    }

    [Fact]
    public async Task Jobs_that_run_together_keep_their_own_traces_and_sampling_decisions()
    {
        await pipeline.ReadyAsync();
        const int traced = 20;
        await Task.WhenAll(
            Enumerable
                .Range(0, 2 * traced)
                .Select(i =>
                    pipeline.PostAsync(
                        "compute",
                        $$$"""{"request_id":"one of {{{i}}}","algorithm":"median","input":{"values":[{{{i}}}]}}""",
                        $"00-{ActivityTraceId.CreateRandom()}-{ActivitySpanId.CreateRandom()}-0{i % 2}"
                    )
                )
        );
        for (var i = 0; i < 2 * traced; i++)
            Assert.Equal($"{i}", await pipeline.ResultAsync($"one of {i}", "value"));
        var spans = await Until.DoneAsync(
            "every trace has its execution",
            async () => (await pipeline.SpansAsync()).Where(s => s.Chain == Compute + "median").ToList(),
            found => found.DistinctBy(s => s.TraceId).Count() == traced
        );
        Assert.Equal(traced, spans.Count);
    }

    [Fact]
    [Release]
    public async Task A_JSON_log_line_has_the_trace_id_and_span_id_of_its_request()
    {
        await pipeline.ReadyAsync();
        var trace = $"{ActivityTraceId.CreateRandom()}";
        await pipeline.PostAsync("events/batch", Event, $"00-{trace}-{ActivitySpanId.CreateRandom()}-01");
        var line = await pipeline.Ingest.WaitForLogAsync(trace, TimeSpan.FromSeconds(30));
        using var json = JsonDocument.Parse(line[line.IndexOf('{', StringComparison.Ordinal)..]);
        var scope = json
            .RootElement.GetProperty("Scopes")
            .EnumerateArray()
            .First(s => s.TryGetProperty("TraceId", out _));
        var request = await Until.DoneAsync(
            "Jaeger has the request's span",
            async () =>
                (await pipeline.SpansAsync()).FirstOrDefault(s =>
                    s.TraceId == trace && s.Name.StartsWith("ingest: POST", StringComparison.Ordinal)
                ),
            span => span is not null
        );
        Assert.Equal(request!.Id, $"00-{scope.GetProperty("TraceId")}-{scope.GetProperty("SpanId")}");
    }
}
