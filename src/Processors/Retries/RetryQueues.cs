using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.Retries;

/// <summary>
/// Publishes failed records to the retry queue for their next delay, or to the dead-letter queue. Each method returns
/// only after RabbitMQ has confirmed the publish. The caller must not commit its offset or acknowledge its message
/// before that.
/// </summary>
sealed class RetryQueues(RabbitMqPublisher publisher, RetrySchedule schedule, RetryMetrics metrics)
{
    /// <exception cref="RabbitMqUnavailableException">The publish failed or was not confirmed.</exception>
    public async Task<RetryStep> RetryOrDeadLetterAsync(FailedRecord record, CancellationToken cancellationToken)
    {
        var step = schedule.GetNextStep(record.Attempt, record.Cause);
        await publisher.PublishAsync([CreateMessage(record, step)], cancellationToken);
        RecordMetrics(record, step);
        return step;
    }

    /// <summary>Publishes several failed records, and waits for their confirms together.</summary>
    public async Task RetryOrDeadLetterAsync(
        IReadOnlyCollection<FailedRecord> records,
        CancellationToken cancellationToken
    )
    {
        var steps = records.Select(r => (Record: r, Step: schedule.GetNextStep(r.Attempt, r.Cause))).ToList();
        await publisher.PublishAsync([.. steps.Select(s => CreateMessage(s.Record, s.Step))], cancellationToken);
        foreach (var (record, step) in steps)
            RecordMetrics(record, step);
    }

    void RecordMetrics(FailedRecord record, RetryStep step)
    {
        metrics.RecordForwarded(record.Source.Consumer, step.Delay is null ? "dead_letter" : "retry");
        if (step.Delay is not null)
            metrics.RecordRetry(record.Source.Consumer, record.Attempt);
    }

    /// <summary>Publishes a record to its consumer's isolation queue, where records run one at a time.</summary>
    public async Task IsolateAsync(FailedRecord record, CancellationToken cancellationToken)
    {
        await publisher.PublishAsync(
            [
                FailureMessage.Write(
                    record,
                    publisher.Names.WorkExchange,
                    isDeadLetter: false,
                    publisher.FrameBytes
                ) with
                {
                    RoutingKey = RabbitMqNames.IsolationRoutingKey(record.Source.Consumer),
                },
            ],
            cancellationToken
        );
        metrics.RecordForwarded(record.Source.Consumer, "alone");
    }

    OutgoingMessage CreateMessage(FailedRecord record, RetryStep step)
    {
        if (step.Delay is { } delay)
            return FailureMessage.Write(
                record,
                publisher.Names.RetryQueue(delay),
                isDeadLetter: false,
                publisher.FrameBytes
            );
        // Keep the last error's message and fingerprint, even if the reason changes to retries_exhausted.
        var deadLetter = record with
        {
            Cause = record.Cause with { Reason = step.DeadLetterReason, Fingerprint = record.Fingerprint },
        };
        return FailureMessage.Write(deadLetter, publisher.Names.DeadLetters, isDeadLetter: true, publisher.FrameBytes);
    }
}
