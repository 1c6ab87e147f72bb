using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Unit.Tests.Sinks.Postgres.Days;

public sealed class SlotUnionTests
{
    static readonly DateTime Bucket = new(2024, 5, 6, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void Memory_use_does_not_grow_with_the_number_of_rows_in_one_bucket()
    {
        var slots = new SlotUnion();
        var (bits, row) = (new SlotBits(), new byte[SlotBits.Bytes]);
        bits.Set(0, SlotBits.Count - 1);
        bits.Write(row);
        slots.Add(Bucket, row);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 20_000; i++)
            slots.Add(Bucket, row);
        // 5.4 million longs would be 43 MB.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, long.MinValue, 4_000_000);
        Assert.Equal(
            Enumerable.Range(0, SlotBits.Count).Select(i => SlotUnion.SlotOf(Bucket) - SlotBits.SlotsBefore + i),
            slots.Slots
        );
    }
}
