namespace Pipeline.Operations.Tail;

/// <param name="Entries">Oldest first.</param>
/// <param name="NextCursor">Pass it as <c>cursor</c> to get what was stored after this response.</param>
/// <param name="More">Whether more entries are ready, so that the next request needn't wait.</param>
/// <param name="Skipped">Whether the cursor was so far behind that records before these entries were left out.</param>
sealed record TailPage(IReadOnlyList<TailEntry> Entries, string NextCursor, bool More, bool Skipped);

/// <summary>A stored event or a dead letter. A field is null if it doesn't apply or can't be read.</summary>
/// <param name="State"><c>stored</c> or <c>dead_letter</c>.</param>
/// <param name="LoggedAt">When the record reached Kafka.</param>
sealed record TailEntry(string State, string Topic, string TopicId, int Partition, long Offset, DateTime LoggedAt)
{
    public Guid? EventId { get; init; }
    public string? EventType { get; init; }
    public string? UserId { get; init; }
    public string? ProjectId { get; init; }

    /// <summary>A custom event's name, or another event's action.</summary>
    public string? Name { get; init; }

    /// <summary>The event's time as it was sent.</summary>
    public DateTime? Timestamp { get; init; }

    /// <summary>The time at which the event counts, after any correction for the sender's clock.</summary>
    public DateTime? OccurredAt { get; init; }

    /// <summary>The duration that the statistics count. Null if there is none, or if it exceeds the limit.</summary>
    public double? CountedDurationMs { get; init; }

    /// <summary>The fields of <c>data</c> that fit into 2,048 characters. Null for labels and dead letters.</summary>
    public Dictionary<string, JsonElement>? Data { get; init; }

    /// <summary>Whether fields were left out of <c>data</c> because of their size or depth.</summary>
    public bool DataTruncated { get; init; }

    /// <summary>A dead letter's reason code.</summary>
    public string? Reason { get; init; }

    /// <summary>The rule that a dead letter broke. It never quotes a value.</summary>
    public string? Message { get; init; }
}
