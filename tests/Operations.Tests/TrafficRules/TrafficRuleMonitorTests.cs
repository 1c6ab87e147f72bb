using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Operations.TrafficRules;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.TrafficRules;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.TrafficRules;

public sealed class TrafficRuleMonitorTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task While_PostgreSQL_is_unavailable_a_rule_stays_active_until_it_expires()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            """
            INSERT INTO control.switches (kind, consumer, made_by, expires_at) VALUES ('pause', 'events-influx', 'ann', now() + interval '10 minutes');
            INSERT INTO control.switches (kind, tenant, made_by, expires_at) VALUES ('drop', 'acme', 'ann', now() + interval '2 hours')
            """
        );
        var (relay, uri) = TcpProxy.InFrontOf(store.Database.Uri);
        await using var _ = relay;
        await using var database = NpgsqlDataSource.Create(
            new PostgresOptions { ConnectionString = uri }.Build("pipeline-under-test")
        );
        var clock = new ManualClock(DateTimeOffset.UtcNow);
        using var monitor = new TrafficRuleMonitor(
            new TrafficRuleReader(database),
            SchemaReady.Completed,
            new WorkPoller(database, clock, NullLogger<WorkPoller>.Instance),
            clock,
            NullLogger<TrafficRuleMonitor>.Instance
        );
        await monitor.StartAsync(Cancellation);
        await monitor.WaitUntilLoadedAsync(Cancellation);
        relay.Pause();

        clock.Advance(TimeSpan.FromMinutes(9));
        Assert.Equal((true, 1), Active());
        clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal((false, 1), Active());
        clock.Advance(TimeSpan.FromHours(2));
        Assert.Equal((false, 0), Active());
        relay.Resume();
        await monitor.StopAsync(Cancellation);

        (bool IsPaused, int Events) Active() =>
            (monitor.IsPaused("events-influx", "efficiency.events", 0), monitor.Events.Count);
    }
}
