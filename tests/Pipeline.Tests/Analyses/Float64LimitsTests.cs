using System.Text;
using System.Text.Json;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Analyses.Float64Calls;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>
/// Streamed float64 bodies that are too large, too slow or over the in-flight limit, and engines that crash.
/// </summary>
[Release]
public sealed class Float64LimitsTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Oversized_slow_and_excess_bodies_are_rejected_while_streaming_and_their_memory_is_released()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        (string, string)[] small =
        [
            ("Pipeline__Analysis__Float64BytesMax", $"{1 << 20}"),
            ("Pipeline__Analysis__BodyTimeout", "00:00:04.5"),
        ];
        var engine = await pipeline.StartProcessorsAsync([
            Engine,
            NoPython,
            .. small,
            ("Pipeline__Analysis__InFlightBytesMax", $"{1 << 20}"),
            ("Pipeline__Analysis__GrpcMessageBytesMax", $"{1 << 20}"),
        ]);
        var api = (
            await pipeline.StartIngestAsync([("Pipeline__Analysis__Engines__0", engine.Url.ToString()), .. small])
        ).Url;
        foreach (var host in (Uri[])[api, engine.Url])
        {
            using var endless = await RawHttp.BeginAsync(
                host,
                $"{Analyze}?algorithm=max",
                $"{Float64}Transfer-Encoding: chunked",
                Encoding.ASCII.GetBytes($"{(1 << 20) + 8:x}\r\n")
            );
            await endless.SendAsync(new byte[(1 << 20) + 8]);
            Assert.StartsWith("HTTP/1.1 413", await endless.ReadAsync("\r\n\r\n"), StringComparison.Ordinal);
            await WaitUntilIdleAsync(engine);

            // Send only a few of a million declared bytes. While the engine waits for the rest, it has no capacity for
            // other requests.
            using var slow = await RawHttp.BeginAsync(
                host,
                $"{Analyze}?algorithm=max",
                $"{Float64}Content-Length: 1000000",
                new byte[80]
            );
            await Until.TrueAsync("the engine is reading the body", TimeSpan.FromSeconds(30), async () =>
                await InFlightAsync(engine) > 0
            );
            var (status, body) = await PostAsync(host, "algorithm=max", new byte[8000]);
            Assert.Equal((429, "overloaded"), (status, Code(body)));
            Assert.StartsWith("HTTP/1.1 408", await slow.ReadAsync("\r\n\r\n"), StringComparison.Ordinal);
            await WaitUntilIdleAsync(engine);
            Assert.Equal(200, (await PostAsync(host, "algorithm=max", new byte[8000])).Status);

            // The client disconnects in the middle of the body.
            using (
                await RawHttp.BeginAsync(
                    host,
                    $"{Analyze}?algorithm=max",
                    $"{Float64}Content-Length: 1000000",
                    new byte[500_000]
                )
            )
                await Until.TrueAsync("the engine is reading the body", TimeSpan.FromSeconds(30), async () =>
                    await InFlightAsync(engine) > 0
                );
            await WaitUntilIdleAsync(engine);
        }
    }

    [Fact]
    [ChildProcess("Processors")]
    public async Task Ingest_skips_a_full_engine_and_returns_503_when_an_engine_dies_mid_body()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        (string, string)[] small =
        [
            ("Pipeline__Analysis__Float64BytesMax", $"{1 << 20}"),
            ("Pipeline__Analysis__InFlightBytesMax", $"{1 << 20}"),
            ("Pipeline__Analysis__GrpcMessageBytesMax", $"{1 << 20}"),
        ];
        var engines = await Task.WhenAll(
            pipeline.StartProcessorsAsync([Engine, NoPython, .. small]),
            pipeline.StartProcessorsAsync([Engine, NoPython, .. small])
        );
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Analysis__Engines__0", engines[0].Url.ToString()),
            ("Pipeline__Analysis__Engines__1", engines[1].Url.ToString())
        );
        using (
            await RawHttp.BeginAsync(
                engines[0].Url,
                $"{Analyze}?algorithm=max",
                $"{Float64}Content-Length: 1000000",
                new byte[80]
            )
        )
        {
            await Until.TrueAsync("the first engine is full", TimeSpan.FromSeconds(30), async () =>
                await InFlightAsync(engines[0]) > 0
            );
            for (var i = 0; i < 4; i++)
                Assert.Equal(200, (await PostAsync(ingest.Url, "algorithm=max", new byte[8000])).Status);
        }
        await Task.WhenAll(engines.Select(WaitUntilIdleAsync));

        using var interrupted = await RawHttp.BeginAsync(
            ingest.Url,
            $"{Analyze}?algorithm=max",
            $"{Float64}Content-Length: 1000000\r\nExpect: 100-continue",
            default
        );
        // Ingest asks for the body once an engine has accepted it. Until then, it would try the other engine.
        Assert.StartsWith("HTTP/1.1 100", await interrupted.ReadAsync("\r\n\r\n"), StringComparison.Ordinal);
        await interrupted.SendAsync(new byte[500_000]);
        var readingEngine = await Until.TrueAsync(
            "an engine is reading the body",
            TimeSpan.FromSeconds(30),
            async () =>
                await InFlightAsync(engines[0]) > 0 ? 0
                : await InFlightAsync(engines[1]) > 0 ? 1
                : -1,
            i => i >= 0
        );
        engines[readingEngine].Signal(HostProcess.SigKill);
        await engines[readingEngine].WaitForExitAsync(TimeSpan.FromSeconds(10));
        await interrupted.SendAsync(new byte[300_000]);
        var response = await interrupted.ReadAsync("engine_lost");
        Assert.StartsWith("HTTP/1.1 503", response, StringComparison.Ordinal);
        Assert.Contains("engine_lost", response, StringComparison.Ordinal);
        for (var i = 0; i < 3; i++)
            Assert.Equal(200, (await PostAsync(ingest.Url, "algorithm=max", new byte[8000])).Status);
        var health = await (
            await PipelineUnderTest.Http.GetAsync(new Uri(ingest.Url, "health"), Cancellation)
        ).Content.ReadFromJsonAsync<JsonElement>(Cancellation);
        Assert.All(health.GetProperty("engines").EnumerateArray(), e =>
            Assert.Equal(0, e.GetProperty("pending").GetInt32())
        );
    }
}
