using System.Net;
using System.Text.Json;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Analyses.AnalysisCalls;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>Analysis requests that Ingest forwards to an engine, including engine crashes.</summary>
[Slow]
public sealed class AnalysisHttpTests
{
    static readonly (string, string) Engine = ("Pipeline__Processors__Roles", "engine");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Analyze_returns_results_for_valid_requests_and_error_codes_for_invalid_ones()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(Engine, ("Pipeline__Analysis__Python", "off"));
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()))).Url;

        var (status, mean) = await PostAsync(
            api,
            """{"request_id":"r1","algorithm":"mean","input":{"values":[1,2,3]},"options":{"include_metadata":true}}"""
        );
        Assert.Equal(
            (HttpStatusCode.OK, "r1", "completed", 2.0),
            (
                status,
                mean.GetProperty("request_id").GetString(),
                mean.GetProperty("status").GetString(),
                mean.GetProperty("result").GetProperty("value").GetDouble()
            )
        );
        Assert.Equal(
            ("native", 3),
            (
                mean.GetProperty("metadata").GetProperty("engine").GetString(),
                mean.GetProperty("metadata").GetProperty("n").GetInt32()
            )
        );

        await AssertAlgorithmsAsync(api);
        await AssertBatchAsync(api);
        await AssertRejectedAsync(api);
    }

    static async Task AssertAlgorithmsAsync(Uri api)
    {
        var algorithms = (
            await PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(new Uri(api, "api/v1/algorithms"), Cancellation)
        )
            .GetProperty("algorithms")
            .EnumerateArray()
            .ToList();
        Assert.Contains(algorithms, a =>
            a.GetProperty("name").GetString() == "rolling"
            && a.GetProperty("parameters").GetProperty("required")[0].GetString() == "window"
        );
        Assert.Contains(algorithms, a =>
            a.GetProperty("name").GetString() == "autocorrelation"
            && a.GetProperty("source").GetString() == "Box and Jenkins 1970"
            && a.GetProperty("complexity").GetString() == "O(n · lags)"
        );
    }

    static async Task AssertBatchAsync(Uri api)
    {
        var (batchStatus, batch) = await PostAsync(
            api,
            """
            {"requests":[{"algorithm":"sum","input":{"values":[1,2]}},{"algorithm":"summ","input":{"values":[1]}},{"nonsense":1},{"request_id":"last","algorithm":"max","input":{"values":[7]}}]}
            """,
            "api/v1/analyze/batch"
        );
        var results = batch.GetProperty("results").EnumerateArray().ToList();
        Assert.Equal(
            (HttpStatusCode.OK, 4, "last"),
            (batchStatus, results.Count, results[3].GetProperty("request_id").GetString())
        );
        Assert.Equal(
            ["completed", "abandoned", "abandoned", "completed"],
            results.Select(r => r.GetProperty("status").GetString())
        );
        Assert.Equal(
            ["unknown_algorithm", "invalid_request"],
            results.Skip(1).Take(2).Select(r => r.GetProperty("error").GetProperty("code").GetString())
        );
    }

    static async Task AssertRejectedAsync(Uri api)
    {
        foreach (
            var (request, expected, code) in ((string, int, string)[])
                [
                    ("""{"algorithm":"mean","input":{"values":[]}}""", 422, "too_few_values"),
                    ("""{"algorithm":"kmean","input":{"values":[1]}}""", 404, "unknown_algorithm"),
                    ("""{"algorithm":"mean","input":""", 400, "malformed_request"),
                    (
                        """{"algorithm":"std","parameters":{"ddof":"x"},"input":{"values":[1]}}""",
                        422,
                        "invalid_parameters"
                    ),
                ]
        )
        {
            var (actualStatus, body) = await PostAsync(api, request);
            Assert.Equal(
                (expected, code, code),
                (
                    (int)actualStatus,
                    body.GetProperty("error").GetProperty("code").GetString(),
                    body.GetProperty("code").GetString()
                )
            );
            Assert.Equal(
                (
                    expected,
                    body.GetProperty("error").GetProperty("message").GetString(),
                    $"urn:pipeline:problem:{code}"
                ),
                (
                    body.GetProperty("status").GetInt32(),
                    body.GetProperty("detail").GetString(),
                    body.GetProperty("type").GetString()
                )
            );
        }
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            (await PostAsync(api, $$$"""{"algorithm":"{{{new string('x', 17 * 1024 * 1024)}}}"}""")).Status
        );
    }

    [Fact]
    public async Task Analyze_runs_Python_algorithms()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(Engine);
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()))).Url;
        var health = await Until.TrueAsync(
            "Python has started",
            TimeSpan.FromSeconds(60),
            async () =>
                await PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(
                    new Uri(engine.Url, "analysis/workers"),
                    Cancellation
                ),
            a => a.GetProperty("python").GetProperty("status").GetString() != "starting"
        );
        if (health.GetProperty("python").GetProperty("status").GetString() == "unavailable")
            Assert.Skip(health.GetProperty("python").GetProperty("reason").GetString()!);
        var kmeans = await Until.TrueAsync(
            "kmeans is found",
            TimeSpan.FromSeconds(60),
            () => PostAsync(api, """{"algorithm":"kmeans","parameters":{"k":2},"input":{"values":[1,2,10,11]}}"""),
            a => a.Status != HttpStatusCode.ServiceUnavailable
        );
        Assert.Equal(HttpStatusCode.OK, kmeans.Status);
        var labels = kmeans
            .Body.GetProperty("result")
            .GetProperty("labels")
            .EnumerateArray()
            .Select(l => l.GetInt32())
            .ToList();
        Assert.True(labels[0] == labels[1] && labels[2] == labels[3] && labels[0] != labels[2]);
        Assert.Equal(
            422,
            (int)
                (
                    await PostAsync(api, """{"algorithm":"kmeans","parameters":{"k":9},"input":{"values":[1,2]}}""")
                ).Status
        );
    }

    [Fact]
    [Release]
    [ChildProcess("Processors")]
    public async Task No_request_fails_when_one_of_two_engines_is_killed()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var noPython = ("Pipeline__Analysis__Python", "off");
        var engines = await Task.WhenAll(
            pipeline.StartProcessorsAsync(Engine, noPython),
            pipeline.StartProcessorsAsync(Engine, noPython)
        );
        var api = (
            await pipeline.StartIngestAsync(
                ("Pipeline__Analysis__Engines__0", engines[0].Url.ToString()),
                ("Pipeline__Analysis__Engines__1", engines[1].Url.ToString())
            )
        ).Url;
        var completed = 0;
        using var stopClients = new CancellationTokenSource();
        var clients = Enumerable
            .Range(0, 4)
            .Select(async _ =>
            {
                while (!stopClients.IsCancellationRequested)
                {
                    Assert.Equal(
                        HttpStatusCode.OK,
                        (await PostAsync(api, """{"algorithm":"mean","input":{"values":[1,2,3]}}""")).Status
                    );
                    Interlocked.Increment(ref completed);
                }
            })
            .ToList();
        await Until.TrueAsync("requests succeed", TimeSpan.FromSeconds(30), () => Volatile.Read(ref completed) > 100);
        engines[0].Signal(HostProcess.SigKill);
        var before = Volatile.Read(ref completed);
        await Until.TrueAsync("requests still succeed", TimeSpan.FromSeconds(30), () =>
            Volatile.Read(ref completed) > before + 100
        );
        await stopClients.CancelAsync();
        await Task.WhenAll(clients);

        engines[1].Signal(HostProcess.SigKill);
        await engines[1].WaitForExitAsync(TimeSpan.FromSeconds(10));
        var (status, problem) = await PostAsync(api, """{"algorithm":"mean","input":{"values":[1]}}""");
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "engine_unavailable"),
            (status, problem.GetProperty("code").GetString())
        );
    }

    [Fact]
    public async Task Analyze_returns_501_when_no_engine_is_configured()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var api = (await pipeline.StartIngestAsync()).Url;
        var (status, problem) = await PostAsync(api, """{"algorithm":"mean","input":{"values":[1]}}""");
        Assert.Equal(
            (HttpStatusCode.NotImplemented, "analysis_not_configured"),
            (status, problem.GetProperty("code").GetString())
        );
    }
}
