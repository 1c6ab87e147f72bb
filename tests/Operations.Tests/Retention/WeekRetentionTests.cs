using Npgsql;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.Retention;

/// <summary>Weeks of rows are dropped whole, and their aggregates are kept.</summary>
public sealed class WeekRetentionTests
{
    const long WeekUs = 7L * 24 * 3600 * 1_000_000;

    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    static DateTime At(long us) => DateTime.UnixEpoch.AddTicks(us * 10);

    [Fact]
    public async Task Expired_weeks_are_dropped_and_totals_and_ids_and_conservation_are_kept()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(
            Batch(
                0,
                40,
                Enumerable
                    .Range(0, 40)
                    .Select(i => Row(i, Id(i), user: $"u{i % 3}", loggedAtUs: Monday + (i % 4 * WeekUs)))
            ),
            Cancellation
        );
        var before = await StatisticsAsync(store);
        Assert.Equal(["events_20240101", "events_20240108"], await DropAsync(store, At(Monday + (2 * WeekUs))));
        Assert.Equal(20, await store.CountAsync("pipeline.events"));
        Assert.Equal(before, await StatisticsAsync(store));
        // Without its row, the same bytes, the same content in other bytes, and different content all count as
        // duplicates of an id.
        Assert.Equal(
            new BatchOutcome(0, 3, 1, 0, 0),
            await writer.WriteAsync(
                Batch(
                    40,
                    44,
                    Row(40, Id(0)),
                    Row(41, Id(4), "other"),
                    Row(42, Id(1), "other"),
                    Row(43, Id(2), "other")
                ),
                Cancellation
            )
        );
        Assert.Equal(before, await StatisticsAsync(store));
        Assert.Equal(0, await store.CountAsync("pipeline.conservation WHERE difference <> 0"));
        Assert.Empty(await DropAsync(store, At(Monday + (2 * WeekUs))));
        Assert.Equal((At(Monday + (2 * WeekUs)), At(Monday + (2 * WeekUs))), await ReadAsync(store));
    }

    [Fact]
    public async Task An_event_of_a_dropped_week_is_stored_once_and_the_next_pass_drops_it()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(Batch(0, 1, Row(0)), Cancellation);
        Assert.Single(await DropAsync(store, At(Monday + WeekUs)));
        // This session still assumes that the week exists.
        var late = Batch(1, 3, Row(1), Row(2));
        await Assert.ThrowsAsync<FencedException>(() => writer.WriteAsync(late, Cancellation));
        Assert.Equal(1, await store.Database.ValueAsync<long>("SELECT next_offset FROM rev_1.offsets"));
        await writer.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 1_000_000), Cancellation);
        Assert.Equal(new BatchOutcome(2, 0, 0, 0, 0), await writer.WriteAsync(late, Cancellation));
        Assert.Equal(2, await store.CountAsync("pipeline.events"));
        Assert.Single(await DropAsync(store, At(Monday + WeekUs)));
        Assert.Equal(
            (3L, 0L),
            (await store.CountAsync("pipeline.event_ledger"), await store.CountAsync("pipeline.events"))
        );
        Assert.Equal(3, await store.Database.ValueAsync<long>("SELECT sum(events)::bigint FROM pipeline.activity"));
        Assert.Equal(0, await store.CountAsync("pipeline.conservation WHERE difference <> 0"));
    }

    [Fact]
    public async Task A_slow_reader_blocks_the_drop_but_delays_writers_only_briefly()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(Batch(0, 1, Row(0)), Cancellation);
        await using (var reader = await store.Sessions.OpenConnectionAsync(Cancellation))
        {
            await using var reading = await reader.BeginTransactionAsync(Cancellation);
            await using (var scan = new NpgsqlCommand("SELECT count(*) FROM rev_1.events", reader))
                await scan.ExecuteScalarAsync(Cancellation);
            await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
            var weeks = new WeekRetention(session);
            var week = Assert.Single(await weeks.EndedByAsync("rev_1", At(Monday + WeekUs), Cancellation));
            Assert.Equal(WeekDrop.InUse, await weeks.TryDropAsync("rev_1", week, Cancellation));
            Assert.Equal(new BatchOutcome(1, 0, 0, 0, 0), await writer.WriteAsync(Batch(1, 2, Row(1)), Cancellation));
            Assert.Equal(2, await store.CountAsync("pipeline.events"));
            // A drop that failed records nothing.
            Assert.Equal(0, await store.CountAsync("control.retention"));
        }
        Assert.Single(await DropAsync(store, At(Monday + WeekUs)));
    }

    [Fact]
    public async Task A_week_is_kept_during_a_point_rewrite_unless_no_processor_has_InfluxDB()
    {
        await using var store = await Store.MigratedAsync();
        await (await store.AcquireWriterAsync()).WriteAsync(Batch(0, 1, Row(0)), Cancellation);
        await store.ExecuteAsync(
            "INSERT INTO control.point_rewrites (revision) VALUES ('rev_1'); INSERT INTO control.erasing_stores (store) VALUES ('influxdb')"
        );
        await using (var session = await store.Sessions.OpenConnectionAsync(Cancellation))
        {
            var weeks = new WeekRetention(session);
            var week = Assert.Single(await weeks.EndedByAsync("rev_1", At(Monday + WeekUs), Cancellation));
            Assert.Equal(WeekDrop.HeldByPoints, await weeks.TryDropAsync("rev_1", week, Cancellation));
        }
        await store.ExecuteAsync("UPDATE control.erasing_stores SET seen_at = now() - interval '2 days'");
        Assert.Single(await DropAsync(store, At(Monday + WeekUs)));
    }

    [Fact]
    public async Task Weeks_are_dropped_in_every_revision()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync("CREATE SCHEMA rev_2");
        await new Migrations(store.Pool).ApplyAsync(Cancellation);
        foreach (var revision in (string[])["rev_1", "rev_2"])
            await store.ExecuteAsync(
                $"SET search_path = {revision}, pg_catalog; SELECT ensure_week('2024-01-03Z'); SET search_path = DEFAULT"
            );
        await using var session = await RetentionStore.TryLockAsync(store.Work, Cancellation);
        Assert.NotNull(session);
        var retention = new RetentionStore(session);
        Assert.Equal(["rev_1", "rev_2"], await retention.RevisionsAsync(Cancellation));
        foreach (var revision in await retention.RevisionsAsync(Cancellation))
            Assert.Equal(["events_20240101"], await DropAsync(store, At(Monday + WeekUs), revision));
        Assert.Null(await RetentionStore.TryLockAsync(store.Work, Cancellation));
    }

    internal static async Task<List<string>> DropAsync(Store store, DateTime until, string revision = "rev_1")
    {
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        var weeks = new WeekRetention(session);
        var dropped = new List<string>();
        foreach (var week in await weeks.EndedByAsync(revision, until, Cancellation))
        {
            await Until.TrueAsync(
                $"{week.Table} is dropped",
                TimeSpan.FromSeconds(60),
                () => weeks.TryDropAsync(revision, week, Cancellation),
                d => d == WeekDrop.Dropped
            );
            dropped.Add(week.Table);
        }
        return dropped;
    }

    static async Task<(DateTime?, DateTime?)> ReadAsync(Store store)
    {
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        var read = await new RetentionStore(session).ReadAsync("rev_1", Cancellation);
        return (read.OldestWeek, read.RowsFrom);
    }

    static async Task<List<string>> StatisticsAsync(Store store) =>
        [
            .. await store.Database.RowsAsync("SELECT m::text FROM pipeline.efficiency_metrics m ORDER BY 1", r =>
                r.GetString(0)
            ),
            .. await store.Database.RowsAsync("SELECT u::text FROM pipeline.user_stats u ORDER BY 1", r =>
                r.GetString(0)
            ),
        ];
}
