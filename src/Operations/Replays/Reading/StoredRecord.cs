namespace Pipeline.Operations.Replays.Reading;

/// <summary>A partition, and the offsets of it that the live revision has stored.</summary>
sealed record StoredPartition(string TopicId, int Partition, long FirstOffset, long NextOffset);

/// <summary>A Kafka record, rebuilt from its row or dead letter. Kafka may no longer have it.</summary>
/// <param name="ReceivedAt">The record's own time, if no header says when it was received.</param>
/// <param name="EventId">The id of a stored event, which may not come from its value. Null for a dead letter.</param>
/// <param name="GrownUs">The duration that counts, if it isn't the event's own.</param>
sealed record StoredRecord(
    long Offset,
    DateTime LoggedAt,
    DateTime ReceivedAt,
    Guid? EventId,
    long? GrownUs,
    byte[]? Key,
    IReadOnlyList<KeyValuePair<string, byte[]?>> Headers,
    byte[]? Value
)
{
    public string? Tenant { get; init; }

    /// <summary>Whether a repair has changed the value.</summary>
    public bool IsRepaired { get; init; }

    /// <summary>Whether the live consumer trusted the headers that were stored with the record.</summary>
    public bool HeadersTrusted { get; init; } = true;
}
