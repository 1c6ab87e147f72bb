using Pipeline.Ingest.Backlog;

namespace Pipeline.Unit.Tests.Ingest.Backlog;

/// <summary>Tests the capacity rules against a partition that drops old records as the embedded broker does.</summary>
public sealed class PartitionCapacityTests
{
    const int KeptBytes = 5 * 1024 * 1024;

    [Fact]
    public void Records_that_Kafka_has_lost_do_not_keep_a_partition_closed()
    {
        var capacity = new PartitionCapacity(KeptBytes, isHardLimit: false);
        capacity.Update(new OffsetRange(0, Fill(capacity)), 20);
        Assert.True(capacity.IsClosed);
        capacity.Update(new OffsetRange(0, 20), 20);
        Assert.Equal((0, ReservationResult.Reserved), (capacity.BacklogBytes, capacity.TryReserve(1000)));
    }

    [Fact]
    public void A_full_partition_rejects_records_until_half_of_its_capacity_is_free()
    {
        var capacity = new PartitionCapacity(KeptBytes, isHardLimit: true);
        var taken = Fill(capacity);
        Assert.InRange(taken * 1000L, KeptBytes / 2, (KeptBytes / 4 * 3) + 1000);
        capacity.Update(new OffsetRange(0, taken), taken / 3);
        Assert.Equal(ReservationResult.Full, capacity.TryReserve(1000));
        capacity.Update(new OffsetRange(0, taken), (taken / 2) + 20);
        Assert.Equal(ReservationResult.Reserved, capacity.TryReserve(1000));
    }

    [Fact]
    public void Records_in_flight_make_a_partition_busy_but_do_not_close_it()
    {
        var capacity = new PartitionCapacity(KeptBytes, isHardLimit: true);
        Assert.Equal(ReservationResult.Reserved, capacity.TryReserve(300_000));
        Assert.Equal(ReservationResult.Busy, capacity.TryReserve(300_000));
        capacity.Release(300_000);
        Assert.Equal(ReservationResult.Reserved, capacity.TryReserve(300_000));
        Assert.False(capacity.IsClosed);
    }

    [Fact]
    public void An_empty_partition_accepts_a_record_of_any_size()
    {
        var capacity = new PartitionCapacity(1024 * 1024, isHardLimit: false);
        Assert.Equal(ReservationResult.Reserved, capacity.TryReserve(1_000_000));
        Assert.Equal(ReservationResult.Full, capacity.TryReserve(1_000_000));
    }

    [Fact]
    public void The_whole_partition_counts_as_backlog_if_the_stored_offset_is_unknown()
    {
        var capacity = new PartitionCapacity(KeptBytes, isHardLimit: true);
        capacity.Update(new OffsetRange(70_000, 120_000), null);
        Assert.InRange(capacity.BacklogBytes, KeptBytes * 0.98, KeptBytes);
        Assert.Equal(ReservationResult.Full, capacity.TryReserve(500));
        capacity.Update(new OffsetRange(70_000, 120_000), 119_000);
        Assert.Equal(ReservationResult.Reserved, capacity.TryReserve(500));
    }

    [Fact]
    public void Other_producers_records_are_estimated_from_own_sizes_and_capped_by_the_retention_size()
    {
        var capacity = new PartitionCapacity(1_000_000_000, isHardLimit: false);
        capacity.Update(new OffsetRange(5_000_000, 5_000_100), 5_000_000);
        Assert.Equal(100 * 1024, capacity.BacklogBytes);
        capacity.Update(new OffsetRange(0, 10_000_000), 9_000_000);
        Assert.Equal(1_000_000 * 100, capacity.BacklogBytes);
        capacity = new PartitionCapacity(1_000_000_000, isHardLimit: false);
        capacity.Append(0, 8_000);
        capacity.Update(new OffsetRange(0, 11), 0);
        Assert.Equal(11 * 8_000, capacity.BacklogBytes);
    }

    /// <summary>Long runs of small events are followed by huge ones, so any average size would be wrong.</summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(4, false)]
    public void No_unread_record_is_dropped_regardless_of_what_is_produced_between_two_probes(
        int senders,
        bool withHugeRecords
    )
    {
        var random = CurrentTest.NewRandom();
        for (var run = 0; run < 40; run++)
        {
            var simulation = new PartitionSimulation(KeptBytes, senders, random, withHugeRecords);
            for (var step = 0; step < 20_000; step++)
                simulation.Step();
            Assert.True(
                simulation.Rejected > 0 && simulation.Stored > 0,
                "The partition was never full or never consumed."
            );
        }
    }

    static int Fill(PartitionCapacity capacity)
    {
        for (var taken = 0; ; taken++)
        {
            if (capacity.TryReserve(1000) == ReservationResult.Full)
                return taken;
            capacity.Release(1000);
            capacity.Append(taken, 1000);
        }
    }
}
