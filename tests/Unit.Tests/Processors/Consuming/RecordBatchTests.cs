using Pipeline.Processors.Consuming.Batches;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class RecordBatchTests
{
    [Fact]
    public void Splitting_off_single_records_puts_every_offset_in_exactly_one_part()
    {
        var records = new[] { 12L, 13, 17, 18 }.Select(offset => Record(offset)).ToList();
        var rest = new RecordBatch(records, 10, 25);
        var next = rest.From;
        for (var i = 0; i < records.Count; i++)
        {
            (var first, rest) = rest.Split(1);
            Assert.Same(records[i], Assert.Single(first.Records));
            Assert.Equal(next, first.From);
            Assert.Equal(records.Skip(i + 1), rest.Records);
            Assert.Equal(first.Next, rest.From);
            Assert.Equal(i == records.Count - 1 ? 25 : records[i].Offset.Value + 1, first.Next);
            next = first.Next;
        }
        Assert.Equal((25L, 25L, 0), (rest.From, rest.Next, rest.Records.Count));
    }

    [Fact]
    public void Splitting_off_single_records_copies_the_batch_only_once()
    {
        const int n = 5000;
        var rest = new RecordBatch([.. Enumerable.Range(0, n).Select(offset => Record(offset))], 0, n);
        var before = GC.GetAllocatedBytesForCurrentThread();
        while (rest.Records.Count > 0)
            (_, rest) = rest.Split(1);
        // A copy for each record would allocate n²/2 references, or 100 MB.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 5_000_000);
    }
}
