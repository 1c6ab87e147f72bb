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
    public async Task<RetryStep> FailAsync(FailedRecord record, CancellationToken stop)
    {
        var step = schedule.Next(record.Attempt, record.Cause);
        await publisher.PublishAsync([Message(record, step)], stop);
        Count(record, step);
        return step;
    }

    /// <summary>Publishes several failed records, and waits for their confirms together.</summary>
    public async Task FailAsync(IReadOnlyCollection<FailedRecord> records, CancellationToken stop)
    {
        var steps = records.Select(r => (Record: r, Step: schedule.Next(r.Attempt, r.Cause))).ToList();
        await publisher.PublishAsync([.. steps.Select(s => Message(s.Record, s.Step))], stop);
        foreach (var (record, step) in steps)
            Count(record, step);
    }

    void Count(FailedRecord record, RetryStep step)
    {
        metrics.HandedOver(record.Log.Consumer, step.Delay is null ? "dead_letter" : "retry");
        if (step.Delay is not null)
            metrics.Retried(record.Log.Consumer, record.Attempt);
    }

    /// <summary>
    /// Publishes a record to its consumer's isolation queue, which is processed one record at a time.
    /// </summary>
    public async Task IsolateAsync(FailedRecord record, CancellationToken stop)
    {
        await publisher.PublishAsync(
            [
                FailureMessage.Write(record, publisher.Names.Work, dead: false, publisher.FrameBytes) with
                {
                    RoutingKey = RabbitMqNames.AloneKey(record.Log.Consumer),
                },
            ],
            stop
        );
        metrics.HandedOver(record.Log.Consumer, "alone");
    }

    OutgoingMessage Message(FailedRecord record, RetryStep step)
    {
        if (step.Delay is { } delay)
            return FailureMessage.Write(record, publisher.Names.Retry(delay), dead: false, publisher.FrameBytes);
        // Keep the last error's message and fingerprint. Only the reason changes, if the retries are exhausted.
        var final = record with
        {
            Cause = record.Cause with { Reason = step.DeadLetter, Fingerprint = record.Fingerprint },
        };
        return FailureMessage.Write(final, publisher.Names.DeadLetters, dead: true, publisher.FrameBytes);
    }
}
