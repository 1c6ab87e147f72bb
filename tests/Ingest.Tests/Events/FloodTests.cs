using System.Text.Json;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Events;

/// <summary>A tenant whose events become dead letters, as the processors note it in <c>control.floods</c>.</summary>
public sealed class FloodTests
{
    /// <summary>It is looked for every 2 s; the rest is a busy machine.</summary>
    static readonly TimeSpan Noticed = TimeSpan.FromSeconds(30);

    const string Note =
        "INSERT INTO control.floods (tenant, dead_letters, records, until) VALUES ($1, 1500, 2000, now() + $2)";

    [Fact]
    public async Task Health_and_metrics_tell_of_a_flood_until_it_is_over_and_nobody_is_refused()
    {
        await using var host = await IngestUnderTest.StartAsync([], database: true);
        await Until.TrueAsync("the schema is there", Noticed, host.Database!.HasSchemaAsync);
        await host.Database!.RowsAsync(Note, _ => 0, "over", TimeSpan.FromSeconds(-1));
        await host.Database!.RowsAsync(Note, _ => 0, "default", TimeSpan.FromMinutes(5));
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
    public async Task While_PostgreSQL_hangs_a_known_flood_is_told_until_its_time_is_over()
    {
        await using var database = await TestDatabase.CreateAsync($"ingest_flood_{Environment.ProcessId}");
        var (relay, uri) = Relay.Before(database.Uri);
        await using var _ = relay;
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Postgres__ConnectionString"] = uri }
        );
        await Until.TrueAsync("the schema is there", Noticed, database.HasSchemaAsync);
        await database.RowsAsync(Note, _ => 0, "default", TimeSpan.FromSeconds(15));
        await FloodsAsync(host, 1);
        relay.Hold();
        await Until.TrueAsync("health says that PostgreSQL is away", Noticed, async () =>
            !await PostgresIsWellAsync(host)
        );
        await FloodsAsync(host, 0);
        Assert.False(await PostgresIsWellAsync(host));
    }

    static Task<List<JsonElement>> FloodsAsync(IngestUnderTest host, int count) =>
        Until.TrueAsync(
            $"health tells of {count}",
            Noticed,
            async () => (await host.GetAsync("/health")).Json.GetProperty("floods").EnumerateArray().ToList(),
            f => f.Count == count
        );

    static async Task<bool> PostgresIsWellAsync(IngestUnderTest host) =>
        (await host.GetAsync("/health")).Json.GetProperty("dependencies").GetProperty("postgres")
            is { ValueKind: JsonValueKind.Object } state
        && state.GetProperty("healthy").GetBoolean();
}
