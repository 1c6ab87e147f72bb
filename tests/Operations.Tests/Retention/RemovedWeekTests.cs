using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays.Points;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.Retention;

/// <summary>
/// A week of raw events that an administrator removes is detected, and then treated like an expired one.
/// </summary>
public sealed class RemovedWeekTests
{
    const long WeekUs = 7L * 24 * 3600 * 1_000_000;

    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("TRUNCATE rev_1.events_20240108")]
    [InlineData("DROP TABLE rev_1.events_20240108")]
    [InlineData("ALTER TABLE rev_1.events DETACH PARTITION rev_1.events_20240108")]
    [InlineData("DELETE FROM rev_1.events_20240108")]
    [InlineData("""DELETE FROM rev_1.events WHERE "offset" BETWEEN 1 AND 3""")]
    [InlineData(
        "DROP TABLE rev_1.events_20240108; SET search_path = rev_1; SELECT ensure_week('2024-01-09Z'); RESET search_path"
    )]
    // The upgrade step for a week that was dropped before weeks were recorded.
    [InlineData(
        "DROP TABLE rev_1.events_20240108; DELETE FROM rev_1.weeks; SELECT rev_1.record_removed_week('2024-01-08')"
    )]
    public async Task A_removed_week_is_listed_and_its_points_are_not_rewritten(string removal)
    {
        await using var store = await ThreeWeeksAsync();

        await store.ExecuteAsync(removal);

        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        var rewrittenFrom = await new PointRewriteSession(session).RowsFromAsync(Cancellation);
        Assert.Equal(new DateTime(2024, 1, 16, 1, 0, 0, DateTimeKind.Utc), rewrittenFrom);
        Assert.Equal(
            [new RemovedWeek("2024-01-08", IsRecent: true)],
            await RemovedWeeks.ListAsync(session, Cancellation)
        );
        await store.ExecuteAsync("UPDATE rev_1.weeks SET removed_at = removed_at - interval '8 days'");
        Assert.Equal(
            [new RemovedWeek("2024-01-08", IsRecent: false)],
            await RemovedWeeks.ListAsync(session, Cancellation)
        );
    }

    [Fact]
    public async Task Retention_erasure_and_maintenance_are_not_reported_as_manual_removals()
    {
        await using var store = await ThreeWeeksAsync();
        var january8 = new DateTime(2024, 1, 8, 0, 0, 0, DateTimeKind.Utc);

        await WeekRetentionTests.DropAsync(store, january8);
        // This is how retention drops a week in release 0.3.0.
        await store.ExecuteAsync(
            "UPDATE control.retention SET rows_from = '2024-01-15Z'; DROP TABLE rev_1.events_20240108"
        );
        await store.ExecuteAsync("VACUUM FULL rev_1.events");
        await store.ExecuteAsync(
            $"BEGIN; SET LOCAL search_path = rev_1; {Recount.LockOffsets}; DELETE FROM events; COMMIT"
        );
        await store.ExecuteAsync("TRUNCATE rev_1.events");

        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        Assert.Empty(await RemovedWeeks.ListAsync(session, Cancellation));
    }

    [Fact]
    public async Task Removal_is_also_detected_for_weeks_that_earlier_releases_created()
    {
        await using var store = await ThreeWeeksAsync();
        await store.CreateRevisionBeforeAsync("rev_2", "0067");
        await store.ExecuteAsync(
            """
            BEGIN; SET LOCAL search_path = rev_2; SELECT ensure_week(logged_at) FROM rev_1.events;
            INSERT INTO events SELECT * FROM rev_1.events; COMMIT
            """
        );
        await new Migrations(store.Pool).ApplyAsync(Cancellation);

        await store.ExecuteAsync("TRUNCATE rev_2.events");

        Assert.Equal(3, await store.CountAsync("rev_2.weeks WHERE removed_at IS NOT NULL"));
        Assert.Equal(0, await store.CountAsync("rev_1.weeks WHERE removed_at IS NOT NULL"));
    }

    /// <summary>Two events in each week.</summary>
    static async Task<Store> ThreeWeeksAsync()
    {
        var store = await Store.MigratedAsync();
        var rows = Enumerable.Range(0, 6).Select(i => Row(i, loggedAtUs: Monday + (i / 2 * WeekUs)));
        await (await store.AcquireWriterAsync()).WriteAsync(Batch(0, 6, rows), Cancellation);
        return store;
    }
}
