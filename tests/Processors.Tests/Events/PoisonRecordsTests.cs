using Npgsql;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Events;

public sealed class PoisonRecordsTests
{
    static readonly ConsumerPartition Partition = new("events-influx", "t", "id", 0);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_wait_for_events_postgres_continues_only_while_it_makes_progress()
    {
        await using var database = await TestDatabase.CreateAsync($"killed_{Environment.ProcessId}");
        await using var pool = NpgsqlDataSource.Create(
            new PostgresOptions { ConnectionString = database.Uri, ConnectTimeout = TimeSpan.FromSeconds(30) }.Build(
                "pipeline-under-test"
            )
        );
        var poisonRecords = new PoisonRecords(pool);
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        Task WaitUntilPassed(int seconds = 30) =>
            poisonRecords.WaitUntilPassedAsync(Partition, 100, TimeSpan.FromSeconds(seconds), clock, Cancellation);

        // The timeout is zero if this process doesn't run events-postgres. The wait also times out if the schema or the
        // partition's offset is missing.
        await WaitUntilPassed(seconds: 0);
        await AssertTimesOutAsync(WaitUntilPassed());
        await new Migrations(pool).ApplyAsync(Cancellation);
        await AssertTimesOutAsync(WaitUntilPassed());

        await database.RowsAsync(
            "INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'id', 0, 't', 0, 10)",
            _ => 0
        );
        var waiting = WaitUntilPassed();
        foreach (var next in (int[])[20, 30, 40])
        {
            await WaitUntilIdleAsync();
            await database.RowsAsync($"UPDATE rev_1.offsets SET next_offset = {next}", _ => 0);
            await AdvanceClockAsync(TimeSpan.FromSeconds(20));
            await WaitUntilIdleAsync();
        }
        Assert.False(waiting.IsCompleted);
        await database.RowsAsync("UPDATE rev_1.offsets SET next_offset = 100", _ => 0);
        await AdvanceClockAsync(TimeSpan.FromSeconds(1));
        await waiting.WaitAsync(TimeSpan.FromSeconds(10), Cancellation);

        Task WaitUntilIdleAsync() =>
            Until.TrueAsync("the next poll is scheduled", TimeSpan.FromSeconds(10), () => clock.PendingTimers > 0);

        async Task AdvanceClockAsync(TimeSpan by)
        {
            await WaitUntilIdleAsync();
            clock.Advance(by);
        }

        async Task AssertTimesOutAsync(Task waiting)
        {
            await AdvanceClockAsync(TimeSpan.FromSeconds(29));
            Assert.False(waiting.IsCompleted);
            await AdvanceClockAsync(TimeSpan.FromSeconds(2));
            await waiting.WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
        }
    }
}
