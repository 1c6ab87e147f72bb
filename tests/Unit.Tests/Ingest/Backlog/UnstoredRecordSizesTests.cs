using Pipeline.Ingest.Backlog;

namespace Pipeline.Unit.Tests.Ingest.Backlog;

public sealed class UnstoredRecordSizesTests
{
    [Fact]
    public void A_small_backlog_is_counted_exactly()
    {
        var records = new UnstoredRecordSizes();
        foreach (var (offset, bytes) in ((long, int)[])[(10, 1), (11, 20), (14, 300)])
            records.Add(offset, bytes);
        records.RemoveBefore(11);
        Assert.Equal((2, 320), (records.Records, records.Bytes));
        records.RemoveBefore(14);
        Assert.Equal((1, 300), (records.Records, records.Bytes));
        records.RemoveBefore(15);
        Assert.Equal((0, 0), (records.Records, records.Bytes));
    }

    [Fact]
    public void A_large_backlog_is_never_underestimated_and_only_slightly_overestimated()
    {
        var random = CurrentTest.NewRandom();
        var (records, all, next) = (new UnstoredRecordSizes(), new List<(long Offset, int Bytes)>(), 0L);
        for (var round = 0; round < 60; round++)
        {
            var from = all.Count;
            // Other processes append records in between.
            for (var i = random.Next(1, 4_000); i > 0; i--)
                all.Add(
                    (
                        (all.Count == 0 ? 0 : all[^1].Offset) + random.Next(1, 4),
                        random.Next(100) == 0 ? 100_000 : random.Next(200, 900)
                    )
                );
            // The delivery reports of two producers may arrive out of order.
            var reports = all[from..].Chunk(2).SelectMany(pair => random.Next(50) == 0 ? pair.Reverse() : pair);
            foreach (var (offset, bytes) in reports.Where(r => r.Offset >= next))
                records.Add(offset, bytes);
            next = Math.Max(next, random.Next(3) == 0 ? all[^1].Offset - random.Next(5_000) : next);
            records.RemoveBefore(next);
            var unread = all.Where(r => r.Offset >= next).Sum(r => (long)r.Bytes);
            Assert.True(records.Bytes >= unread, $"round {round}: {records.Bytes} of {unread}");
            // A range holds at most 1/256 of the unread records, and only one range can be partly stored.
            Assert.InRange(records.Records, 0, all.Count(r => r.Offset >= next) + (all.Count / 256) + 2);
        }
        records.RemoveBefore(all.Max(r => r.Offset) + 1);
        Assert.Equal((0, 0), (records.Records, records.Bytes));
    }
}
