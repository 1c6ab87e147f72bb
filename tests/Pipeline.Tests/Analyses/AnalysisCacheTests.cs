using System.Net;
using System.Text.Json;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Analyses.AnalysisCalls;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>The engines' in-memory and shared result caches, and how an operator purges them.</summary>
[Release]
public sealed class AnalysisCacheTests
{
    static readonly (string, string) Engine = ("Pipeline__Processors__Roles", "engine");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_result_computed_by_one_engine_is_a_cache_hit_on_another()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        (string, string)[] settings =
        [
            Engine,
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__CacheFrom", "00:00:00"),
            ("Pipeline__Analysis__SharedCacheFrom", "00:00:00"),
        ];
        var engines = await Task.WhenAll(
            pipeline.StartProcessorsAsync(settings),
            pipeline.StartProcessorsAsync(settings)
        );
        await WarmUpAsync(engines);
        const string request = """{"algorithm":"std","input":{"values":[1,2,4]},"options":{"include_metadata":true}}""";
        var cached = new List<bool>();
        foreach (var engine in (HostProcess[])[engines[0], engines[1], engines[1]])
            cached.Add(
                (await PostAsync(engine.Url, request, "analysis/analyze"))
                    .Body.GetProperty("metadata")
                    .GetProperty("cached")
                    .GetBoolean()
            );
        Assert.Equal([false, true, true], cached);
        var lookups = (await PipelineUnderTest.Http.GetStringAsync(new Uri(engines[1].Url, "metrics"), Cancellation))
            .Split('\n')
            .Where(l => l.StartsWith("pipeline_analysis_cache_looks_total", StringComparison.Ordinal))
            .ToList();
        Assert.Contains(lookups, l =>
            l.Contains("level=\"shared\"", StringComparison.Ordinal)
            && l.Contains("outcome=\"hit\"", StringComparison.Ordinal)
            && l.Split(' ')[^1] == "1"
        );
        Assert.Contains(lookups, l =>
            l.Contains("level=\"memory\"", StringComparison.Ordinal)
            && l.Contains("outcome=\"hit\"", StringComparison.Ordinal)
            && l.Split(' ')[^1] == "1"
        );
    }

    [Fact]
    [ChildProcess("Processors")]
    public async Task Purge_clears_the_shared_cache_and_every_engine_and_reports_unreachable_engines()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        (string, string)[] settings =
        [
            Engine,
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__CacheFrom", "00:00:00"),
            ("Pipeline__Analysis__SharedCacheFrom", "00:00:00"),
        ];
        var engines = await Task.WhenAll(
            pipeline.StartProcessorsAsync(settings),
            pipeline.StartProcessorsAsync(settings)
        );
        var api = (
            await pipeline.StartIngestAsync(
                ("Pipeline__Ingest__Operations", "true"),
                ("Pipeline__Analysis__Engines__0", engines[0].Url.ToString()),
                ("Pipeline__Analysis__Engines__1", engines[1].Url.ToString())
            )
        ).Url;
        await WarmUpAsync(engines);
        await CacheAsync(HttpMethod.Delete, api, "?algorithm=sum");
        foreach (var engine in engines)
        foreach (var algorithm in (string[])["std", "mean"])
            await PostAsync(
                engine.Url,
                $$$"""{"algorithm":"{{{algorithm}}}","input":{"values":[1,2,4]}}""",
                "analysis/analyze"
            );

        await AssertStatisticsAsync(api);
        Assert.Equal("""True 3 1: 1,1""", Purged(await CacheAsync(HttpMethod.Delete, api, "?algorithm=std")));
        Assert.Equal("""True 0 0: 0,0""", Purged(await CacheAsync(HttpMethod.Delete, api, "?algorithm=std")));
        var (_, recomputed) = await PostAsync(
            engines[1].Url,
            """{"algorithm":"std","input":{"values":[1,2,4]},"options":{"include_metadata":true}}""",
            "analysis/analyze"
        );
        Assert.False(recomputed.GetProperty("metadata").GetProperty("cached").GetBoolean());

        engines[0].Signal(HostProcess.SigKill);
        await engines[0].WaitForExitAsync(TimeSpan.FromSeconds(10));
        var partial = await CacheAsync(HttpMethod.Delete, api);
        Assert.Equal("False 4 2: ,2", Purged(partial));
        Assert.Equal(
            [(engines[0].Url, true), (engines[1].Url, false)],
            partial
                .GetProperty("engines")
                .EnumerateArray()
                .Select(e =>
                    (
                        new Uri(e.GetProperty("address").GetString()!),
                        e.GetProperty("error").ValueKind == JsonValueKind.String
                    )
                )
        );
        Assert.Equal(
            (0, false),
            (
                await CacheAsync(HttpMethod.Get, api) is var rest
                    ? rest.GetProperty("store").GetProperty("entries").GetInt32()
                    : -1,
                rest.GetProperty("complete").GetBoolean()
            )
        );

        await AssertInvalidQueriesAreRejectedAsync(api);
    }

    /// <summary>
    /// A process's first lookup in the shared cache includes JIT compilation, and may exceed the lookup timeout.
    /// </summary>
    static async Task WarmUpAsync(HostProcess[] engines)
    {
        foreach (var (i, engine) in engines.Index())
            await PostAsync(engine.Url, $$$"""{"algorithm":"sum","input":{"values":[{{{i}}}]}}""", "analysis/analyze");
    }

    /// <summary>Checks that the second engine found the first engine's results in the shared cache.</summary>
    static async Task AssertStatisticsAsync(Uri api)
    {
        var statistics = await CacheAsync(HttpMethod.Get, api);
        Assert.True(statistics.GetProperty("complete").GetBoolean());
        Assert.Equal(2, statistics.GetProperty("store").GetProperty("entries").GetInt32());
        Assert.True(statistics.GetProperty("store").GetProperty("bytes").GetInt64() > 0);
        Assert.Equal(
            ["2 0 3 0 3", "2 0 3 2 1"],
            statistics
                .GetProperty("engines")
                .EnumerateArray()
                .Select(e => e.GetProperty("cache"))
                .Select(c =>
                    string.Join(
                        ' ',
                        new[] { "entries", "hits", "misses", "shared_hits", "shared_misses" }.Select(n =>
                            c.GetProperty(n).GetInt64()
                        )
                    )
                )
        );
    }

    static async Task AssertInvalidQueriesAreRejectedAsync(Uri api)
    {
        using var rejected = await PipelineUnderTest.Http.DeleteAsync(
            new Uri(api, "api/v1/ops/analysis/cache?algorithms=std"),
            Cancellation
        );
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid_parameter"),
            (
                rejected.StatusCode,
                (await rejected.Content.ReadFromJsonAsync<JsonElement>(Cancellation)).GetProperty("code").GetString()
            )
        );
        using var empty = await PipelineUnderTest.Http.DeleteAsync(
            new Uri(api, "api/v1/ops/analysis/cache?algorithm="),
            Cancellation
        );
        Assert.Equal(HttpStatusCode.BadRequest, empty.StatusCode);
    }

    static string Purged(JsonElement response) =>
        $"{response.GetProperty("complete").GetBoolean()} {response.GetProperty("removed")} {response.GetProperty("store").GetProperty("removed")}: "
        + string.Join(
            ',',
            response.GetProperty("engines").EnumerateArray().Select(e => e.GetProperty("removed").ToString())
        );

    static async Task<JsonElement> CacheAsync(HttpMethod method, Uri api, string query = "")
    {
        using var response = await PipelineUnderTest.Http.SendAsync(
            new HttpRequestMessage(method, new Uri(api, "api/v1/ops/analysis/cache" + query)),
            Cancellation
        );
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation);
    }
}
