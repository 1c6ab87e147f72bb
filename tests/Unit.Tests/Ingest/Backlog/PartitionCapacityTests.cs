using Pipeline.Ingest.Backlog;

namespace Pipeline.Unit.Tests.Ingest.Backlog;

/// <summary>The rules against a log that forgets as the embedded broker's does.</summary>
public sealed class PartitionCapacityTests
{
    const int KeptBytes = 5 * 1024 * 1024;

    [Fact]
    public void Records_that_Kafka_has_lost_do_not_keep_a_partition_closed()
    {
        var room = new PartitionCapacity(KeptBytes, isHardLimit: false);
        room.Update(new OffsetRange(0, Fill(room)), 20);
        Assert.True(room.IsClosed);
        room.Update(new OffsetRange(0, 20), 20);
        Assert.Equal((0, ReservationResult.Reserved), (room.BacklogBytes, room.TryReserve(1000)));
    }

    [Fact]
    public void A_full_partition_refuses_until_half_of_its_room_is_free_again()
    {
        var room = new PartitionCapacity(KeptBytes, isHardLimit: true);
        var taken = Fill(room);
        Assert.InRange(taken * 1000L, KeptBytes / 2, (KeptBytes / 4 * 3) + 1000);
        room.Update(new OffsetRange(0, taken), taken / 3);
        Assert.Equal(ReservationResult.Full, room.TryReserve(1000));
        room.Update(new OffsetRange(0, taken), (taken / 2) + 20);
        Assert.Equal(ReservationResult.Reserved, room.TryReserve(1000));
    }

    [Fact]
    public void What_is_on_its_way_is_waited_for_and_does_not_close_the_partition()
    {
        var room = new PartitionCapacity(KeptBytes, isHardLimit: true);
        Assert.Equal(ReservationResult.Reserved, room.TryReserve(300_000));
        Assert.Equal(ReservationResult.Busy, room.TryReserve(300_000));
        room.Release(300_000);
        Assert.Equal(ReservationResult.Reserved, room.TryReserve(300_000));
        Assert.False(room.IsClosed);
    }

    [Fact]
    public void An_empty_log_takes_a_record_of_any_size_because_it_could_else_never_be_sent()
    {
        var room = new PartitionCapacity(1024 * 1024, isHardLimit: false);
        Assert.Equal(ReservationResult.Reserved, room.TryReserve(1_000_000));
        Assert.Equal(ReservationResult.Full, room.TryReserve(1_000_000));
    }

    [Fact]
    public void Where_nobody_knows_what_is_stored_all_that_the_log_holds_is_unread()
    {
        var room = new PartitionCapacity(KeptBytes, isHardLimit: true);
        room.Update(new OffsetRange(70_000, 120_000), null);
        Assert.InRange(room.BacklogBytes, KeptBytes * 0.98, KeptBytes);
        Assert.Equal(ReservationResult.Full, room.TryReserve(500));
        room.Update(new OffsetRange(70_000, 120_000), 119_000);
        Assert.Equal(ReservationResult.Reserved, room.TryReserve(500));
    }

    [Fact]
    public void Records_of_others_count_like_own_ones_and_never_more_than_the_log_could_hold()
    {
        var room = new PartitionCapacity(1_000_000_000, isHardLimit: false);
        room.Update(new OffsetRange(5_000_000, 5_000_100), 5_000_000);
        Assert.Equal(100 * 1024, room.BacklogBytes);
        room.Update(new OffsetRange(0, 10_000_000), 9_000_000);
        Assert.Equal(1_000_000 * 100, room.BacklogBytes);
        room = new PartitionCapacity(1_000_000_000, isHardLimit: false);
        room.Append(0, 8_000);
        room.Update(new OffsetRange(0, 11), 0);
        Assert.Equal(11 * 8_000, room.BacklogBytes);
    }

    /// <summary>Small events for long, then huge ones: any average would be wrong.</summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(4, false)]
    public void Nothing_unread_is_dropped_whatever_comes_between_two_looks(int senders, bool withHugeOnes)
    {
        var random = Seeds.Next();
        for (var run = 0; run < 40; run++)
        {
            var course = new LogCourse(KeptBytes, senders, random, withHugeOnes);
            for (var step = 0; step < 20_000; step++)
                course.Step();
            Assert.True(course.Refused > 0 && course.Stored > 0, "the log was never full, or never read");
        }
    }

    static int Fill(PartitionCapacity room)
    {
        for (var taken = 0; ; taken++)
        {
            if (room.TryReserve(1000) == ReservationResult.Full)
                return taken;
            room.Release(1000);
            room.Append(taken, 1000);
        }
    }
}
