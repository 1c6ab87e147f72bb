using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres;

public sealed class ClockSkewTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task After_a_failover_the_probe_discards_pooled_connections_to_the_standby()
    {
        await using var primary = await OwnPostgres.StartAsync();
        await using var standby = await primary.StartStandbyAsync();
        // The host name still points to the old primary, which is now a standby.
        await using var relay = new TcpProxy("127.0.0.1", standby.Port);
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        await using var database = Pool($"postgres://postgres@127.0.0.1:{relay.Port}/postgres");
        var health = new ClockSkew(database, TimeProvider.System, services.GetRequiredService<IMeterFactory>());
        await FillPoolAsync(database, 5);

        Assert.Equal(
            "PostgreSQL does not accept writes because it is a standby.",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => health.ProbeAsync(Cancellation))).Message
        );
        relay.RedirectTo(primary.Port);
        await health.ProbeAsync(Cancellation);
        await using var write = database.CreateCommand("CREATE TABLE written ()");
        await write.ExecuteNonQueryAsync(Cancellation);
    }

    [Fact]
    public async Task Read_only_sessions_are_discarded_from_every_pool_when_read_only_mode_ends()
    {
        await using var store = await Store.EmptyAsync();
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        await using var other = Pool(store.Database.Uri);
        var health = new ClockSkew(store.Pool, TimeProvider.System, services.GetRequiredService<IMeterFactory>())
        {
            SecondaryPool = other,
        };
        await health.ProbeAsync(Cancellation);
        Assert.NotNull(health.Seconds);

        var name = await store.Database.ValueAsync<string>("SELECT current_database()::text");
        await store.ExecuteAsync($"ALTER DATABASE {name} SET default_transaction_read_only = on");
        store.Pool.Clear();
        foreach (var pool in (NpgsqlDataSource[])[store.Pool, other])
            await FillPoolAsync(pool, 3);
        await store.ExecuteAsync($"ALTER DATABASE {name} RESET default_transaction_read_only");
        Assert.Equal(
            "PostgreSQL does not accept writes because it is in read-only mode.",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => health.ProbeAsync(Cancellation))).Message
        );
        await health.ProbeAsync(Cancellation);
        foreach (var (pool, table) in ((NpgsqlDataSource, string)[])[(store.Pool, "a"), (other, "b")])
        {
            await using var write = pool.CreateCommand($"CREATE TABLE {table} ()");
            await write.ExecuteNonQueryAsync(Cancellation);
        }
    }

    static NpgsqlDataSource Pool(string uri) =>
        NpgsqlDataSource.Create(new PostgresOptions { ConnectionString = uri }.Build("app"));

    /// <summary>Leaves the given number of idle connections in the pool.</summary>
    static async Task FillPoolAsync(NpgsqlDataSource pool, int count)
    {
        var connections = await Task.WhenAll(
            Enumerable.Range(0, count).Select(_ => pool.OpenConnectionAsync(Cancellation).AsTask())
        );
        foreach (var connection in connections)
            await connection.DisposeAsync();
    }
}
