using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.Retries;

/// <summary>
/// Hands failed records over to RabbitMQ: to the queue of their next delay, from which they come back to their
/// consumer, or to the dead letters. A hand-over returns only when a queue holds the record; the caller moves its
/// offset, or acknowledges its message, after that and never before.
/// </summary>
sealed class RetryQueues(RabbitMqPublisher publisher, RetrySchedule schedule, RetryMetrics metrics)
{
    /// <exception cref="RabbitMqUnavailableException">Not handed over, or not known to be.</exception>
    public async Task<RetryStep> FailAsync(FailedRecord record, CancellationToken stop)
    {
        var step = schedule.Next(record.Attempt, record.Cause);
        await publisher.PublishAsync([Message(record, step)], stop);
        Count(record, step);
        return step;
    }

    /// <summary>The same for many records, all under way at once.</summary>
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

    /// <summary>Puts a record among those of its consumer that are tried one at a time.</summary>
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
        // The last cause keeps its words and its fingerprint; that it was the last is the reason.
        var final = record with
        {
            Cause = record.Cause with { Reason = step.DeadLetter, Fingerprint = record.Fingerprint },
        };
        return FailureMessage.Write(final, publisher.Names.DeadLetters, dead: true, publisher.FrameBytes);
    }
}
