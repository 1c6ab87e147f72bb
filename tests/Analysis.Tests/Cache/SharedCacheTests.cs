using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Algorithms;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Cache;

/// <summary>A request succeeds whatever state the shared cache is in.</summary>
public sealed class SharedCacheTests
{
    readonly AnalysisSettings _settings = new()
    {
        CacheFrom = TimeSpan.Zero,
        SharedCacheFrom = TimeSpan.Zero,
        Python = PythonUse.Off,
    };

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    AnalysisEngine Engine(NpgsqlDataSource store) =>
        Engines.New(
            _settings,
            new PythonEngine(_settings, TimeProvider.System, NullLogger<PythonEngine>.Instance),
            shared: new SharedCache(new CachedResults(store), _settings, Breaker.NeverOpen(Dependencies.Postgres))
        );

    static AnalysisRequest Request()
    {
        Assert.Null(AnalysisRequestReader.Read("""{"algorithm":"sum","input":{"values":[1,2]}}"""u8, out var request));
        return request!;
    }

    [Fact]
    public async Task Neither_cache_gives_a_tenant_the_result_of_another()
    {
        var name = $"t{Guid.NewGuid():N}";
        await using var database = await TestDatabase.CreateAsync(name, options: await MigratedTemplate.OptionsAsync());
        await using var store = NpgsqlDataSource.Create(TestServers.PostgresSettings(name));
        static async Task<bool> IsCachedAsync(AnalysisEngine engine, string tenant) =>
            (await engine.ExecuteAsync(Request() with { Tenant = tenant }, Cancellation)).Metadata!.IsCached;

        // A new engine has an empty memory. Engines skip the shared cache while it responds slowly.
        await Until.DoneAsync("the result is shared", () => IsCachedAsync(Engine(store), "acme"), cached => cached);
        var engine = Engine(store);
        await IsCachedAsync(engine, "acme");
        Assert.Equal((false, true), (await IsCachedAsync(engine, "other"), await IsCachedAsync(engine, "other")));
    }

    [Fact]
    public async Task A_missing_table_does_not_fail_a_request()
    {
        await using var database = await TestDatabase.CreateAsync($"shared_{Environment.ProcessId}");
        await using var store = NpgsqlDataSource.Create(
            TestServers.PostgresSettings($"shared_{Environment.ProcessId}")
        );
        var outcome = await Engine(store).ExecuteAsync(Request(), Cancellation);
        Assert.Equal("""{"value":3,"n":2}""", Encoding.UTF8.GetString(outcome.Result.Span));
    }

    [Fact]
    public async Task An_unavailable_store_does_not_fail_a_request_and_a_cancellation_is_reported()
    {
        // Nothing listens on port 1.
        await using var store = NpgsqlDataSource.Create("Host=127.0.0.1;Port=1;Username=nobody;Timeout=1");
        Assert.Null((await Engine(store).ExecuteAsync(Request(), Cancellation)).Fault);
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();
        Assert.Equal(
            AnalysisFaultCode.Cancelled,
            (await Engine(store).ExecuteAsync(Request(), cancelled.Token)).Fault!.Reason
        );
    }
}
