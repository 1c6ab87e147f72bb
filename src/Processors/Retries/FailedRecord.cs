using System.Diagnostics;
using Confluent.Kafka;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Retries;

/// <summary>The reason why a record could not be processed.</summary>
/// <param name="Stage"><c>receiving</c>, <c>processing</c> or <c>sending</c>.</param>
/// <param name="Kind">
/// A <c>transient</c> failure is retried after a delay. An <c>invalid</c> or <c>fatal</c> failure immediately creates a
/// dead letter.
/// </param>
/// <param name="Fingerprint">Groups records that failed for the same cause. Defaults to the reason's code.</param>
sealed record FailureCause(string Stage, string Kind, FaultReason Reason, string Message, string? Fingerprint = null)
{
    public const string Transient = "transient",
        Invalid = "invalid",
        Fatal = "fatal";
}

/// <summary>
/// A Kafka record that failed processing, with everything needed to retry it in any process or store it as a dead
/// letter. It is identified by its consumer, topic id, partition and offset.
/// </summary>
sealed record FailedRecord
{
    public required ConsumerPartition Source { get; init; }
    public required long Offset { get; init; }
    public required string Tenant { get; init; }
    public byte[]? Key { get; init; }
    public byte[]? Value { get; init; }
    public IReadOnlyList<KeyValuePair<string, byte[]?>> Headers { get; init; } = [];

    /// <summary>The broker's append time or, if the record has none, the time of its first failure.</summary>
    public required DateTimeOffset AppendedAt { get; init; }

    public required FailureCause Cause { get; init; }
    public required DateTimeOffset FirstFailedAt { get; init; }
    public required DateTimeOffset LastFailedAt { get; init; }

    /// <summary>The number of attempts so far. It is 0 for a job that is queued for its first attempt.</summary>
    public int Attempt { get; init; } = 1;

    public string? Algorithm { get; init; }
    public string? AlgorithmVersion { get; init; }

    /// <summary>
    /// The <c>traceparent</c> for the record's next attempt, result or dead letter. It refers to the span of the last
    /// attempt, or else to the producer's span.
    /// </summary>
    public byte[]? TraceParent
    {
        get => field ?? Headers.FindTraceParent();
        init;
    }

    /// <summary>Returns a copy with the current span as its trace parent, if both are in the same trace.</summary>
    public FailedRecord WithCurrentSpan() =>
        Activity.Current is null ? this : this with { TraceParent = Traces.Next(TraceParent) };

    /// <inheritdoc cref="MessageTraces.ProcessOne"/>
    public Activity? StartProcessSpan() =>
        Activity.Current is null ? null : MessageTraces.ProcessOne(Source.ToTraceSource(recordCount: 1), TraceParent);

    /// <summary>Creates a failed record from a Kafka record after its first attempt.</summary>
    public static FailedRecord FromKafka(
        ConsumeResult<byte[], byte[]> record,
        ConsumerPartition source,
        string tenant,
        FailureCause cause,
        DateTimeOffset now
    ) =>
        new()
        {
            Source = source,
            Offset = record.Offset.Value,
            Tenant = tenant,
            Key = record.Message.Key,
            Value = record.Message.Value,
            Headers = record.Message.Headers is { Count: > 0 } headers
                ? [.. headers.Select(h => new KeyValuePair<string, byte[]?>(h.Key, h.GetValueBytes()))]
                : [],
            AppendedAt =
                record.Message.Timestamp.Type == TimestampType.LogAppendTime
                    ? record.Message.Timestamp.UtcDateTime
                    : now,
            Cause = cause,
            FirstFailedAt = now,
            LastFailedAt = now,
        };

    public string Identity => $"{Source.Consumer}/{Source.TopicId}/{Source.Partition}/{Offset}";

    public string Fingerprint => Cause.Fingerprint ?? new EventFault(Cause.Reason).Code;

    /// <summary>Returns a copy that counts one more failed attempt.</summary>
    public FailedRecord WithFailedAttempt(FailureCause cause, DateTimeOffset now) =>
        this with
        {
            Cause = cause,
            Attempt = Attempt + 1,
            LastFailedAt = now,
        };

    public static FailedRecord FromDeadLetter(ConsumerPartition source, DeadLetter deadLetter) =>
        new()
        {
            Source = source,
            Offset = deadLetter.Offset,
            Tenant = deadLetter.Tenant,
            Key = deadLetter.Key,
            Value = deadLetter.Value,
            Headers = deadLetter.Headers,
            AppendedAt = UnixTime.FromUs(deadLetter.LoggedAtUs),
            Cause = new FailureCause(
                deadLetter.Stage,
                deadLetter.Kind,
                deadLetter.Fault.Reason,
                deadLetter.Message ?? "",
                deadLetter.Fingerprint
            ),
            FirstFailedAt = deadLetter.FailedFirst!.Value,
            LastFailedAt = deadLetter.FailedLast!.Value,
            Attempt = deadLetter.Attempts,
            Algorithm = deadLetter.Algorithm,
            AlgorithmVersion = deadLetter.AlgorithmVersion,
        };

    public DeadLetter ToDeadLetter() =>
        new()
        {
            Offset = Offset,
            Tenant = Tenant,
            Fault = new EventFault(Cause.Reason),
            Stage = Cause.Stage,
            Kind = Cause.Kind,
            Message = Cause.Message,
            Fingerprint = Fingerprint,
            Key = Key,
            Value = Value,
            Headers = Headers,
            LoggedAtUs = AppendedAt.ToUnixUs(),
            FailedFirst = FirstFailedAt,
            FailedLast = LastFailedAt,
            Attempts = Attempt,
            Algorithm = Algorithm,
            AlgorithmVersion = AlgorithmVersion,
        };
}
