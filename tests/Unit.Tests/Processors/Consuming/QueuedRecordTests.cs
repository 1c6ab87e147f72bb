using Confluent.Kafka;
using Pipeline.Helpers.Samples;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Sinks;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class QueuedRecordTests
{
    [Fact]
    public void Records_of_any_size_are_read_as_they_were_added()
    {
        var random = new Random(1);
        byte[]? Bytes(int lengthMax) =>
            random.Next(6) switch
            {
                0 => null,
                1 => [],
                _ => random.GetItems<byte>([0, 1, 0xFF], random.Next(lengthMax)),
            };
        var records = new List<ConsumeResult<byte[], byte[]>>();
        for (var offset = 0; offset < 2000; offset++)
        {
            Headers headers = [];
            foreach (var name in random.GetItems(["ingest", "", "größe"], random.Next(4)))
                headers.Add(name, Bytes(100));
            var type = offset % 2 == 0 ? TimestampType.CreateTime : TimestampType.LogAppendTime;
            records.Add(Records.Record(offset, Bytes(offset % 50 == 0 ? 100_000 : 5000), headers, offset, type));
            records[^1].Message.Key = Bytes(20)!;
        }

        var writer = new QueuedRecord.Writer();
        var read = new QueuedRecord.Reader(records.ConvertAll(writer.Add));

        Assert.Equal(records.Select(Describe), read.Select(Describe));
        Assert.All(records, (record, i) =>
            Assert.Equal(
                record.Message.Headers.TryGetLastBytes("ingest", out var last) ? Hex(last) : null,
                read.GetInPlace(i).FindHeader("ingest") is { } found ? Hex(found.AsArray()) : null
            )
        );
    }

    static string Describe(ConsumeResult<byte[], byte[]> record) =>
        string.Join(
            ' ',
            [
                $"{record.TopicPartitionOffset} {record.Message.Timestamp.Type} {record.Message.Timestamp.UnixTimestampMs}",
                Hex(record.Message.Key),
                Hex(record.Message.Value),
                .. record.Message.Headers.Select(h => $"{h.Key}={Hex(h.GetValueBytes())}"),
            ]
        );

    static string Hex(byte[]? bytes) => bytes is null ? "null" : Convert.ToHexString(bytes);
}
