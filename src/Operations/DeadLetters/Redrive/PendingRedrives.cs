using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>
/// Tracks the dead letters whose redriven records wait in Kafka. A record can't be taken back, so discarding such a
/// dead letter wouldn't keep its event out. The stored offset ends the wait, because some records never update their
/// dead letter, such as those that a traffic rule drops.
/// </summary>
sealed class PendingRedrives(NpgsqlDataSource database)
{
    const string IsWaiting = """
        EXISTS (SELECT FROM pipeline.offsets o WHERE o.consumer = 'events-postgres' AND o.closed_at IS NULL
            AND (o.topic_id, o.partition) = (r.to_topic_id, r.to_partition) AND o.next_offset <= r.to_offset)
        """;

    const string Insert = $"""
        WITH processed AS (DELETE FROM control.redrives WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM control.redrives r WHERE NOT {IsWaiting} FOR UPDATE SKIP LOCKED)))
        INSERT INTO control.redrives
        SELECT g.consumer, g.topic_id, g.partition, g."offset", o.topic_id, o.partition, to_offset
        FROM unnest($1, $2, $3, $4, $5, $6) AS g(consumer, topic_id, partition, "offset", to_partition, to_offset)
        JOIN pipeline.offsets o ON (o.consumer, o.topic, o.partition) = ('events-postgres', $7, to_partition)
            AND o.closed_at IS NULL
        """;

    const string Select = $"""
        SELECT consumer, topic_id, partition, "offset" FROM control.redrives r
        WHERE (consumer, topic_id, partition, "offset") IN (SELECT * FROM unnest($1, $2, $3, $4)) AND {IsWaiting}
        """;

    /// <summary>It can't be cancelled, because the records are already in the topic.</summary>
    public Task AddAsync(string topic, IReadOnlyList<(StoredDeadLetter Source, RedriveDelivery Delivery)> sent) =>
        database
            .Command(
                Insert,
                (object[])
                    [
                        .. ToColumns([.. sent.Select(s => s.Source.Position)]),
                        sent.Select(s => s.Delivery.Partition).ToArray(),
                        sent.Select(s => s.Delivery.Offset).ToArray(),
                        topic,
                    ]
            )
            .RunAsync(CancellationToken.None);

    /// <returns>Those of the dead letters whose redriven records are waiting.</returns>
    public async Task<IReadOnlySet<DeadLetterPosition>> FindAsync(
        IReadOnlyCollection<DeadLetterPosition> positions,
        CancellationToken cancellationToken
    ) =>
        (
            await database.Command(Select, ToColumns(positions)).ToListAsync<DeadLetterPosition>(cancellationToken)
        ).ToHashSet();

    /// <summary>The four arrays that <c>unnest</c> turns into positions.</summary>
    public static object[] ToColumns(IReadOnlyCollection<DeadLetterPosition> positions) =>
        [
            positions.Select(p => p.Consumer).ToArray(),
            positions.Select(p => p.TopicId).ToArray(),
            positions.Select(p => p.Partition).ToArray(),
            positions.Select(p => p.Offset).ToArray(),
        ];
}
