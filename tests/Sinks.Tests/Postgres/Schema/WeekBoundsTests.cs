using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres.Schema;

public sealed class WeekBoundsTests
{
    const long HourUs = 3_600_000_000;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Asia/Jakarta")]
    [InlineData("Asia/Shanghai")]
    public async Task A_week_starts_on_Monday_in_UTC_in_any_date_style(string zone)
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            $"""
            BEGIN; SET LOCAL DateStyle = 'SQL, DMY'; SET LOCAL TimeZone = '{zone}'; SET LOCAL search_path = rev_1;
            SELECT ensure_week('2024-01-03Z'); COMMIT
            """
        );

        await (await store.AcquireWriterAsync()).WriteAsync(
            Batch(0, 2, Row(0), Row(1, loggedAtUs: Monday + (168 * HourUs) - 1)),
            Cancellation
        );

        Assert.Equal(2, await store.CountAsync("rev_1.events_20240101"));
    }

    [Fact]
    public async Task Shifted_weeks_are_corrected_and_keep_their_rows()
    {
        await using var store = await Store.MigratedAsync();
        int[] hours = [20, 170, 200, 340];
        await (await store.AcquireWriterAsync()).WriteAsync(
            Batch(0, 4, hours.Select((h, i) => Row(i, loggedAtUs: Monday + (h * HourUs)))),
            Cancellation
        );
        await store.CreateRevisionBeforeAsync("rev_2", "0054");
        await store.ExecuteAsync(
            """
            BEGIN; SET LOCAL search_path = rev_2;
            SELECT ensure_week('2024-01-01Z'), ensure_week('2024-01-08Z');
            ALTER TABLE events DETACH PARTITION events_20240101; ALTER TABLE events DETACH PARTITION events_20240108;
            ALTER TABLE events ATTACH PARTITION events_20240101 FOR VALUES FROM ('2024-01-01 14:00Z') TO ('2024-01-08 14:00Z');
            ALTER TABLE events ATTACH PARTITION events_20240108 FOR VALUES FROM ('2024-01-08 14:00Z') TO ('2024-01-15 14:00Z');
            INSERT INTO events SELECT * FROM rev_1.events; COMMIT
            """
        );

        await new Migrations(store.Pool).ApplyAsync(Cancellation);

        Task<List<string>> RowsAsync(string revision) =>
            store.Database.RowsAsync(
                $"""
                SELECT concat_ws(' ', c.relname, c.relreplident, pg_get_expr(c.relpartbound, c.oid), e)
                FROM {revision}.events e JOIN pg_class c ON c.oid = e.tableoid ORDER BY e."offset"
                """,
                r => r.GetString(0)
            );
        Assert.Equal(await RowsAsync("rev_1"), await RowsAsync("rev_2"));
    }
}
