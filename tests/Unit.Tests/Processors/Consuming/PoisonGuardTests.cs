using Pipeline.Helpers.Samples;
using Pipeline.Processors.Consuming;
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

    /// <summary>How the next 300 records are read: equal pieces in a row as <c>times x records way</c>.</summary>
    static string Pieces(PoisonGuard guard, long from)
    {
        var pieces = new List<(int Count, ParseMode Reading)>();
        for (
            var rest = new RecordBatch(
                [.. Enumerable.Range(0, 300).Select(i => Records.Record(from + i))],
                from,
                from + 300
            );
            rest.Records.Count > 0;

        )
        {
            // Batches of the size that the consumer takes.
            var (reading, count) = guard.PlanNextPart(rest.Split(100).First);
            pieces.Add((count, reading));
            guard.Advance(count);
            rest = rest.Split(count).Others;
        }
        var text = new List<string>();
        for (var i = 0; i < pieces.Count; )
        {
            var times = pieces.Skip(i).TakeWhile(p => p == pieces[i]).Count();
            text.Add($"{times} x {pieces[i].Count} {pieces[i].Reading}");
            i += times;
        }
        return string.Join(", ", text);
    }

    [Fact]
    public void While_no_owner_vanishes_records_are_read_together() =>
        Assert.Equal("3 x 100 Together", Pieces(Guard(Fence(40)), 40));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(60)]
    public void However_many_owners_vanish_without_a_mark_records_are_read_in_batches(int tries) =>
        Assert.Equal(
            "1 x 20 Marked, 1 x 100 Marked, 1 x 100 Together, 1 x 80 Together",
            Pieces(Guard(Fence(40, tries)), 40)
        );

    [Fact]
    public void A_batch_that_was_in_hand_is_read_in_parts_and_what_comes_behind_it_is_not() =>
        Assert.Equal(
            "1 x 10 InParts, 1 x 8 InParts, 1 x 100 Marked, 1 x 100 Together, 1 x 82 Together",
            Pieces(Guard(Fence(40, 2, before: 58)), 40)
        );

    [Fact]
    public void A_part_that_was_in_hand_is_read_one_by_one_and_what_comes_behind_it_is_not() =>
        Assert.Equal(
            "1 x 5 Alone, 1 x 100 Marked, 1 x 100 Together, 1 x 95 Together",
            Pieces(Guard(Fence(40, 3, before: 45)), 40)
        );

    [Fact]
    public void What_was_in_hand_and_is_stored_casts_no_suspicion() =>
        Assert.Equal(
            "1 x 20 Marked, 1 x 100 Marked, 1 x 100 Together, 1 x 80 Together",
            Pieces(Guard(Fence(40, 3, before: 40)), 40)
        );

    [Fact]
    public void After_six_the_record_that_was_tried_is_not_read_again_and_its_neighbours_are()
    {
        var guard = Guard(Fence(40, 6, 42, before: 50));
        Assert.Equal(
            (ParseMode.Alone, ParseMode.Never, ParseMode.Alone),
            (guard.GetMode(41), guard.GetMode(42), guard.GetMode(43))
        );
    }

    [Fact]
    public void A_record_that_was_being_read_alone_is_read_alone_again_whoever_marked_it() =>
        Assert.Equal(
            "1 x 1 Alone, 1 x 100 Marked, 1 x 100 Together, 1 x 99 Together",
            Pieces(Guard(Fence(40, 1, 40)), 40)
        );

    [Fact]
    public void Only_after_owners_vanished_that_had_read_all_they_marked_does_a_mark_stand_until_the_batch_is_stored()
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
    public void Offsets_that_hold_no_record_do_not_use_the_stretch_up() =>
        Assert.Equal(
            "1 x 20 Marked, 1 x 100 Marked, 1 x 100 Together, 1 x 80 Together",
            Pieces(Guard(Fence(40, 1)), 5_000)
        );

    [Fact]
    public void Acquired_again_after_some_progress_it_goes_on_where_it_was()
    {
        var guard = Guard(Fence(40, 3, before: 50));
        guard.Advance(5);
        guard.OnAcquired(Fence(45, before: 50), LogEnd);
        Assert.Equal((ParseMode.Alone, ParseMode.Marked), (guard.GetMode(49), guard.GetMode(50)));
    }

    [Fact]
    public void A_new_log_inherits_nothing()
    {
        var guard = Guard(Fence(1_000_000, 3, before: 1_000_100));
        guard.OnAcquired(Fence(0, log: 2), LogEnd);
        Assert.Equal((ParseMode.Together, false), (guard.GetMode(0), guard.IsSearching(0)));
    }

    [Fact]
    public void What_came_into_the_log_later_was_in_no_batch_that_a_process_died_of()
    {
        var guard = Guard(Fence(40, 1), end: 50);
        Assert.Equal((ParseMode.Marked, ParseMode.Together), (guard.GetMode(49), guard.GetMode(50)));
    }
}
