namespace Pipeline.Sinks.Offsets;

/// <summary>The current generation and head of a partition, and some of its checksums, from one snapshot.</summary>
sealed record RecordedRanges(int Generation, long Head, IReadOnlyList<ChecksumRange> Ranges);

/// <summary>The Kafka metadata of a stored event or dead letter. It identifies a record that has no checksum.</summary>
sealed record StoredOrigin(
    string TopicId,
    long Offset,
    bool IsEvent,
    DateTime LoggedAt,
    DateTime ReceivedAt,
    byte[]? Header
);

/// <summary>The point at which a partition stops matching its recorded history.</summary>
/// <param name="Offset">The offset after the last record that is known to have survived.</param>
/// <param name="LostAfter">The timestamp of that record, if there is one.</param>
/// <param name="RereadFrom">
/// The timestamp of the oldest subsequent record that can't be compared with the history. Such records are read again,
/// and only the ledger can detect whether they are duplicates.
/// </param>
sealed record Divergence(long Offset, DateTime? LostAfter, DateTime? RereadFrom);

/// <summary>Stores the histories of partitions, in PostgreSQL or in the simulator.</summary>
interface IHistoryStore
{
    /// <summary>Reads a partition's history, and creates it if it is missing.</summary>
    Task<PartitionHistory> OpenAsync(string topic, string topicId, int partition, CancellationToken cancellationToken);

    /// <returns>The ranges that overlap these offsets, in order. Null if the history no longer exists.</returns>
    Task<RecordedRanges?> ReadAsync(
        PartitionHistory history,
        long from,
        long next,
        CancellationToken cancellationToken
    );

    /// <returns>
    /// The last range with a record before the offset. If there is no such record, the first range that starts before
    /// the offset, or null.
    /// </returns>
    Task<ChecksumRange?> FindLastAsync(PartitionHistory history, long before, CancellationToken cancellationToken);

    /// <summary>Appends a possibly empty range at or after the head, and advances the head to its end.</summary>
    /// <returns>False if the generation or the head has changed.</returns>
    Task<bool> TryAppendAsync(PartitionHistory history, ChecksumRange range, CancellationToken cancellationToken);

    /// <returns>The metadata of the events and dead letters at these offsets, from all generations.</returns>
    Task<List<StoredOrigin>> ReadOriginsAsync(
        PartitionHistory history,
        long from,
        long next,
        CancellationToken cancellationToken
    );

    /// <summary>Atomically starts a generation, removes the lost records' checksums and records an incident.</summary>
    /// <returns>False if the generation has changed.</returns>
    Task<bool> TryRecordLossAsync(
        PartitionHistory history,
        Divergence divergence,
        bool isEventTopic,
        CancellationToken cancellationToken
    );
}
