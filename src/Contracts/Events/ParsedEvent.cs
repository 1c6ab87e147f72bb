namespace Pipeline.Contracts.Events;

/// <summary>
/// A parsed event, stored as token positions in the buffer that <see cref="Text"/> returns. Callers reuse this struct
/// so that parsing doesn't allocate.
/// </summary>
struct ParsedEvent
{
    /// <summary>The offset of the event's JSON object in the original bytes.</summary>
    public int Start;
    public int Length;

    public EventType Type;

    /// <summary>The id that was sent, or empty if <see cref="EventIdentity"/> has to derive one.</summary>
    public Guid EventId;

    /// <summary>The timestamp that was sent, in Unix microseconds.</summary>
    public long TimestampUs;

    /// <summary>The normalized copy of the event, or null if no normalization was needed.</summary>
    public byte[]? Rewritten;

    /// <summary>
    /// Warnings about values that were normalized, ignored or not recognized, or null if there are none.
    /// </summary>
    public IReadOnlyList<ReadingNote>? Notes;

    public Token EventTypeToken,
        EventIdToken,
        TimestampToken,
        UserId,
        ProjectId,
        TaskId,
        SessionId,
        Tool,
        DataObject,
        Metadata;
    public DataTokens Data;

    /// <summary>Returns the buffer that the tokens point into, which is the normalized copy if there is one.</summary>
    /// <param name="value">The original input of the parser.</param>
    public readonly ReadOnlySpan<byte> Text(ReadOnlySpan<byte> value) => Rewritten is null ? value : Rewritten;

    public readonly Token this[DataField field] => Data[(int)field];

    /// <summary>Returns the duration in milliseconds, or NaN if it is missing or marked as unknown.</summary>
    /// <param name="body">The buffer that <see cref="Text"/> returns.</param>
    public readonly double DurationMs(ReadOnlySpan<byte> body)
    {
        var token = this[DataField.Duration];
        return token.Kind == JsonTokenType.Number && this[DataField.DurationUnknown].Kind != JsonTokenType.True
            ? JsonNumbers.ToDouble(token.Raw(body))
            : double.NaN;
    }
}
