using System.Diagnostics.Metrics;

namespace Pipeline.Processors.Retries;

/// <summary>Records metrics about retries, dead letters and publishing to RabbitMQ.</summary>
sealed class RetryMetrics
{
    readonly Counter<long> _published,
        _forwarded,
        _returned,
        _publishTimeouts,
        _droppedConnections,
        _received,
        _workerRestarts,
        _retries;
    volatile IReadOnlyDictionary<string, long> _queueLengths = new Dictionary<string, long>();
    long _outboxBacklog,
        _publishedTotal;

    public RetryMetrics(IMeterFactory meters)
    {
        var meter = meters.Create(ProcessorMetrics.MeterName);
        _published = meter.CreateCounter<long>(
            "pipeline_publish_messages",
            description: "Messages that RabbitMQ confirmed."
        );
        _forwarded = meter.CreateCounter<long>(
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
        _publishTimeouts = meter.CreateCounter<long>(
            "pipeline_publish_deadlines_passed",
            description: "Publishes that were not confirmed in time."
        );
        _workerRestarts = meter.CreateCounter<long>(
            "pipeline_failures_work_restarts",
            description: "Restarts of a queue's receiver or of the outbox after a failure, by name."
        );
        _droppedConnections = meter.CreateCounter<long>(
            "pipeline_publish_connections_given_up",
            description: "Publisher connections that were reopened after a failure or a timeout."
        );
        _received = meter.CreateCounter<long>(
            "pipeline_receive_dead_letters",
            description: "Messages consumed from the dead-letter queue, by outcome: stored or known (already stored)."
        );
        meter.CreateObservableGauge(
            "pipeline_failures_queue_messages",
            () => _queueLengths.Select(q => new Measurement<long>(q.Value, Label("queue", q.Key))),
            description: "Messages in each RabbitMQ retry, work and dead-letter queue at the last poll."
        );
        meter.CreateObservableGauge(
            "pipeline_outbox_backlog",
            () => OutboxBacklog,
            description: "Dead letters waiting in the outbox at this process's last poll, counted up to 100,000."
        );
    }

    /// <summary>Publishes a consumer's counters as 0, so that <c>increase()</c> sees their first increment.</summary>
    public void InitializeCounters(string consumer, int maxAttempts)
    {
        foreach (var outcome in (string[])["retry", "alone", "dead_letter"])
            _forwarded.Add(0, Label("road", consumer), Label("outcome", outcome));
        for (var attempt = 1; attempt < maxAttempts; attempt++)
            _retries.Add(0, Label("consumer", consumer), Label("attempt", $"{attempt}"));
    }

    public long PublishedTotal => Interlocked.Read(ref _publishedTotal);

    public long OutboxBacklog => Interlocked.Read(ref _outboxBacklog);

    public void RecordPublished(int messages)
    {
        _published.Add(messages);
        Interlocked.Add(ref _publishedTotal, messages);
    }

    public void RecordForwarded(string consumer, string outcome) =>
        _forwarded.Add(1, Label("road", consumer), Label("outcome", outcome));

    public void RecordRetry(string consumer, int attempt) =>
        _retries.Add(
            1,
            Label("consumer", consumer),
            Label("attempt", attempt.ToString(System.Globalization.CultureInfo.InvariantCulture))
        );

    public void RecordReturned() => _returned.Add(1);

    public void RecordPublishTimeout() => _publishTimeouts.Add(1);

    public void SetQueueLengths(IReadOnlyDictionary<string, long> messages) => _queueLengths = messages;

    /// <summary>The number of messages in each RabbitMQ queue at the last poll.</summary>
    public IReadOnlyDictionary<string, long> QueueLengths => _queueLengths;

    public void RecordWorkerRestart(string worker) => _workerRestarts.Add(1, Label("work", worker));

    public void RecordDroppedConnection() => _droppedConnections.Add(1);

    public void RecordReceivedDeadLetter(bool stored) =>
        _received.Add(1, Label("outcome", stored ? "stored" : "known"));

    public void SetOutboxBacklog(long deadLetters) => Interlocked.Exchange(ref _outboxBacklog, deadLetters);

    static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
