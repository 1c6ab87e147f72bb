using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Analyses.Float64Calls;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>Bodies of raw float64 in pieces: too long, too slow, too many, and engines that go away.</summary>
[Slow]
public sealed class Float64LimitsTests
{
    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_body_that_is_too_long_too_slow_or_one_too_many_is_refused_while_it_comes_and_nothing_of_it_stays()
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
            await NothingHeldAsync(engine);

            // Of a million bytes a few: while they are waited for nobody else has room.
            using var slow = await RawHttp.BeginAsync(
                host,
                $"{Analyze}?algorithm=max",
                $"{Float64}Content-Length: 1000000",
                new byte[80]
            );
            await Until.TrueAsync("it is being read", TimeSpan.FromSeconds(30), async () =>
                await InFlightAsync(engine) > 0
            );
            var (status, body) = await PostAsync(host, "algorithm=max", new byte[8000]);
            Assert.Equal((429, "overloaded"), (status, Code(body)));
            Assert.StartsWith("HTTP/1.1 408", await slow.ReadAsync("\r\n\r\n"), StringComparison.Ordinal);
            await NothingHeldAsync(engine);
            Assert.Equal(200, (await PostAsync(host, "algorithm=max", new byte[8000])).Status);

            // A client that goes in the middle.
            using (
                await RawHttp.BeginAsync(
                    host,
                    $"{Analyze}?algorithm=max",
                    $"{Float64}Content-Length: 1000000",
                    new byte[500_000]
                )
            )
                await Until.TrueAsync("it is being read", TimeSpan.FromSeconds(30), async () =>
                    await InFlightAsync(engine) > 0
                );
            await NothingHeldAsync(engine);
        }
    }

    [Fact]
    [ChildProcess("Processors")]
    public async Task An_engine_that_is_full_costs_no_body_and_one_that_dies_in_the_middle_is_told()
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
            await Until.TrueAsync("the first is full", TimeSpan.FromSeconds(30), async () =>
                await InFlightAsync(engines[0]) > 0
            );
            for (var i = 0; i < 4; i++)
                Assert.Equal(200, (await PostAsync(ingest.Url, "algorithm=max", new byte[8000])).Status);
        }
        await Task.WhenAll(engines.Select(NothingHeldAsync));

        using var cut = await RawHttp.BeginAsync(
            ingest.Url,
            $"{Analyze}?algorithm=max",
            $"{Float64}Content-Length: 1000000\r\nExpect: 100-continue",
            default
        );
        // Ingest asks for the body once an engine has accepted it. Until then, it would try the other engine.
        Assert.StartsWith("HTTP/1.1 100", await cut.ReadAsync("\r\n\r\n"), StringComparison.Ordinal);
        await cut.SendAsync(new byte[500_000]);
        var taken = await Until.TrueAsync(
            "one of them reads it",
            TimeSpan.FromSeconds(30),
            async () =>
                await InFlightAsync(engines[0]) > 0 ? 0
                : await InFlightAsync(engines[1]) > 0 ? 1
                : -1,
            i => i >= 0
        );
        engines[taken].Signal(HostProcess.SigKill);
        await engines[taken].ExitAsync(TimeSpan.FromSeconds(10));
        await cut.SendAsync(new byte[300_000]);
        var answer = await cut.ReadAsync("engine_lost");
        Assert.StartsWith("HTTP/1.1 503", answer, StringComparison.Ordinal);
        Assert.Contains("engine_lost", answer, StringComparison.Ordinal);
        for (var i = 0; i < 3; i++)
            Assert.Equal(200, (await PostAsync(ingest.Url, "algorithm=max", new byte[8000])).Status);
        var health = await (
            await PipelineUnderTest.Http.GetAsync(new Uri(ingest.Url, "health"), Stop)
        ).Content.ReadFromJsonAsync<JsonElement>(Stop);
        Assert.All(health.GetProperty("engines").EnumerateArray(), e =>
            Assert.Equal(0, e.GetProperty("pending").GetInt32())
        );
    }
}
