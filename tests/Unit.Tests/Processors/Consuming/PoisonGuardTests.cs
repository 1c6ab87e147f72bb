using Pipeline.Helpers.Samples;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class PoisonGuardTests
{
    const long LogEnd = 10_000_000;

    static Fence Fence(long next, int tries = 0, long? trying = null, long before = 0, int log = 1) =>
        new(new ConsumerPartition("c", "t", "id", 0), log, 1, "rev_1")
        {
            NextOffset = next,
            CrashCount = tries,
            MarkedOffset = trying,
            MarkedRangeEnd = before,
        };

    static PoisonGuard Guard(Fence fence, long end = LogEnd)
    {
        var guard = new PoisonGuard(100);
        guard.OnAcquired(fence, end);
        return guard;
    }

    /// <summary>
    /// Describes how the next 300 records are parsed. Consecutive equal parts are written as <c>times x records
    /// mode</c>.
    /// </summary>
    static string DescribeParts(PoisonGuard guard, long from)
    {
        var parts = new List<(int Count, ParseMode Reading)>();
        for (
            var rest = new RecordBatch(
                [.. Enumerable.Range(0, 300).Select(i => Records.Record(from + i))],
                from,
                from + 300
            );
            rest.Records.Count > 0;

        )
        {
            // Use the consumer's batch size.
            var (reading, count) = guard.PlanNextPart(rest.Split(100).First);
            parts.Add((count, reading));
            guard.Advance(count);
            rest = rest.Split(count).Others;
        }
        var text = new List<string>();
        for (var i = 0; i < parts.Count; )
        {
            var times = parts.Skip(i).TakeWhile(p => p == parts[i]).Count();
            text.Add($"{times} x {parts[i].Count} {parts[i].Reading}");
            i += times;
        }
        return string.Join(", ", text);
    }

    [Fact]
    public void Without_crashes_records_are_parsed_in_normal_batches() =>
        Assert.Equal("3 x 100 Together", DescribeParts(Guard(Fence(40)), 40));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(60)]
    public void Crashes_without_a_mark_never_cause_batches_to_be_split(int tries) =>
        Assert.Equal(
            "1 x 20 Marked, 1 x 100 Marked, 1 x 100 Together, 1 x 80 Together",
            DescribeParts(Guard(Fence(40, tries)), 40)
        );

    [Fact]
    public void Only_the_batch_that_was_marked_during_a_crash_is_parsed_in_parts() =>
        Assert.Equal(
            "1 x 10 InParts, 1 x 8 InParts, 1 x 100 Marked, 1 x 100 Together, 1 x 82 Together",
            DescribeParts(Guard(Fence(40, 2, before: 58)), 40)
        );

    [Fact]
    public void Only_the_part_that_was_marked_during_a_crash_is_parsed_one_record_at_a_time() =>
        Assert.Equal(
            "1 x 5 Alone, 1 x 100 Marked, 1 x 100 Together, 1 x 95 Together",
            DescribeParts(Guard(Fence(40, 3, before: 45)), 40)
        );

    [Fact]
    public void A_marked_range_that_is_already_stored_is_not_suspected() =>
        Assert.Equal(
            "1 x 20 Marked, 1 x 100 Marked, 1 x 100 Together, 1 x 80 Together",
            DescribeParts(Guard(Fence(40, 3, before: 40)), 40)
        );

    [Fact]
    public void After_six_crashes_the_marked_record_is_skipped_but_its_neighbors_are_parsed()
    {
        var guard = Guard(Fence(40, 6, 42, before: 50));
        Assert.Equal(
            (ParseMode.Alone, ParseMode.Never, ParseMode.Alone),
            (guard.GetMode(41), guard.GetMode(42), guard.GetMode(43))
        );
    }

    [Fact]
    public void An_isolated_record_is_isolated_again_whichever_owner_marked_it() =>
        Assert.Equal(
            "1 x 1 Alone, 1 x 100 Marked, 1 x 100 Together, 1 x 99 Together",
            DescribeParts(Guard(Fence(40, 1, 40)), 40)
        );

    [Fact]
    public void A_mark_stays_until_the_batch_is_stored_only_after_repeated_crashes_that_followed_parsing()
    {
        var guard = Guard(Fence(40, 3));
        Assert.Equal(3, guard.CrashCountAfterParsing);
        guard.Advance(20);
        Assert.Equal(0, guard.CrashCountAfterParsing);
        guard = Guard(Fence(40, 4));
        guard.Advance(20);
        Assert.Null(guard.CrashCountAfterParsing);
    }

    [Fact]
    public void Empty_offsets_do_not_count_toward_the_records_to_mark() =>
        Assert.Equal(
            "1 x 20 Marked, 1 x 100 Marked, 1 x 100 Together, 1 x 80 Together",
            DescribeParts(Guard(Fence(40, 1)), 5_000)
        );

    [Fact]
    public void The_search_continues_when_the_partition_is_reacquired_after_progress()
    {
        var guard = Guard(Fence(40, 3, before: 50));
        guard.Advance(5);
        guard.OnAcquired(Fence(45, before: 50), LogEnd);
        Assert.Equal((ParseMode.Alone, ParseMode.Marked), (guard.GetMode(49), guard.GetMode(50)));
    }

    [Fact]
    public void A_recreated_partition_inherits_no_search_state()
    {
        var guard = Guard(Fence(1_000_000, 3, before: 1_000_100));
        guard.OnAcquired(Fence(0, log: 2), LogEnd);
        Assert.Equal((ParseMode.Together, false), (guard.GetMode(0), guard.IsSearching(0)));
    }

    [Fact]
    public void Records_appended_after_the_acquisition_are_not_suspected()
    {
        var guard = Guard(Fence(40, 1), end: 50);
        Assert.Equal((ParseMode.Marked, ParseMode.Together), (guard.GetMode(49), guard.GetMode(50)));
    }
}
