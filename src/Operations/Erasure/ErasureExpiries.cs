using Pipeline.Sinks.Offsets;

namespace Pipeline.Operations.Erasure;

/// <summary>
/// Finds out when the copies in Kafka and RabbitMQ expire, which an erasure can't delete. Settings change, so they are
/// read when the erasure runs and the result is stored with its receipt.
/// </summary>
sealed class ErasureExpiries(IConfiguredTopics topics, TimeProvider clock, IQueueRetention? queues = null)
{
    public const string Kafka = "kafka",
        RabbitMq = "rabbitmq",
        AllQueues = "all queues";

    /// <summary>
    /// Selects the expiries of the erasure $1. A managed topic's time is withdrawn while the topic has records from
    /// before the request, and deleting them fails or is overdue.
    /// </summary>
    public const string SelectSql = $"""
        SELECT x.store, x.name, CASE WHEN t.topic IS NULL THEN x.expires_by END AS expires_by,
            CASE WHEN t.topic IS NULL THEN x.note ELSE 'not known: the records are still in the topic, because '
                || coalesce(t.problem, 'the processors are stopped or behind') END AS note
        FROM control.erasure_expiries x JOIN control.erasures e USING (erasure_id)
        LEFT JOIN control.managed_topics t ON (x.store, x.name) = ('{Kafka}', t.topic)
            AND t.oldest_record_at <= e.requested_at AND (t.problem IS NOT NULL OR x.expires_by < now())
        WHERE erasure_id = $1 ORDER BY x.store, x.name
        """;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <param name="until">The erasure covers events received up to this time.</param>
    public async Task<IReadOnlyList<ErasureExpiry>> ReadAsync(DateTime until, CancellationToken cancellationToken) =>
        [.. await OfTopicsAsync(until, cancellationToken), .. OfQueues(until)];

    /// <summary>
    /// Analysis jobs and their results can name users too. Not every installation runs them, so their topics are left
    /// out if the broker reports that they don't exist.
    /// </summary>
    async Task<IEnumerable<ErasureExpiry>> OfTopicsAsync(DateTime until, CancellationToken cancellationToken)
    {
        var names = topics.EventTopics.Union(topics.JobTopics);
        try
        {
            // A managed topic's period starts when a record is stored, which may be only now after an outage.
            var now = clock.GetUtcNow().UtcDateTime;
            return (await topics.ReadSettingsAsync(names, Timeout, cancellationToken))
                .Where(t => !t.IsMissing || topics.EventTopics.Contains(t.Topic))
                .Select(t => OfTopic(t, t.Managed is null || now < until ? until : now));
        }
        catch (TopicUnavailableException e)
        {
            // The erasure doesn't wait for Kafka. If it needs another attempt, that attempt queries Kafka again.
            return names.Select(name => Unknown(name, e.Message));
        }
    }

    /// <summary>
    /// An upper bound. Kafka deletes a whole segment when its newest record is older than retention.ms, and closes a
    /// segment when its first record is older than segment.ms.
    /// </summary>
    public static ErasureExpiry OfTopic(TopicSettings topic, DateTime until)
    {
        if (!topic.DeletesByAge)
            return new(Kafka, topic.Topic, null, "without limit: the topic's cleanup.policy doesn't include delete");
        if (((long?)topic.Managed?.Period.TotalMilliseconds ?? topic.Milliseconds("retention.ms")) is not { } retention)
            return Unknown(topic.Topic, topic.Error ?? "no retention.ms");
        var segment = topic.Milliseconds("segment.ms") ?? 0;
        var delay = topic.Milliseconds("file.delete.delay.ms") ?? 0;
        var totalMs = (double)retention + segment + delay;
        // A time beyond the end of the calendar counts as unlimited.
        if (retention < 0 || totalMs >= (DateTime.MaxValue - until).TotalMilliseconds)
            return new(
                Kafka,
                topic.Topic,
                null,
                $"without limit: retention.ms is {retention} and segment.ms is {segment}, so the records stay until you delete them"
            );
        var byProducers = topic.TimestampType == "CreateTime" ? ", counted from the producers' timestamps" : "";
        var files = $"plus segment.ms {segment} plus file.delete.delay.ms {delay}";
        return new(
            Kafka,
            topic.Topic,
            until.AddMilliseconds(totalMs),
            topic.Managed is null
                ? $"retention.ms {retention} {files}{byProducers}; the broker deletes the records at its next retention check"
                : $"Pipeline:Retention:Records ({retention} ms) {files}; the processors delete the records, but the bytes of an idle partition stay in the broker's newest file until it gets another record"
        );
    }

    static ErasureExpiry Unknown(string topic, string reason) =>
        new(Kafka, topic, null, $"not known: the broker didn't report the topic's retention ({reason})");

    ErasureExpiry[] OfQueues(DateTime until) =>
        queues is null
            ?
            [
                new(
                    RabbitMq,
                    AllQueues,
                    null,
                    "not known: RabbitMQ isn't configured on the processor that ran the erasure"
                ),
            ]
            :
            [
                new(
                    RabbitMq,
                    "retry queues",
                    until + queues.RetryPeriod,
                    $"the delays of all attempts add up to {queues.RetryPeriod}; a message stays longer if no processor consumes its work queue"
                ),
                new(
                    RabbitMq,
                    "queues of long jobs and isolated records",
                    null,
                    "do not expire: each message is removed when it is processed, and results about erased events aren't stored"
                ),
                new(
                    RabbitMq,
                    queues.DeadLetterQueue,
                    null,
                    "does not expire: the failures role moves each dead letter to PostgreSQL when it arrives, and drops those that the erasure covers"
                ),
            ];
}
