using System.Text.Json;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Events;

/// <summary>A flood is a tenant's surge of dead letters. The processors record it in <c>control.floods</c>.</summary>
public sealed class FloodTests
{
    /// <summary>Ingest polls for floods every 2 s. The rest of the timeout allows for a busy machine.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    const string InsertFlood =
        "INSERT INTO control.floods (tenant, dead_letters, records, until) VALUES ($1, 1500, 2000, now() + $2)";

    [Fact]
    public async Task Health_and_metrics_report_a_flood_until_it_ends_and_events_are_still_accepted()
    {
        await using var host = await IngestUnderTest.StartAsync([], database: true);
        await Until.TrueAsync("the schema exists", Timeout, host.Database!.HasSchemaAsync);
        await host.Database!.RowsAsync(InsertFlood, _ => 0, "over", TimeSpan.FromSeconds(-1));
        await host.Database!.RowsAsync(InsertFlood, _ => 0, "default", TimeSpan.FromMinutes(5));
        var flood = Assert.Single(await FloodsAsync(host, 1));
        Assert.Equal(
            ("default", 1500, 2000),
            (
                flood.GetProperty("tenant").GetString(),
                flood.GetProperty("dead_letters").GetInt32(),
                flood.GetProperty("records").GetInt32()
            )
        );
        Assert.Equal("degraded", (await host.GetAsync("/health")).Json.GetProperty("status").GetString());
        Assert.Equal(1, (await host.MetricsAsync()).Value("pipeline_ingest_flooding_tenants"));
        Assert.Equal(200, (await host.PostAsync(Batch(Performance))).Status);

        await host.Database!.RowsAsync("UPDATE control.floods SET until = now()", _ => 0);
        await FloodsAsync(host, 0);
    }

    [Fact]
    [ChildProcess]
    public async Task A_known_flood_expires_while_PostgreSQL_hangs()
    {
        await using var database = await TestDatabase.CreateAsync($"ingest_flood_{Environment.ProcessId}");
        var (relay, uri) = TcpProxy.InFrontOf(database.Uri);
        await using var _ = relay;
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Postgres__ConnectionString"] = uri }
        );
        await Until.TrueAsync("the schema exists", Timeout, database.HasSchemaAsync);
        await database.RowsAsync(InsertFlood, _ => 0, "default", TimeSpan.FromSeconds(15));
        await FloodsAsync(host, 1);
        relay.Pause();
        await Until.TrueAsync("health reports PostgreSQL as unavailable", Timeout, async () =>
            !await IsPostgresHealthyAsync(host)
        );
        await FloodsAsync(host, 0);
        Assert.False(await IsPostgresHealthyAsync(host));
    }

    static Task<List<JsonElement>> FloodsAsync(IngestUnderTest host, int count) =>
        Until.TrueAsync(
            $"health reports {count} floods",
            Timeout,
            async () => (await host.GetAsync("/health")).Json.GetProperty("floods").EnumerateArray().ToList(),
            f => f.Count == count
        );

    static async Task<bool> IsPostgresHealthyAsync(IngestUnderTest host) =>
        (await host.GetAsync("/health")).Json.GetProperty("dependencies").GetProperty("postgres")
            is { ValueKind: JsonValueKind.Object } state
        && state.GetProperty("healthy").GetBoolean();
}
