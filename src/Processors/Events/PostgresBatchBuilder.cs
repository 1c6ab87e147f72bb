using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Processors.Consuming;
using Pipeline.Sinks;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>
/// Converts a partition's records to a batch for PostgreSQL. Valid events become rows, and other records become dead
/// letters.
/// </summary>
sealed class PostgresBatchBuilder(TopicOptions topic, string topicId, RecordReading reading, TimeProvider clock)
{
    readonly EventRecord _record = new(topic, topicId, clock);
    readonly TextOf _textOf = new Utf8Strings().Get;

    /// <returns>Rows that refer to the records' memory, so they are valid only as long as the records are.</returns>
    public EventBatch Build(RecordBatch records)
    {
        var batch = new EventBatch(records.From, topic.Tenant) { Next = records.Next };
        batch.Events.Capacity = records.Records.Count;
        for (var i = 0; i < records.Records.Count; i++)
            Add(batch, records.InPlace(i));
        return batch;
    }

    /// <summary>Builds a batch that stores a single poison record as a dead letter, without parsing it.</summary>
    public EventBatch Unread(RecordBatch records, string message)
    {
        var batch = new EventBatch(records.From, topic.Tenant) { Next = records.Next };
        batch.DeadLetters.Add(
            DeadLetter(
                records.Records.Single(),
                new EventFault(FaultReason.KilledProcessor),
                _record.OriginUnread(records.InPlace(0)),
                message,
                kind: "fatal"
            )
        );
        return batch;
    }

    /// <summary>Counts the batch's records whose <c>ingest</c> header was ignored.</summary>
    public int UntrustedHeaders(EventBatch batch) =>
        topic.TrustHeaders
            ? 0
            : batch.Events.Count(e => Untrusted(e.OtherHeaders)) + batch.DeadLetters.Count(l => Untrusted(l.Headers));

    static bool Untrusted(IReadOnlyList<KeyValuePair<string, byte[]?>> headers) =>
        headers.Any(h => h.Key == Topics.IngestHeaderName);

    void Add(EventBatch batch, in QueuedRecord record)
    {
        try
        {
            var fault = _record.Read(record);
            if (fault.Exists)
                batch.DeadLetters.Add(DeadLetter(record.Read(), fault, _record.Origin, _record.FaultMessage));
            else
                batch.Events.Add(Row(record));
        }
        catch (Exception e)
        {
            // A bug that one record triggers must not block the other records.
            reading.Threw(record.Read().TopicPartitionOffset, e, _record.Origin.Redriven is not null);
            batch.DeadLetters.Add(
                DeadLetter(
                    record.Read(),
                    new EventFault(FaultReason.ProcessorFailed),
                    _record.OriginUnread(record) with
                    {
                        Redriven = _record.Origin.Redriven,
                    },
                    e.ToString(),
                    kind: "fatal"
                )
            );
        }
    }

    public static DeadLetter DeadLetter(
        ConsumeResult<byte[], byte[]> record,
        EventFault fault,
        in EventOrigin origin,
        string? message = null,
        string stage = "processing",
        string kind = "invalid"
    ) =>
        new()
        {
            Offset = record.Offset.Value,
            Tenant = origin.Tenant,
            Fault = fault,
            Message = message,
            Stage = stage,
            Kind = kind,
            Key = record.Message.Key,
            Value = record.Message.Value,
            Headers = EventRecord.HeadersOf(record),
            HeadersTrusted = origin.HeadersTrusted,
            Redriven = origin.Redriven,
            // Erasures compare this time, so a redriven event uses its original time of receipt.
            LoggedAtUs = origin.Redriven is null ? origin.LoggedAtUs : origin.ReceivedAtUs,
        };

    EventRow Row(in QueuedRecord record)
    {
        var origin = _record.Origin;
        var row = EventReading.Row(
            _record.Parsed,
            _record.Bytes,
            new EventOccasion(
                record.Offset,
                origin.EventId,
                origin.OccurredAtUs,
                origin.ReceivedAtUs,
                origin.LoggedAtUs,
                origin.Tenant,
                origin.Tool,
                origin.Header
            )
            {
                GrownUs = (record.Original as StoredResult)?.GrownUs,
            },
            _textOf
        );
        row.SentAtUs = origin.SentAtUs;
        row.AttemptSentAtMs = origin.AttemptSentAtMs;
        row.Corrected = origin.Corrected;
        row.Redriven = origin.Redriven;
        row.RecordKey = record.Key;
        if (_record.Bytes != record.Value)
            row.WrappedValue = record.Value.AsArray();
        if (record.HeaderCount > (row.HasHeader ? 1 : 0))
            row.OtherHeaders = OtherHeaders(record, row);
        return row;
    }

    static List<KeyValuePair<string, byte[]?>> OtherHeaders(in QueuedRecord record, EventRow row)
    {
        var headers = EventRecord.HeadersOf(record.Read()).ToList();
        if (row.HasHeader)
            headers.RemoveAt(headers.FindLastIndex(h => h.Key == Topics.IngestHeaderName));
        return headers;
    }
}
