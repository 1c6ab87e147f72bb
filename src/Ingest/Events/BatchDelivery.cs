using Confluent.Kafka;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Ingest.Events;

/// <summary>The Kafka headers for the records of one batch.</summary>
/// <param name="Attempt">The encoded <see cref="AttemptHeader"/>. Null for most batches.</param>
/// <param name="Trace">The <c>traceparent</c> value, or null if the request is not traced.</param>
sealed record BatchHeaders(IngestHeader.Template Ingest, byte[]? Attempt, byte[]? Trace);

/// <summary>
/// Collects the Kafka delivery reports of one batch. The request body must not be disposed before
/// <see cref="CompleteProducing"/> is called.
/// </summary>
sealed class BatchDelivery(
    EventBatch batch,
    BatchHeaders headers,
    BatchReservations? reservations,
    TopicOffsets acceptedOffsets
)
{
    readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Headers?[] _headers = new Headers?[5];
    readonly byte[]?[] _headerBytes = new byte[]?[5];

    /// <summary>
    /// The number of outstanding delivery reports. It starts at 1, so that the batch can't complete before its last
    /// event has been passed to the producer.
    /// </summary>
    int _pending = 1;

    public EventBatch Batch => batch;

    public Task Completion => _completion.Task;

    public string? LastError { get; private set; }

    /// <summary>
    /// Returns the Kafka headers for the event at this position. Positions with the same number of digits reuse one
    /// buffer, which is safe because <c>Produce</c> copies it.
    /// </summary>
    public Headers GetHeaders(int position)
    {
        var digits =
            position < 10 ? 1
            : position < 100 ? 2
            : position < 1000 ? 3
            : 4;
        var bytes = _headerBytes[digits] ??= new byte[headers.Ingest.Length(position)];
        headers.Ingest.Write(position, bytes);
        return _headers[digits] ??= CreateHeaders(bytes);
    }

    Headers CreateHeaders(byte[] ingest)
    {
        var result = new Headers { { Topics.IngestHeaderName, ingest } };
        if (headers.Attempt is not null)
            result.Add(Topics.AttemptHeaderName, headers.Attempt);
        if (headers.Trace is not null)
            result.Add(Topics.TraceHeaderName, headers.Trace);
        return result;
    }

    public void ExpectReport() => Interlocked.Increment(ref _pending);

    /// <summary>Sets an event's verdict from its delivery report.</summary>
    /// <param name="partition">The record's partition, or -1 if none was assigned.</param>
    /// <param name="offset">The record's offset. Negative if its delivery is not confirmed.</param>
    public void HandleReport(int index, Error error, int partition = -1, long offset = -1)
    {
        reservations?.Complete(index, partition, offset);
        batch[index].Verdict = error.IsError ? Verdict.Retry : Verdict.Accepted;
        if (error.IsError)
            (LastError, batch[index].ExceededTopicLimit) = (error.Reason, ProducerBatchSize.IsSizeError(error));
        else if (offset >= 0)
            acceptedOffsets.Add(partition, offset);
        CountDown();
    }

    /// <summary>Signals that no more events will be produced for this batch.</summary>
    public void CompleteProducing() => CountDown();

    void CountDown()
    {
        if (Interlocked.Decrement(ref _pending) == 0)
            _completion.SetResult();
    }
}
