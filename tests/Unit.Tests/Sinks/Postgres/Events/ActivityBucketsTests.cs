using Pipeline.Contracts.Events;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Unit.Tests.Sinks.Postgres.Events;

public sealed class ActivityBucketsTests
{
    const long Minute = 60_000_000;

    static readonly CountingRules Rules = new(CountingRules.DefaultLimitMs);

    [Fact]
    public void Sums_do_not_depend_on_the_order_or_the_batching_of_events()
    {
        var random = CurrentTest.NewRandom();
        var rows = Enumerable
            .Range(0, 2000)
            .Select(i =>
                Row(
                    i,
                    user: $"u{random.Next(5)}",
                    project: $"p{random.Next(3)}",
                    durationMs: random.Next(6) == 0 ? double.NaN : random.NextDouble() * 2_000_000,
                    occurredAtUs: Monday + random.NextInt64(-100 * Minute, 100 * Minute),
                    success: random.Next(2) == 0,
                    annotationType: $"a{random.Next(2)}"
                )
            )
            .ToArray();
        var expected = Sums(rows);
        for (var round = 0; round < 5; round++)
        {
            random.Shuffle(rows);
            Assert.Equal(expected, Sums(rows));
            var cut = random.Next(rows.Length);
            Assert.Equal(expected, Merge(Sums(rows[..cut]), Sums(rows[cut..])));
        }
    }

    [Theory]
    [InlineData(1, 20)]
    [InlineData(1, 200)]
    [InlineData(50, 200)]
    [InlineData(-1, 200)]
    public void Restored_slots_are_in_the_rows_that_the_event_first_wrote(int endMinutes, int durationMinutes)
    {
        var rules = new CountingRules(8 * 60 * 60_000);
        var row = Row(1, durationMs: durationMinutes * 60_000, occurredAtUs: Monday + (endMinutes * Minute));
        var (written, restored) = (new ActivityBuckets(), new ActivityBuckets());
        written.Add(row, rules);
        restored.AddSlots(row, rules, Monday);
        Assert.Equal(
            written.ToSortedList().Where(b => b.Key.BucketUs < Monday).Select(b => (b.Key, Bits(b.Value.Slots))),
            restored.ToSortedList().Select(b => (b.Key, Bits(b.Value.Slots)))
        );

        static string Bits(SlotBits slots)
        {
            var bytes = new byte[SlotBits.Bytes];
            slots.Write(bytes);
            return Convert.ToHexString(bytes);
        }
    }

    [Theory]
    [InlineData(0, 1, 0, 0)]
#pragma warning disable xUnit1025 // The analyzer takes negative zero for zero.
    [InlineData(-0.0, 1, 0, 0)]
#pragma warning restore xUnit1025
    [InlineData(1_800_000, 1, 1_800_000_000, 0)]
    [InlineData(1_800_000.0001, 0, 0, 1)]
    [InlineData(1_800_000.001, 0, 0, 1)]
    [InlineData(-0.001, 0, 0, 1)]
    [InlineData(-1, 0, 0, 1)]
    [InlineData(1e300, 0, 0, 1)]
    [InlineData(double.NaN, 0, 0, 0)]
    [InlineData(0.0005, 1, 1, 0)]
    [InlineData(0.0015, 1, 2, 0)]
    [InlineData(0.0025, 1, 3, 0)]
    [InlineData(0.00049, 1, 0, 0)]
    [InlineData(1.5, 1, 1500, 0)]
    public void Durations_count_up_to_30_minutes_and_round_half_up(double ms, long durations, long us, long outliers)
    {
        var sums = Assert.Single(Buckets(Row(1, durationMs: ms)).ToSortedList()).Value;
        Assert.Equal(
            (1, durations, us, outliers),
            (sums.Events, sums.Durations, sums.DurationUs, sums.DurationOutliers)
        );
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData((15 * Minute) - 1, 0)]
    [InlineData(15 * Minute, 15 * Minute)]
    [InlineData(-1, -15 * Minute)]
    [InlineData(-Monday - 1, -Monday - (15 * Minute))]
    public void Buckets_are_15_minutes_long(long occurred, long bucket) =>
        Assert.Equal(
            Monday + bucket,
            Assert
                .Single(Buckets(Row(1, occurredAtUs: Monday + occurred, durationMs: double.NaN)).ToSortedList())
                .Key.BucketUs
        );

    /// <summary>
    /// Each event ends at midnight and also occupies the slot that starts then. A row covers the 30 minutes before its
    /// bucket, and the previous row another 45 minutes.
    /// </summary>
    [Theory]
    [InlineData(EventType.Annotation, false, 2, 13, 0)]
    [InlineData(EventType.Annotation, false, 30, 181, 0)]
    [InlineData(EventType.Annotation, false, 50, 181, 120)]
    [InlineData(EventType.Annotation, false, 75, 181, 270)]
    [InlineData(EventType.TaskStatus, false, 50, 1, 0)]
    [InlineData(EventType.TaskStatus, true, 50, 181, 120)]
    public void Slots_are_stored_in_the_bucket_of_the_event_and_overflow_into_earlier_buckets(
        EventType type,
        bool tasksOccupyDuration,
        int minutes,
        int own,
        int before
    )
    {
        var buckets = new ActivityBuckets();
        var row = Row(1, occurredAtUs: Monday, durationMs: minutes * 60_000);
        buckets.Add(
            new EventRow
            {
                Offset = 1,
                EventId = row.EventId,
                Type = type,
                OccurredAtUs = row.OccurredAtUs,
                ReceivedAtUs = row.ReceivedAtUs,
                LoggedAtUs = row.LoggedAtUs,
                Tenant = row.Tenant,
                UserId = row.UserId,
                ProjectId = row.ProjectId,
                DurationMs = row.DurationMs,
                Value = default,
            },
            new CountingRules(CountingRules.MaxLimitMs, tasksOccupyDuration)
        );
        var slots = buckets
            .ToSortedList()
            .ToDictionary(b => (b.Key.BucketUs - Monday) / Minute, b => (b.Value.Events, Slots(b.Value.Slots)));
        Assert.Equal((1, own), slots[0]);
        Assert.Equal(before > 0 ? (0, before) : default, slots.GetValueOrDefault(-45));
        Assert.Equal(before > 0 ? 2 : 1, slots.Count);

        static int Slots(Pipeline.Metrics.SlotBits bits)
        {
            var bytes = new byte[Pipeline.Metrics.SlotBits.Bytes];
            bits.Write(bytes);
            return bytes.Sum(b => System.Numerics.BitOperations.PopCount(b));
        }
    }

    [Fact]
    public void First_last_and_success_are_kept()
    {
        var buckets = Buckets(
            Row(1, occurredAtUs: Monday + Minute + 5),
            Row(2, occurredAtUs: Monday + Minute + 3, success: false),
            Row(3, occurredAtUs: Monday + Minute + 9)
        );
        var sums = Assert.Single(buckets.ToSortedList()).Value;
        Assert.Equal(
            (3, 2, Monday + Minute + 3, Monday + Minute + 9),
            (sums.Events, sums.Succeeded, sums.FirstUs, sums.LastUs)
        );
    }

    [Fact]
    public void Rows_are_sorted_by_the_key_of_the_table()
    {
        var random = CurrentTest.NewRandom();
        string[] names = ["", "a", "A", "b", "é", "\uE000", "😀", "aa", "~"];
        var buckets = new ActivityBuckets();
        for (var i = 0; i < 500; i++)
            buckets.Add(
                Row(
                    i,
                    tenant: names[random.Next(names.Length)],
                    user: names[random.Next(names.Length)],
                    project: names[random.Next(names.Length)]
                ),
                Rules
            );
        var keys = buckets.ToSortedList().Select(b => (b.Key.Tenant, b.Key.UserId, b.Key.ProjectId)).ToList();
        Assert.Equal(keys.Count, keys.Distinct().Count());
        // All writers only need to use the same order. It differs from PostgreSQL's for characters outside the Basic
        // Multilingual Plane.
        Assert.Equal(
            keys.OrderBy(k => k.Tenant, StringComparer.Ordinal)
                .ThenBy(k => k.UserId, StringComparer.Ordinal)
                .ThenBy(k => k.ProjectId, StringComparer.Ordinal),
            keys
        );
    }

    static ActivityBuckets Buckets(params IEnumerable<EventRow> rows)
    {
        var buckets = new ActivityBuckets();
        foreach (var row in rows)
            buckets.Add(row, Rules);
        return buckets;
    }

    static SortedDictionary<
        string,
        (long Events, long Succeeded, long Durations, long Us, long Outliers, long First, long Last)
    > Sums(IEnumerable<EventRow> rows)
    {
        var sums = new SortedDictionary<string, (long, long, long, long, long, long, long)>(StringComparer.Ordinal);
        foreach (var (key, s) in Buckets(rows).ToSortedList())
            sums.Add(
                key.ToString(),
                (s.Events, s.Succeeded, s.Durations, s.DurationUs, s.DurationOutliers, s.FirstUs, s.LastUs)
            );
        return sums;
    }

    static SortedDictionary<
        string,
        (long Events, long Succeeded, long Durations, long Us, long Outliers, long First, long Last)
    > Merge(
        SortedDictionary<
            string,
            (long Events, long Succeeded, long Durations, long Us, long Outliers, long First, long Last)
        > one,
        SortedDictionary<
            string,
            (long Events, long Succeeded, long Durations, long Us, long Outliers, long First, long Last)
        > other
    )
    {
        foreach (var (key, b) in other)
            one[key] = !one.TryGetValue(key, out var a)
                ? b
                : (
                    a.Events + b.Events,
                    a.Succeeded + b.Succeeded,
                    a.Durations + b.Durations,
                    a.Us + b.Us,
                    a.Outliers + b.Outliers,
                    Math.Min(a.First, b.First),
                    Math.Max(a.Last, b.Last)
                );
        return one;
    }
}
