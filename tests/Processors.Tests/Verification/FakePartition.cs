using Confluent.Kafka;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Tests.Verification;

/// <summary>
/// A fake partition, written as text. A letter is a record, a dot is an offset without one, and a dash is an expired
/// offset.
/// </summary>
sealed class FakePartition(string letters) : IRecordScanner, ITopicMetadata
{
    public string Text { get; set; } = letters;

    public static ChecksumRange RangeOf(string text) =>
        new(0, text.Length, [.. Parse(text).Select(r => r.Offset)], [.. Parse(text).Select(r => r.Checksum)]);

    public Task<string> ReadIdAsync(string topic) => Task.FromResult("T");

    public Task<PartitionExtent> ReadExtentAsync(TopicPartition partition) =>
        Task.FromResult(new PartitionExtent(Text.LastIndexOf('-') + 1, Text.Length));

    public Task<int> CountPartitionsAsync(string topic) => Task.FromResult(1);

    public Task<long> ReadStableEndAsync() => Task.FromResult<long>(Text.Length);

    public Task<List<ScannedRecord>> ReadAsync(long from, long next, CancellationToken cancellationToken) =>
        Task.FromResult(Parse(Text).Where(r => r.Offset >= from && r.Offset < next).ToList());

    public void Dispose() { }

    static IEnumerable<ScannedRecord> Parse(string text) =>
        text.Index().Where(l => char.IsLetter(l.Item)).Select(l => new ScannedRecord(l.Index, l.Item, default, null));
}
