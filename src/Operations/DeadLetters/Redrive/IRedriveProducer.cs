using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>Writes redriven events to the events topic. The host implements it.</summary>
interface IRedriveProducer
{
    string Topic { get; }

    /// <summary>
    /// Produces records in order. It stops before the first record that the backlog has no room for, because Kafka
    /// would delete events that are not stored yet to make room.
    /// </summary>
    /// <returns>A result for each record before that point, or null if the size of the backlog is unknown.</returns>
    Task<IReadOnlyList<RedriveDelivery>?> ProduceAsync(IEnumerable<RedriveRecord> records);
}

/// <summary>Maps the dead letters of mapped topics again, and closes those that succeed. The host implements it.</summary>
interface IMappedRedriver
{
    /// <returns>One outcome for each dead letter, in order.</returns>
    Task<List<DeadLetterOutcome>> RedriveAsync(
        IReadOnlyList<StoredDeadLetter> deadLetters,
        bool isDryRun,
        CancellationToken cancellationToken
    );
}

/// <param name="Partition">Null if the key selects the partition.</param>
sealed record RedriveRecord(byte[]? Key, byte[] Value, IReadOnlyList<DeadLetterHeader> Headers, int? Partition);

/// <param name="Error">Null if Kafka acknowledged the record.</param>
/// <param name="IsTransient">Whether a later attempt may succeed.</param>
readonly record struct RedriveDelivery(string? Error, bool IsTransient, int Partition, long Offset);
