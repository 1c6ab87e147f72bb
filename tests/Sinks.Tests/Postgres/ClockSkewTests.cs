using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres;

public sealed class ClockSkewTests
{
    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task After_a_failover_no_connection_stays_with_the_standby()
    {
        await using var primary = await OwnPostgres.StartAsync();
        await using var standby = await primary.FollowAsync();
        // The name still leads to the old primary, which is a standby now.
        await using var relay = new Relay("127.0.0.1", standby.Port);
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        await using var database = Pool($"postgres://postgres@127.0.0.1:{relay.Port}/postgres");
        var health = new ClockSkew(database, TimeProvider.System, services.GetRequiredService<IMeterFactory>());
        await OpenTogetherAsync(database, 5);

        Assert.Equal(
            "PostgreSQL does not accept writes because it is a standby.",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => health.ProbeAsync(Stop))).Message
        );
        relay.LeadTo(primary.Port);
        await health.ProbeAsync(Stop);
        await using var write = database.CreateCommand("CREATE TABLE written ()");
        await write.ExecuteNonQueryAsync(Stop);
    }

    [Fact]
    public async Task Sessions_of_a_time_without_writes_end_with_it_in_every_pool()
    {
        await using var store = await Store.EmptyAsync();
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        await using var other = Pool(store.Database.Uri);
        var health = new ClockSkew(store.Pool, TimeProvider.System, services.GetRequiredService<IMeterFactory>())
        {
            SecondaryPool = other,
        };
        await health.ProbeAsync(Stop);
        Assert.NotNull(health.Seconds);

        var name = await store.Database.ValueAsync<string>("SELECT current_database()::text");
        await store.ExecuteAsync($"ALTER DATABASE {name} SET default_transaction_read_only = on");
        store.Pool.Clear();
        foreach (var pool in (NpgsqlDataSource[])[store.Pool, other])
            await OpenTogetherAsync(pool, 3);
        await store.ExecuteAsync($"ALTER DATABASE {name} RESET default_transaction_read_only");
        Assert.Equal(
            "PostgreSQL does not accept writes because it is in read-only mode.",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => health.ProbeAsync(Stop))).Message
        );
        await health.ProbeAsync(Stop);
        foreach (var (pool, table) in ((NpgsqlDataSource, string)[])[(store.Pool, "a"), (other, "b")])
        {
            await using var write = pool.CreateCommand($"CREATE TABLE {table} ()");
            await write.ExecuteNonQueryAsync(Stop);
        }
    }

    static NpgsqlDataSource Pool(string uri) =>
        NpgsqlDataSource.Create(new PostgresOptions { ConnectionString = uri }.Build("app"));

    /// <summary>So many idle connections are in the pool afterwards.</summary>
    static async Task OpenTogetherAsync(NpgsqlDataSource pool, int count)
    {
        var connections = await Task.WhenAll(
            Enumerable.Range(0, count).Select(_ => pool.OpenConnectionAsync(Stop).AsTask())
        );
        foreach (var connection in connections)
            await connection.DisposeAsync();
    }
}
