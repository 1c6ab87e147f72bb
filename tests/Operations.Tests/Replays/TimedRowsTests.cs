using Pipeline.Operations.Replays.Points;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Replays;

/// <summary>Rows are found by event time, however late they were logged.</summary>
public sealed class TimedRowsTests
{
    const int Rows = 90_000;

    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    static readonly DateTime Since = new(1700, 1, 1, 0, 0, 0, DateTimeKind.Utc),
        Until = new(2024, 2, 1, 0, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task Ranges_are_contiguous_and_small_and_together_hold_every_row()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            "SET search_path = rev_1, pg_catalog; SELECT ensure_week('2024-01-03Z'), ensure_week('2024-01-10Z')"
        );
        // Two weeks of rows. Most events are within a few hours, and every tenth is up to years late.
        await store.ExecuteAsync(
            $"""
            INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'id', 0, 'topic', 0, {Rows});
            INSERT INTO rev_1.events ("offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id, project_id, value)
            SELECT n, '2024-01-02Z'::timestamptz + n * interval '10 seconds', '2024-01-02Z'::timestamptz + (n / 30) * interval '20 seconds' - (CASE WHEN n % 10 = 0 THEN n ELSE 0 END) * interval '1 hour',
                now(), gen_random_uuid(), (SELECT log_id FROM rev_1.offsets), 1, 'default', 'u', 'p', 'x'
            FROM generate_series(0, {Rows - 1}) AS n
            """
        );
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        var rows = new TimedRows(session, "rev_1");
        await rows.IndexAsync(Cancellation);
        await rows.IndexAsync(Cancellation);
        Assert.Equal(2, await store.CountAsync("pg_indexes WHERE indexname LIKE '%\\_times'"));

        var found = new HashSet<long>();
        var ranges = 0;
        for (var until = Until; until > Since; ranges++)
        {
            var from = await rows.RangeStartAsync(Since, until, Cancellation);
            Assert.True(from < until);
            var before = found.Count;
            await foreach (var row in rows.ReadAsync(from, until, Cancellation))
            {
                Assert.True(row.OccurredAt >= from && row.OccurredAt < until);
                found.Add(row.Record.Offset);
            }
            Assert.InRange(found.Count - before, 0, 10_000);
            until = from;
        }
        Assert.Equal(Rows, found.Count);
        Assert.InRange(ranges, Rows / 10_000, 100);

        await rows.DropIndexesAsync(Cancellation);
        Assert.Equal(0, await store.CountAsync("pg_indexes WHERE indexname LIKE '%\\_times'"));
    }
}
