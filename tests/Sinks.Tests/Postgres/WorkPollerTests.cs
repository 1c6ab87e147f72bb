using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres;

public sealed class WorkPollerTests
{
    const string AnySource = "EXISTS (SELECT FROM control.label_sources)";

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_the_workers_whose_condition_is_true_continue()
    {
        await using var store = await Store.MigratedAsync();
        await using var database = Connect(store);
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        using var poller = new WorkPoller(database, clock, NullLogger<WorkPoller>.Instance);
        var (waiting, unknown, ready) = (
            poller.WaitAsync(AnySource, Cancellation),
            poller.WaitAsync("NULL", Cancellation),
            poller.WaitAsync("true", Cancellation)
        );
        var limited = poller.WaitAsync("false", TimeSpan.FromMilliseconds(1), Cancellation);
        await poller.StartAsync(Cancellation);
        await ready.WaitAsync(Timeout, Cancellation);
        await Until.TrueAsync("the poller pauses", Timeout, () => clock.PendingTimers == 2);
        Assert.False(waiting.IsCompleted || limited.IsCompleted);

        await store.ExecuteAsync("INSERT INTO control.label_sources VALUES ('acme', 'studio')");
        clock.Advance(TimeSpan.FromSeconds(1));

        await Task.WhenAll(waiting, limited).WaitAsync(Timeout, Cancellation);
        await poller.StopAsync(Cancellation);
        Assert.False(unknown.IsCompleted);
    }

    [Theory]
    [InlineData(AnySource)]
    [InlineData("EXISTS (SELECT FROM missing)")]
    public async Task A_locked_or_missing_table_stops_no_other_worker(string condition)
    {
        await using var store = await Store.MigratedAsync();
        await using var database = Connect(store);
        await using var locked = await store.Database.LockAsync("control.label_sources");
        using var poller = new WorkPoller(database, TimeProvider.System, NullLogger<WorkPoller>.Instance);
        var waits = Task.WhenAll(poller.WaitAsync(condition, Cancellation), poller.WaitAsync("false", Cancellation));
        await poller.StartAsync(Cancellation);
        await Until.TrueAsync("both workers continue", Timeout, () => waits.IsCompletedSuccessfully);
        await poller.StopAsync(Cancellation);
    }

    static NpgsqlDataSource Connect(Store store) =>
        NpgsqlDataSource.Create(
            new PostgresOptions { ConnectionString = store.Database.Uri, CommandTimeout = TimeSpan.Zero }.Build("test")
        );
}
