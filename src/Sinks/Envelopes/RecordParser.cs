namespace Pipeline.Sinks.Envelopes;

/// <param name="Event">
/// The event without its envelopes, which the parsed tokens refer to. For a plain record, it is the same array as the
/// record's value.
/// </param>
/// <param name="Message">The dead letter's message, or null to use the fault's default message.</param>
readonly record struct ParsedRecord(byte[] Event, EventFault Fault = default, string? Message = null);

/// <summary>
/// Parses the event in a Kafka record or a dead letter, plain or in an <see cref="Envelope"/>. Table <c>events</c>
/// holds only plain events, so code that reads its rows uses <see cref="EventParser"/> directly.
/// </summary>
static class RecordParser
{
    public static ParsedRecord Parse(
        byte[]? value,
        IEnumerable<KeyValuePair<string, byte[]?>> headers,
        ref ParsedEvent parsed
    ) => TryParsePlain(value, ref parsed) ? new ParsedRecord(value!) : ParseWrapped(value, headers, ref parsed);

    /// <summary>
    /// Parses an event without an envelope (the fast path). Headers are ignored, so the event has the same id in every
    /// release. Schema Registry frames are ruled out first, to avoid a slow exception from the JSON reader.
    /// </summary>
    public static bool TryParsePlain(ReadOnlySpan<byte> value, ref ParsedEvent parsed) =>
        !value.IsEmpty && !SchemaRegistryFrame.HasMagicByte(value) && !EventParser.Parse(value, ref parsed).Exists;

    /// <summary>Parses a record that <see cref="TryParsePlain"/> rejected.</summary>
    public static ParsedRecord ParseWrapped(
        byte[]? value,
        IEnumerable<KeyValuePair<string, byte[]?>> headers,
        ref ParsedEvent parsed
    )
    {
        var envelope = Envelope.Open(value, headers);
        var content = envelope.ToEvent();
        var fault = EventParser.Parse(content, ref parsed);
        if (!fault.Exists)
            return new ParsedRecord(content);
        var format = UnsupportedFormat.Detect(envelope);
        var hasRule = fault.Reason is FaultReason.InvalidLabel or FaultReason.InvalidValue or FaultReason.WrongType;
        var detail = format?.Message ?? (hasRule ? WithoutValue(FaultDetail.OfRecord(fault, content)) : null);
        var message = envelope.Location is null ? detail : WithLocation(detail ?? fault.Detail, envelope);
        return new ParsedRecord(content, format?.Fault ?? fault, message);
    }

    public static string WithLocation(string message, Envelope envelope) =>
        envelope.Location is { } location ? $"{message} The content was read from {location}." : message;

    /// <summary>Removes the sent value from an error, because dead-letter messages aren't encrypted.</summary>
    static string WithoutValue(string error) => error.Split("; ", 2) is [var rule, _] ? $"{rule}." : error;
}
