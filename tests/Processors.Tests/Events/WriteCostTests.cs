using Pipeline.Oracle;
using Pipeline.Processors.Tests.Metrics;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Events;

/// <summary>
/// Guards the cost of storing an event with counts, which don't depend on the machine. If a change needs more, run
/// <c>./dev bench events-postgres --before</c> before you raise a limit.
/// </summary>
[Collection(nameof(WriteCostTests))]
[CollectionDefinition(nameof(WriteCostTests), DisableParallelization = true)]
public sealed class WriteCostTests
{
    const int BatchEvents = 2000;

    sealed record Cost(double AllocatedBytes, double WalBytes, double Statements);

    [Fact]
    [Slow]
    public async Task Storing_and_following_events_stay_within_their_budgets()
    {
        // On a shared server, other tests would add to the WAL.
        await using var server = await OwnPostgres.StartAsync(
            "shared_preload_libraries=pg_stat_statements",
            "autovacuum=off",
            "full_page_writes=off"
        );
        List<(Cost Storing, Cost Following)> runs = [];
        for (var i = 0; i < 3; i++)
            runs.Add(await StoreAndFollowAsync(server));

        var storing = Combine([.. runs.Select(run => run.Storing)]);
        var following = Combine([.. runs.Select(run => run.Following)]);
        Assert.Multiple(
            () => AssertWithin("Storing", storing, new Cost(AllocatedBytes: 3250, WalBytes: 890, Statements: 0.0125)),
            () =>
                AssertWithin(
                    "Following tasks",
                    following,
                    new Cost(AllocatedBytes: 4700, WalBytes: 940, Statements: 0.062)
                )
        );
    }

    /// <summary>Empty buffer pools and unoptimized code add allocations to some runs. The other limits apply to all.</summary>
    static Cost Combine(Cost[] runs) =>
        new(runs.Min(run => run.AllocatedBytes), runs.Max(run => run.WalBytes), runs.Max(run => run.Statements));

    static async Task<(Cost Storing, Cost Following)> StoreAndFollowAsync(OwnPostgres server)
    {
        await using var store = await MetricsStore.CreateAsync(server.Uri());
        await store.Database.RowsAsync("CREATE EXTENSION pg_stat_statements", _ => 0);
        var writer = await store.AcquireWriterAsync(partition: 0);
        var trace = TeamQuarter.Of(seed: 1).DistinctBy(e => Convert.ToHexString(e.Bytes)).ToList();
        var events = trace[BatchEvents..];
        await MetricsStore.WriteAsync(writer, 0, trace[..BatchEvents], () => BatchEvents);
        await store.FollowAsync();

        var storing = await MeasureAsync(() => MetricsStore.WriteAsync(writer, 0, events, () => BatchEvents));
        var following = await MeasureAsync(() => store.FollowAsync());

        // Without autovacuum, only the follower can have analyzed the table.
        Assert.True(
            await store.Database.ValueAsync<bool>("SELECT EXISTS (SELECT FROM pg_stats WHERE tablename = 'task_steps')")
        );
        return (storing, following);

        async Task<Cost> MeasureAsync(Func<Task> work)
        {
            var before = await TotalsAsync(store.Database);
            await work();
            var after = await TotalsAsync(store.Database);
            return new Cost(
                (after.AllocatedBytes - before.AllocatedBytes) / events.Count,
                (after.WalBytes - before.WalBytes) / events.Count,
                (after.Statements - before.Statements) / events.Count
            );
        }
    }

    [Fact]
    public async Task Batches_read_only_their_own_rows_although_their_plans_were_cached_for_tiny_tables()
    {
        const string RowsRead = """
            SELECT CASE WHEN max(n_tup_ins) >= $1 THEN sum(seq_tup_read + idx_tup_fetch) ELSE -1 END::bigint
            FROM pg_stat_user_tables WHERE schemaname = 'rev_1' AND relname IN ('activity', 'objects', 'tasks', 'event_ledger')
            """;
        await using var store = await MetricsStore.CreateAsync();
        var writer = await store.AcquireWriterAsync(partition: 0);
        var events = TeamQuarter.Of(seed: 1).DistinctBy(e => Convert.ToHexString(e.Bytes)).Take(3000).ToList();
        await MetricsStore.WriteAsync(writer, 0, events[..2], () => 1);
        await store.Database.RowsAsync("ANALYZE rev_1.activity, rev_1.objects, rev_1.tasks, rev_1.event_ledger", _ =>
            0
        );

        await MetricsStore.WriteAsync(writer, 0, events[2..50], () => 2);
        await MetricsStore.WriteAsync(writer, 0, events[50..], () => 50);
        await MetricsStore.WriteAsync(writer, 0, events[..500], () => 50);
        // A session reports its statistics when it ends.
        await writer.DisposeAsync();

        var rows = await Until.TrueAsync(
            "the statistics include all batches",
            TimeSpan.FromSeconds(30),
            () => store.Database.ValueAsync<long>(RowsRead, events.Count),
            read => read >= 0
        );
        Assert.InRange(rows, 1, 2 * events.Count);
    }

    static async Task<Cost> TotalsAsync(TestDatabase database) =>
        new(
            GC.GetTotalAllocatedBytes(precise: true),
            await database.ValueAsync<double>("SELECT (pg_current_wal_insert_lsn() - '0/0')::float8"),
            await database.ValueAsync<double>(
                // The test's own queries don't count.
                "SELECT sum(calls)::float8 FROM pg_stat_statements WHERE query !~ '::float8'"
            )
        );

    static void AssertWithin(string work, Cost cost, Cost limit) =>
        Assert.True(
            cost.AllocatedBytes <= limit.AllocatedBytes
                && cost.WalBytes <= limit.WalBytes
                && cost.Statements <= limit.Statements,
            $"{work} costs {cost} per event. The limit is {limit}."
        );
}
