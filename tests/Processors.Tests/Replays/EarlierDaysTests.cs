using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.History;
using Pipeline.Oracle;
using Pipeline.Processors.Tests.Metrics;

namespace Pipeline.Processors.Tests.Replays;

/// <summary>
/// A full replay of a store whose first weeks were dropped. Earlier days, and their objects and tasks, equal the live
/// ones.
/// </summary>
public sealed class EarlierDaysTests
{
    static readonly DateTime RowsFrom = new(2026, 7, 20, 0, 0, 0, DateTimeKind.Utc),
        RestatedFrom = EarlierDays.RestatedFrom(RowsFrom);

    /// <summary>
    /// The data that must be equal in both revisions, apart from log ids and the order of array elements.
    /// </summary>
    static readonly string[] Everything =
    [
        "SELECT key, changed_at, tenant, project_id, object_id, created::text, completed::text, deleted::text, saved::text FROM {0}.objects",
        "SELECT key, submitted_at, submitted_by, submitted_event, submitted_tool, item_at, item_by, item_event, item_tool, submits, modified_at FROM {0}.tasks",
        "SELECT * FROM {0}.running_totals",
        "SELECT * FROM {0}.members",
        "SELECT event_id, tenant, digest, logged_at FROM {0}.event_ledger",
        "SELECT occurred_at, event_id, action, task_id, user_id, assignee FROM {0}.task_steps",
        "SELECT bucket, user_id, task_id, ARRAY(SELECT max(us) FROM unnest(begun) AS us GROUP BY us / 10000000 ORDER BY 1), ARRAY(SELECT DISTINCT us FROM unnest(changed) AS us ORDER BY 1) FROM {0}.task_marks WHERE user_id >= chr(2)",
        "SELECT since, submitted_at, annotated_s, reviewed_s, state, task_id, user_id, submitted_by FROM {0}.task_states",
        "SELECT at, n, before, state, task_id, user_id FROM {0}.task_moves",
        "SELECT at, judged_at, n, outcome, task_id, user_id, judged_by FROM {0}.task_outcomes",
        "SELECT day, annotated_s, reviewed_s, user_id, task_id FROM {0}.task_times",
        "SELECT topic_id, partition, tenant, outcome, n FROM {0}.outcomes WHERE n <> 0",
        "SELECT topic_id, partition, \"offset\", reason FROM {0}.dead_letters",
        "SELECT bucket, project_id, sum(events), sum(late), sum(outliers) FROM {0}.quality WHERE outcome = 'stored' AND bucket < '2026-07-22Z' GROUP BY 1, 2",
    ];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_unchanged_definitions_all_metrics_equal_the_live_ones_through_promotion_and_new_events_and_erasures()
    {
        var random = new Random(AgreementTests.Seed);
        await using var store = await AgedStore.CreateAsync();
        var events = Weeks(random);
        await BeginAsync(store, events[..^800]);

        var replay = await store.BeginAsync(new ReplayRequest("again"), RowsFrom);
        await store.StoreAsync(replay.Revision, share: 0.8, lost: 0.7);
        Assert.False(await store.TryCopyEarlierDaysAsync(replay));
        // A user with events on both sides of the cutoff is erased halfway through.
        await store.EraseAsync("6");
        await store.StoreAsync(replay.Revision, lost: 0.7);
        await Assert.ThrowsAsync<PromotionRejectedException>(() => store.PromoteAsync(replay));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            store.TryCopyEarlierDaysAsync(replay, () => throw new InvalidOperationException("killed"))
        );
        Assert.True(await store.TryCopyEarlierDaysAsync(replay));
        Assert.InRange(await AssertRevisionsEqualAsync(store, replay, "rev_1", replay.Revision), 301, long.MaxValue);

        // Work on old objects and tasks continues, and late events arrive.
        store.Append(events[^800..^400], PartitionOf);
        await store.StoreAsync();
        await store.StoreAsync(replay.Revision);
        await AssertRevisionsEqualAsync(store, replay, "rev_1", replay.Revision);

        await store.PromoteAsync(replay);
        var replaced = (await store.Replays.FindAsync("rev_1", Cancellation))!;
        store.Append(events[^400..], PartitionOf);
        await store.StoreAsync();
        await store.StoreAsync("rev_1");
        await store.EraseAsync("7");
        await AssertRevisionsEqualAsync(store, replaced, replay.Revision, "rev_1");
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.activity WHERE user_id IN ('6', '7')")
        );
    }

    [Fact]
    public async Task A_changed_definition_applies_from_the_first_day_that_has_all_its_rows()
    {
        await using var store = await AgedStore.CreateAsync();
        // Some events last an hour, which the default limit of 30 minutes doesn't count as work.
        var events = Weeks(new Random(AgreementTests.Seed))
            .Select(e => e.Bytes.Length % 9 == 0 ? With(e, "duration", 3_600_000) : e)
            .ToList();
        await BeginAsync(store, events);
        var replay = await store.BeginAsync(
            new ReplayRequest("longer", LongestDuration: TimeSpan.FromHours(2)),
            RowsFrom
        );
        await store.StoreAsync(replay.Revision, lost: 1);
        Assert.True(await store.TryCopyEarlierDaysAsync(replay));

        var diff = await store.DiffAsync(replay);
        Assert.Equal((true, RestatedFrom), (diff.AtOneMoment, diff.RestatedFrom));
        Assert.Contains("duration_outliers", diff.Metrics.Select(m => m.Metric));
        Assert.DoesNotContain("completed", diff.Metrics.Select(m => m.Metric));
        const string outliers =
            "SELECT bucket < $1, sum(duration_outliers)::bigint FROM {0}.activity GROUP BY 1 ORDER BY 1";
        Task<List<(bool, long)>> OutliersAsync(string revision) =>
            store.Database.RowsAsync(Of(outliers, revision), r => (r.GetBoolean(0), r.GetInt64(1)), RestatedFrom);
        var (live, restated) = (await OutliersAsync("rev_1"), await OutliersAsync(replay.Revision));
        Assert.Equal((false, 0L), restated[0]);
        Assert.True(live[0].Item2 > 0 && live[1].Item2 > 0);
        Assert.Equal(live[1], restated[1]);
        Assert.Empty(
            await DifferingAsync(
                store,
                $"SELECT user_id, bucket, event_type, sum(events), sum(duration_us), bit_or(slots) FROM {{0}}.activity WHERE bucket < '{RestatedFrom:yyyy-MM-dd}Z' GROUP BY 1, 2, 3",
                "rev_1",
                replay.Revision
            )
        );
    }

    [Fact]
    public async Task A_week_that_was_emptied_by_hand_keeps_its_metrics_and_earlier_weeks_keep_their_rows()
    {
        await using var store = await AgedStore.CreateAsync();
        store.Append(Weeks(new Random(AgreementTests.Seed)), PartitionOf);
        await store.StoreAsync();
        await store.FollowAsync([null]);
        var surprised = await store.BeginAsync(new ReplayRequest("surprised"));
        await store.Database.RowsAsync("TRUNCATE rev_1.events_20260713", _ => 0);
        await store.StoreAsync(surprised.Revision, lost: 1);
        var rejected = await Assert.ThrowsAsync<PromotionRejectedException>(() => store.PromoteAsync(surprised));
        Assert.Contains("by hand", rejected.Message, StringComparison.Ordinal);
        const string earlierRows = "SELECT count(*) FROM pipeline.events WHERE logged_at < '2026-07-13Z'";
        var before = await store.Database.ValueAsync<long>(earlierRows);
        Assert.InRange(before, 100, long.MaxValue);

        var replay = await store.BeginAsync(new ReplayRequest("again"), RowsFrom);
        await store.StoreAsync(replay.Revision, lost: 1);
        Assert.True(await store.TryCopyEarlierDaysAsync(replay));

        await AssertRevisionsEqualAsync(store, replay, "rev_1", replay.Revision);
        await store.PromoteAsync(replay);
        Assert.Equal(before, await store.Database.ValueAsync<long>(earlierRows));
        var removed = $"SELECT monday::text FROM {replay.Revision}.weeks WHERE removed_at IS NOT NULL";
        Assert.Equal("2026-07-13", await store.Database.ValueAsync<string>(removed));
    }

    static async Task BeginAsync(AgedStore store, List<TraceEvent> events)
    {
        store.Append(events, PartitionOf);
        await store.StoreAsync();
        await store.FollowAsync([null]);
        Assert.Equal(
            1,
            await store.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.dead_letters WHERE reason = 'conflicting_duplicate'"
            )
        );
        await store.DropWeeksAsync(RowsFrom);
        Assert.True(
            await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events") < events.Count * 2 / 3
        );
    }

    /// <returns>How many 15-minute buckets were compared.</returns>
    static async Task<long> AssertRevisionsEqualAsync(AgedStore store, Replay replay, string live, string other)
    {
        await store.FollowAsync(null, other);
        var diff = await store.DiffAsync(replay);
        Assert.True(diff.AtOneMoment, diff.ToString());
        // Every live bucket is compared, however many remain after an erasure.
        Assert.Equal(
            await store.Database.ValueAsync<long>(
                $"SELECT count(*) FROM (SELECT DISTINCT tenant, user_id, project_id, bucket FROM {live}.activity) AS quarters"
            ),
            diff.Compared
        );
        Assert.Equal([], diff.Metrics);
        var differing = new List<string>();
        foreach (var sql in Everything)
            differing.AddRange((await DifferingAsync(store, sql, live, other)).Select(d => $"{sql}: {d}"));
        Assert.True(differing.Count == 0, string.Join('\n', differing));
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.conservation WHERE difference <> 0")
        );
        return diff.Compared;
    }

    static Task<List<string>> DifferingAsync(AgedStore store, string sql, string one, string other) =>
        store.Database.RowsAsync(
            $"""
            WITH one AS ({Of(sql, one)}), other AS ({Of(sql, other)})
            SELECT concat(side, ' ', found) FROM ((SELECT 'only in {one}' AS side, d::text AS found FROM (TABLE one EXCEPT ALL TABLE other) AS d)
                UNION ALL (SELECT 'only in {other}', d::text FROM (TABLE other EXCEPT ALL TABLE one) AS d)) AS differing ORDER BY found LIMIT 20
            """,
            r => r.GetString(0)
        );

    /// <summary>
    /// Five weeks of a team's events. Some arrive days late, some twice, and one again with different content. Some
    /// tools report each object's running total.
    /// </summary>
    static List<TraceEvent> Weeks(Random random)
    {
        var events = TeamQuarter.Of(AgreementTests.Seed, days: 35).ToList();
        events.AddRange(Totals(random));
        var late = events
            .Select(e => random.Next(20) == 0 ? e with { ReceivedAt = e.ReceivedAt.AddDays(random.Next(1, 12)) } : e)
            .ToList();
        late.AddRange(
            late.Where(_ => random.Next(30) == 0)
                .Select(e => e with { ReceivedAt = e.ReceivedAt.AddDays(random.Next(12)) })
                .ToList()
        );
        // Pick an event that was sent once: partitions are stored in turn, and every copy after the different content
        // would conflict.
        var once = late.CountBy(Text).Where(e => e.Value == 1).Select(e => e.Key).ToHashSet();
        var first = late.First(e =>
            e.ReceivedAt < RowsFrom.AddDays(-9)
            && Text(e).Contains("\"create\"", StringComparison.Ordinal)
            && once.Contains(Text(e))
        );
        late.Add(With(first, "other", 1) with { ReceivedAt = first.ReceivedAt.AddDays(1) });
        return [.. late.OrderBy(e => e.ReceivedAt)];
    }

    internal static IEnumerable<TraceEvent> Totals(Random random)
    {
        for (var o = 0; o < 90; o++)
        for (var (n, totalMs, at) = (0, 0, RowsFrom.AddDays(-18 + random.Next(20))); n < 6; n++)
        {
            (totalMs, at) = (totalMs + random.Next(1, 60_000), at.AddHours(random.Next(1, 90)));
            yield return new TraceEvent(
                $$$"""
                {"event_id":"{{{EventIdentity.OfSource(
                    "label-studio",
                    $"{o}-{n}"
                )}}}","event_type":"annotation","timestamp":"{{{at.ToString("O", CultureInfo.InvariantCulture)}}}",
                "user_id":"{{{5 + random.Next(4)}}}","project_id":"totals","data":{"type":"{{{(
                    n == 0 ? "create" : "update"
                )}}}","annotationType":"box","success":true,"objectId":"o{{{o}}}","duration":0,"totalMs":{{{totalMs}}}}}
                """,
                new DateTimeOffset(at.AddSeconds(1))
            );
        }
    }

    static string Of(string sql, string revision) => sql.Replace("{0}", revision, StringComparison.Ordinal);

    static string Text(TraceEvent e) => Encoding.UTF8.GetString(e.Bytes);

    static TraceEvent With(TraceEvent e, string field, int value)
    {
        var json = JsonNode.Parse(e.Bytes)!;
        json["data"]![field] = value;
        return e with { Bytes = Encoding.UTF8.GetBytes(json.ToJsonString()) };
    }

    /// <summary>An import has one Kafka key. Other events can be in either partition.</summary>
    static int PartitionOf(TraceEvent e) =>
        Text(e).Contains("totals", StringComparison.Ordinal) ? 0 : e.Bytes.Length % AgedStore.Partitions;
}
