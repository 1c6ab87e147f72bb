using System.Text.Json.Serialization;

namespace Pipeline.Sinks.DeadLetters;

/// <summary>Identifies a dead letter: the consumer that failed, and the record's position in Kafka.</summary>
sealed record DeadLetterPosition(string Consumer, string TopicId, int Partition, long Offset);

/// <param name="Value">The header's bytes, base64 in JSON. Null if it has no value.</param>
sealed record DeadLetterHeader(string Name, byte[]? Value)
{
    public KeyValuePair<string, byte[]?> ToPair() => new(Name, Value);
}

/// <summary>A stored dead letter with all its details.</summary>
/// <param name="LoggedAt">The record's Kafka timestamp.</param>
/// <param name="PublishedAt">When RabbitMQ confirmed the dead letter's publication.</param>
/// <param name="ClosedAt">When a redrive stored its event, or when it was discarded.</param>
/// <param name="Key">The record's key, base64 in JSON. Null if it has none.</param>
/// <param name="Value">The record's value, base64 in JSON. Null if it has none.</param>
/// <param name="ValueBytes">The size of the whole value, even if it is truncated here.</param>
/// <param name="Truncated">
/// Whether the value, key, headers or message were too large for a list. Get the dead letter by its position to see all
/// of it.
/// </param>
sealed record StoredDeadLetter(
    string Consumer,
    string Topic,
    string TopicId,
    int Partition,
    long Offset,
    string Tenant,
    string Stage,
    string Kind,
    string Reason,
    string Message,
    string Fingerprint,
    int Attempts,
    string? Algorithm,
    string? AlgorithmVersion,
    DateTime LoggedAt,
    DateTime FailedFirst,
    DateTime FailedLast,
    DateTime? PublishedAt,
    DateTime? ClosedAt,
    byte[]? Key,
    IReadOnlyList<DeadLetterHeader> Headers,
    byte[]? Value,
    int? ValueBytes,
    bool Truncated
)
{
    static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Whether an operator closed it without a redrive.</summary>
    public bool Discarded { get; init; }

    /// <summary>Why the record can't be shown, such as a missing decryption key. Omitted if it can be shown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Unreadable { get; init; }

    /// <summary>The event without its envelope, which is what a patch applies to. Omitted in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EventText { get; init; }

    /// <summary>Whether the consumer trusted the record's headers. Null if that is unknown.</summary>
    [JsonIgnore]
    public bool? HeadersTrusted { get; init; }

    /// <summary>The value as text, if it is valid UTF-8. A truncated value ends at its last whole character.</summary>
    public string? ValueText
    {
        get
        {
            if (Value is null)
                return null;
            try
            {
                return StrictUtf8.GetString(
                    Value,
                    0,
                    Value.Length == ValueBytes ? Value.Length : GetDecodableLength(Value)
                );
            }
            catch (DecoderFallbackException)
            {
                return null;
            }
        }
    }

    [JsonIgnore]
    public DeadLetterPosition Position => new(Consumer, TopicId, Partition, Offset);

    /// <summary>Returns the length without a trailing multibyte character, which may be incomplete.</summary>
    static int GetDecodableLength(byte[] text)
    {
        var last = text.Length - 1;
        while (last >= 0 && text.Length - last < 4 && (text[last] & 0xC0) == 0x80)
            last--;
        return last >= 0 && text[last] >= 0xC0 ? last : text.Length;
    }
}
