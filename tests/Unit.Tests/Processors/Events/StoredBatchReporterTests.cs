using Pipeline.Helpers.Samples;
using Pipeline.Processors;
using Pipeline.Processors.Events;

namespace Pipeline.Unit.Tests.Processors.Events;

public sealed class StoredBatchReporterTests
{
    [Theory]
    [InlineData(5000, 1, true)]
    [InlineData(2000, 1, false)]
    [InlineData(2000, 2400, true)]
    public void A_batch_is_full_by_its_count_or_by_its_size(int events, int contentBytes, bool isFull)
    {
        var rows = Enumerable.Range(0, events).Select(i => Rows.Row(i, content: new string('1', contentBytes)));
        Assert.Equal(isFull, StoredBatchReporter.IsFull(Rows.Batch(0, events, rows), new ProcessorsOptions()));
    }
}
