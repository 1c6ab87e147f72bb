using System.Diagnostics.Metrics;

namespace Pipeline.Processors.Retries;

/// <summary>Records metrics about retries, dead letters and publishing to RabbitMQ.</summary>
sealed class RetryMetrics
{
    readonly Counter<long> _published,
        _handedOver,
        _returned,
        _deadlines,
        _rebuilds,
        _received,
        _workRestarts,
        _retries;
    volatile IReadOnlyDictionary<string, long> _queueMessages = new Dictionary<string, long>();
    long _outboxBacklog;

    public RetryMetrics(IMeterFactory meters)
    {
        var meter = meters.Create(ProcessorMetrics.MeterName);
        _published = meter.CreateCounter<long>(
            "pipeline_publish_messages",
            description: "Messages that RabbitMQ confirmed."
        );
        _handedOver = meter.CreateCounter<long>(
            "pipeline_publish_hand_overs",
            description: "Failed records handed to RabbitMQ, by consumer and outcome: retry, alone (retried in isolation after a crash) or dead_letter."
        );
        _retries = meter.CreateCounter<long>(
            "pipeline_process_retries",
            description: "Retries of failed records, by consumer and number of the failed attempt, starting at 1."
        );
        _returned = meter.CreateCounter<long>(
            "pipeline_publish_returns",
            description: "Messages that RabbitMQ returned as unroutable."
        );
        _deadlines = meter.CreateCounter<long>(
            "pipeline_publish_deadlines_passed",
            description: "Publishes that were not confirmed in time."
        );
        _workRestarts = meter.CreateCounter<long>(
            "pipeline_failures_work_restarts",
            description: "Restarts of a queue's receiver or of the outbox after a failure, by name."
        );
        _rebuilds = meter.CreateCounter<long>(
            "pipeline_publish_connections_given_up",
            description: "Publisher connections that were reopened after a failure or a timeout."
        );
        _received = meter.CreateCounter<long>(
            "pipeline_receive_dead_letters",
            description: "Messages consumed from the dead-letter queue, by outcome: stored or known (already stored)."
        );
        meter.CreateObservableGauge(
            "pipeline_failures_queue_messages",
            () => _queueMessages.Select(q => new Measurement<long>(q.Value, Label("queue", q.Key))),
            description: "Messages in each RabbitMQ retry, work and dead-letter queue at the last poll."
        );
        meter.CreateObservableGauge(
            "pipeline_outbox_backlog",
            () => Interlocked.Read(ref _outboxBacklog),
            description: "Dead letters waiting in the outbox at this process's last poll, counted up to 100,000."
        );
    }

    /// <summary>Publishes a consumer's counters as 0, so that <c>increase()</c> sees their first increment.</summary>
    public void Begin(string consumer, int attemptsMax)
    {
        foreach (var outcome in (string[])["retry", "alone", "dead_letter"])
            _handedOver.Add(0, Label("road", consumer), Label("outcome", outcome));
        for (var attempt = 1; attempt < attemptsMax; attempt++)
            _retries.Add(0, Label("consumer", consumer), Label("attempt", $"{attempt}"));
    }

    public void Published(int messages) => _published.Add(messages);

    public void HandedOver(string consumer, string outcome) =>
        _handedOver.Add(1, Label("road", consumer), Label("outcome", outcome));

    public void Retried(string consumer, int attempt) =>
        _retries.Add(
            1,
            Label("consumer", consumer),
            Label("attempt", attempt.ToString(System.Globalization.CultureInfo.InvariantCulture))
        );

    public void Returned() => _returned.Add(1);

    public void PublishDeadlinePassed() => _deadlines.Add(1);

    public void QueueMessages(IReadOnlyDictionary<string, long> messages) => _queueMessages = messages;

    /// <summary>The number of messages in each RabbitMQ queue at the last poll.</summary>
    public IReadOnlyDictionary<string, long> LastQueueMessages => _queueMessages;

    public void WorkRestarted(string work) => _workRestarts.Add(1, Label("work", work));

    public void PublisherRebuilt() => _rebuilds.Add(1);

    public void DeadLetterReceived(bool stored) => _received.Add(1, Label("outcome", stored ? "stored" : "known"));

    public void OutboxBacklog(long deadLetters) => Interlocked.Exchange(ref _outboxBacklog, deadLetters);

    static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
