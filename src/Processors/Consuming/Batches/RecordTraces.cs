using Confluent.Kafka;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Processors.Consuming.Batches;

/// <summary>Reads the <c>traceparent</c> headers of records. Most records have none.</summary>
static class RecordTraces
{
    public static IEnumerable<byte[]> GetTraceParents(this IEnumerable<KeyValuePair<string, byte[]?>> headers) =>
        headers.Where(h => h.Key == Topics.TraceHeaderName).Select(h => h.Value).OfType<byte[]>();

    /// <summary>Returns a record's trace header, or null. It runs per result, so it doesn't allocate.</summary>
    public static byte[]? FindTraceParent(this IReadOnlyList<KeyValuePair<string, byte[]?>> headers)
    {
        for (var i = 0; i < headers.Count; i++)
            if (headers[i].Key == Topics.TraceHeaderName)
                return headers[i].Value;
        return null;
    }

    public static IEnumerable<byte[]> GetTraceParents(this IEnumerable<ConsumeResult<byte[], byte[]>> records) =>
        records
            .SelectMany(r => r.Message.Headers ?? [])
            .Where(h => h.Key == Topics.TraceHeaderName)
            .Select(h => h.GetValueBytes())
            .OfType<byte[]>();

    /// <param name="recordCount">The number of records that are processed together.</param>
    public static MessageSource ToTraceSource(this ConsumerPartition partition, int recordCount) =>
        new(partition.Topic, partition.Consumer, partition.Partition, recordCount);
}
