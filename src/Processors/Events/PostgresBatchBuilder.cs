using Confluent.Kafka;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Sinks;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>Converts a partition's valid events to rows, and its other records to dead letters.</summary>
sealed class PostgresBatchBuilder(TopicOptions topic, string topicId, ParseGuard parseGuard, TimeProvider clock)
{
    readonly EventRecordReader _reader = new(topic, topicId, clock);
    readonly Utf8Decoder _getString = new Utf8StringPool().Get;

    /// <returns>Rows that refer to the records' memory, so they are valid only as long as the records are.</returns>
    public EventBatch Build(RecordBatch records)
    {
        var batch = new EventBatch(records.From, topic.Tenant) { NextOffset = records.Next };
        batch.Events.Capacity = records.Records.Count;
        for (var i = 0; i < records.Records.Count; i++)
            Add(batch, records.GetInPlace(i));
        return batch;
    }

    /// <summary>Builds a batch that stores a single poison record as a dead letter, without parsing it.</summary>
    public EventBatch BuildForPoisonRecord(RecordBatch records, string message)
    {
        var batch = new EventBatch(records.From, topic.Tenant) { NextOffset = records.Next };
        batch.DeadLetters.Add(
            CreateDeadLetter(
                records.Records.Single(),
                new EventFault(FaultReason.KilledProcessor),
                _reader.GetDefaultOrigin(records.GetInPlace(0)),
                message,
                kind: "fatal"
            )
        );
        return batch;
    }

    /// <summary>Counts the batch's records whose <c>ingest</c> header was ignored.</summary>
    public int CountUntrustedHeaders(EventBatch batch) =>
        topic.TrustHeaders
            ? 0
            : batch.Events.Count(e => HasIngestHeader(e.OtherHeaders))
                + batch.DeadLetters.Count(l => HasIngestHeader(l.Headers));

    static bool HasIngestHeader(IReadOnlyList<KeyValuePair<string, byte[]?>> headers) =>
        headers.Any(h => h.Key == Topics.IngestHeaderName);

    void Add(EventBatch batch, in QueuedRecord record)
    {
        try
        {
            var fault = _reader.Read(record);
            if (fault.Exists)
                batch.DeadLetters.Add(
                    CreateDeadLetter(record.ToConsumeResult(), fault, _reader.Origin, _reader.FaultMessage)
                );
            else
                batch.Events.Add(CreateRow(record));
        }
        catch (Exception e)
        {
            // A bug that one record triggers must not block the other records.
            parseGuard.ReportException(
                record.ToConsumeResult().TopicPartitionOffset,
                e,
                _reader.Origin.RedrivenFrom is not null
            );
            batch.DeadLetters.Add(
                CreateDeadLetter(
                    record.ToConsumeResult(),
                    new EventFault(FaultReason.ProcessorFailed),
                    _reader.GetDefaultOrigin(record) with
                    {
                        RedrivenFrom = _reader.Origin.RedrivenFrom,
                    },
                    e.ToString(),
                    kind: "fatal"
                )
            );
        }
    }

    public static DeadLetter CreateDeadLetter(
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
            Headers = EventRecordReader.GetHeaders(record),
            HeadersTrusted = origin.HeadersTrusted,
            RedrivenFrom = origin.RedrivenFrom,
            // Erasures compare this time, so a redriven event uses its original time of receipt.
            LoggedAtUs = origin.RedrivenFrom is null ? origin.LoggedAtUs : origin.ReceivedAtUs,
        };

    EventRow CreateRow(in QueuedRecord record)
    {
        var origin = _reader.Origin;
        var row = EventRowFactory.Create(
            _reader.Parsed,
            _reader.Bytes,
            new EventContext(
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
                Version = origin.Version,
                IncreaseUs = (record.Original as StoredConsumeResult)?.IncreaseUs,
            },
            _getString
        );
        row.SentAtUs = origin.SentAtUs;
        row.AttemptSentAtMs = origin.AttemptSentAtMs;
        row.IsTimeCorrected = origin.IsTimeCorrected;
        row.RedrivenFrom = origin.RedrivenFrom;
        row.IsMapped = origin.IsMapped;
        row.IsRepaired = record.Original is StoredConsumeResult { IsRepaired: true };
        row.RecordKey = record.Key;
        if (_reader.Bytes != record.Value)
            row.WrappedValue = record.Value.AsArray();
        if (record.HeaderCount > (row.HasHeader ? 1 : 0))
            row.OtherHeaders = GetOtherHeaders(record, row);
        return row;
    }

    static List<KeyValuePair<string, byte[]?>> GetOtherHeaders(in QueuedRecord record, EventRow row)
    {
        var headers = EventRecordReader.GetHeaders(record.ToConsumeResult()).ToList();
        if (row.HasHeader)
            headers.RemoveAt(headers.FindLastIndex(h => h.Key == Topics.IngestHeaderName));
        return headers;
    }
}
