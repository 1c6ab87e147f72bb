using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.Retention;

public sealed class LedgerRetentionTests
{
    const long DayUs = 24L * 3600 * 1_000_000;

    static readonly TimeSpan Day = TimeSpan.FromDays(1);
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    static DateTime At(long us) => DateTime.UnixEpoch.AddTicks(us * 10);

    [Fact]
    public async Task Old_ids_are_removed_and_those_within_the_window_still_detect_duplicates()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(
            Batch(0, 10, Enumerable.Range(0, 10).Select(i => Row(i, Id(i), loggedAtUs: Monday + (i * DayUs)))),
            Cancellation
        );
        Assert.Equal(4, await TrimAsync(store, At(Monday + (4 * DayUs))));
        Assert.Equal(
            new BatchOutcome(1, 2, 0, 0, 0),
            await writer.WriteAsync(
                Batch(10, 13, Row(10, Id(4)), Row(11, Id(9)), Row(12, Id(3), loggedAtUs: Monday + (9 * DayUs))),
                Cancellation
            )
        );
        Assert.Equal(0, await store.CountAsync("pipeline.conservation WHERE difference <> 0"));
        // A sweep with nearly the same cutoff is postponed.
        Assert.Null(await BeginAsync(store, At(Monday + (4 * DayUs) + (DayUs / 2))));
        Assert.Equal(1, await TrimAsync(store, At(Monday + (5 * DayUs))));
    }

    [Fact]
    public async Task An_interrupted_sweep_resumes_with_its_original_cutoff()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            """
            INSERT INTO rev_1.event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
            SELECT gen_random_uuid(), i, timestamptz '2024-01-01Z' + i * interval '1 s', 1, 'default', '\x0123456789abcdef0123456789abcdef' FROM generate_series(0, 119999) AS i
            """
        );
        var until = At(Monday + (100_000 * 1_000_000L));
        await using (var killed = await store.Sessions.OpenConnectionAsync(Cancellation))
        {
            var ledger = new LedgerRetention(killed, "rev_1");
            Assert.Equal(until, await ledger.BeginAsync(until, Day, Cancellation));
            var (trimmed, isLast) = await ledger.StepAsync(until, Cancellation);
            Assert.InRange(trimmed, 40_000, 50_000);
            Assert.False(isLast);
            Assert.Equal(120_000 - trimmed, await store.CountAsync("rev_1.event_ledger"));
        }
        Assert.True(await store.Database.ValueAsync<long>("SELECT ledger_page FROM control.retention") > 0);
        // The next process has a later cutoff. It finishes this sweep first, and records only this sweep's cutoff.
        await using (var next = await store.Sessions.OpenConnectionAsync(Cancellation))
        {
            var ledger = new LedgerRetention(next, "rev_1");
            Assert.Equal(until, await ledger.BeginAsync(until.AddDays(30), Day, Cancellation));
            var steps = 1;
            while (!(await ledger.StepAsync(until, Cancellation)).IsLast)
                steps++;
            Assert.InRange(steps, 2, 3);
        }
        Assert.Equal(20_000, await store.CountAsync("rev_1.event_ledger"));
        Assert.Equal(0, await store.CountAsync($"rev_1.event_ledger WHERE logged_at < '{until:O}'"));
        Assert.Equal(until, await store.Database.ValueAsync<DateTime>("SELECT ledger_from FROM control.retention"));
    }

    [Fact]
    public async Task Ids_of_open_dead_letters_are_kept_whatever_their_source_and_removed_once_closed()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        var header = new IngestHeader(1, "default", "batch", 7, null, null, null).Encode();
        var value = """{"data":{}}"""u8.ToArray();
        Guid[] kept = [Id(0), EventIdentity.FromBatch("batch", 7, value), EventIdentity.FromLog("topic-id", 0, 102)];
        await writer.WriteAsync(Batch(0, 4, [.. kept.Select((id, i) => Row(i, id)), Row(3, Id(3))]), Cancellation);
        // A conflict; rejected points of a stored event with a batch and of one without; and dead letters of unknown
        // events, one of which must never be parsed.
        await writer.WriteAsync(
            Batch(
                4,
                5,
                Row(
                    4,
                    Id(0),
                    """other","event_id":"00000000-0000-4000-8000-000000000000""",
                    value: $$"""{"event_id":"{{Id(0)}}","data":1}"""
                )
            ),
            Cancellation
        );
        await DeadLetterAsync(store, 101, value, "influx_refused", header);
        await DeadLetterAsync(store, 102, value, "influx_refused");
        await DeadLetterAsync(store, 103, "{"u8.ToArray(), "malformed_json");
        await DeadLetterAsync(
            store,
            104,
            System.Text.Encoding.UTF8.GetBytes($$"""{"event_id":"{{Id(3)}}"}"""),
            "killed_processor"
        );
        Assert.Equal(1, await TrimAsync(store, At(Monday + DayUs)));
        Assert.Equal(
            kept.Order(),
            (await store.Database.RowsAsync("SELECT event_id FROM pipeline.event_ledger", r => r.GetGuid(0))).Order()
        );
        await store.ExecuteAsync("UPDATE rev_1.dead_letters SET closed_at = now()");
        await store.ExecuteAsync("UPDATE control.dead_letters SET closed_at = now() WHERE \"offset\" = 102");
        Assert.Equal(2, await TrimAsync(store, At(Monday + (3 * DayUs))));
        Assert.Equal(
            kept[1..2],
            await store.Database.RowsAsync("SELECT event_id FROM pipeline.event_ledger", r => r.GetGuid(0))
        );
    }

    [Fact]
    public async Task Partition_positions_have_the_time_of_the_newest_retained_row()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(
            Batch(0, 3, Row(0), Row(1, loggedAtUs: Monday + DayUs), Row(2, Id(0), loggedAtUs: Monday + (2 * DayUs))),
            Cancellation
        );
        await store.AcquireWriterAsync(1);
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        Assert.Equal(
            [
                new PartitionPosition("efficiency.events", 0, 3, At(Monday + DayUs)),
                new PartitionPosition("efficiency.events", 1, 0, null),
            ],
            await new RetentionStore(session).PartitionsAsync("rev_1", Cancellation)
        );
    }

    /// <summary>
    /// Two writers store new ids, duplicates and old weeks while retention drops weeks and trims ids.
    /// </summary>
    [Fact]
    public async Task Retention_under_load_loses_and_duplicates_no_events()
    {
        await using var store = await Store.MigratedAsync();
        var writers = new Writers(store);
        var random = CurrentTest.NewRandom();
        var seeds = (random.Next(), random.Next());
        using var stopRetention = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var (dropped, trimmed) = (0, 0L);
        var retention = Task.Run(
            async () =>
            {
                while (!stopRetention.IsCancellationRequested)
                {
                    // Writers whose weeks are dropped constantly would never finish, so let them progress between
                    // rounds.
                    var before = writers.Batches;
                    await Until.TrueAsync("the writers make progress", TimeSpan.FromSeconds(60), () =>
                        stopRetention.IsCancellationRequested || writers.Batches >= before + 4
                    );
                    dropped += (await WeekRetentionTests.DropAsync(store, At(Monday + (21 * DayUs)))).Count;
                    await store.ExecuteAsync("UPDATE control.retention SET ledger_from = NULL");
                    trimmed += await TrimAsync(store, At(Monday + (7 * DayUs)));
                }
            },
            Cancellation
        );
        var stored = await Task.WhenAll(
            writers.WriteAsync(0, new Random(seeds.Item1)),
            writers.WriteAsync(1, new Random(seeds.Item2))
        );
        await stopRetention.CancelAsync();
        await retention;
        CurrentTest.Log($"{dropped} weeks dropped, {trimmed} ids trimmed, {stored.Sum(s => s.Fenced)} reacquisitions");
        Assert.True(dropped > 3 && trimmed > 0 && stored.Sum(s => s.Fenced) > 0);
        Assert.Equal(0, await store.CountAsync("pipeline.conservation WHERE difference <> 0"));
        var outcomes = await store.Database.OutcomesAsync();
        Assert.Equal((stored.Sum(s => s.Stored), 0L), (outcomes.Stored, outcomes.DeadLettered));
        Assert.Equal(
            outcomes.Stored,
            await store.Database.ValueAsync<long>("SELECT sum(events)::bigint FROM pipeline.activity")
        );
        Assert.Equal(
            0,
            await store.CountAsync("(SELECT event_id FROM pipeline.events GROUP BY 1 HAVING count(*) > 1) AS doubled")
        );
        Assert.Equal(outcomes.Stored, trimmed + await store.CountAsync("pipeline.event_ledger"));
    }

    /// <summary>
    /// Partition owners that write new ids, duplicates and old weeks, and acquire again when they are fenced.
    /// </summary>
    sealed class Writers(Store store)
    {
        const int BatchesEach = 120,
            Size = 200,
            Days = 28;

        int _batches;

        /// <summary>The batches written so far by all writers.</summary>
        public int Batches => Volatile.Read(ref _batches);

        /// <summary>
        /// Each id has a fixed time, so an id within the window is stored exactly once. An older id is stored again
        /// each time it has been trimmed.
        /// </summary>
        public async Task<(long Stored, int Fenced)> WriteAsync(int partition, Random own)
        {
            var writer = await store.AcquireWriterAsync(partition);
            var (n, fenced) = (0L, 0);
            var seen = new HashSet<int>();
            for (var round = 0; round < BatchesEach; round++)
            {
                var from = round * (long)Size;
                var rows = Enumerable
                    .Range(0, Size)
                    .Select(i => own.Next(Size * BatchesEach))
                    .Select(
                        (id, i) =>
                            Row(
                                from + i,
                                Id((partition << 24) + id),
                                user: $"u{id % 5}",
                                loggedAtUs: Monday + (id % Days * DayUs),
                                occurredAtUs: Monday + (id % Days * DayUs)
                            )
                    )
                    .ToList();
                while (true)
                {
                    try
                    {
                        var outcome = await writer.WriteAsync(Batch(from, from + Size, rows), Cancellation);
                        n += outcome.Stored;
                        Interlocked.Increment(ref _batches);
                        Assert.Equal(Size, outcome.Stored + outcome.Duplicates);
                        // An id within the window is stored when it is first seen, and never again.
                        var fresh = rows.Where(r => r.LoggedAtUs >= Monday + (7 * DayUs))
                            .Select(r => BitConverter.ToInt32(r.EventId.ToByteArray()))
                            .Distinct()
                            .Count(seen.Add);
                        Assert.True(outcome.Stored >= fresh, $"{outcome.Stored} of at least {fresh} were stored");
                        break;
                    }
                    catch (FencedException)
                    {
                        fenced++;
                        await writer.AcquireAsync(
                            Store.PartitionOf(partition),
                            new PartitionExtent(0, 1_000_000),
                            Cancellation
                        );
                    }
                }
            }
            var within = await store.Database.ValueAsync<long>(
                $"SELECT count(*) FROM pipeline.event_ledger WHERE log_id = {writer.LogId} AND logged_at >= '2024-01-08Z'"
            );
            Assert.Equal(seen.Count, within);
            return (n, fenced);
        }
    }

    static async Task<DateTime?> BeginAsync(Store store, DateTime until)
    {
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        return await new LedgerRetention(session, "rev_1").BeginAsync(until, Day, Cancellation);
    }

    static async Task<long> TrimAsync(Store store, DateTime until)
    {
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        var ledger = new LedgerRetention(session, "rev_1");
        Assert.Equal(until, await ledger.BeginAsync(until, Day, Cancellation));
        var sum = 0L;
        while (true)
        {
            var (trimmed, isLast) = await ledger.StepAsync(until, Cancellation);
            sum += trimmed;
            if (isLast)
                return sum;
        }
    }

    static Task DeadLetterAsync(Store store, long offset, byte[] value, string reason, byte[]? header = null) =>
        store.ExecuteAsync(
            """
            INSERT INTO control.dead_letters (consumer, topic_id, partition, "offset", topic, tenant, stage, kind, reason, message, fingerprint, header_names, header_values, value, logged_at, failed_first, failed_last)
            VALUES ('events-influx', 'topic-id', 0, $1, 't', 'default', 'sending', 'invalid', $2, '', '', $3, $4, $5, now(), now(), now())
            """,
            offset,
            reason,
            header is null ? Array.Empty<string>() : [Topics.IngestHeaderName],
            header is null ? Array.Empty<byte[]>() : [header],
            value
        );
}
