using System.Text.Unicode;

namespace Pipeline.Sinks.Envelopes;

/// <summary>
/// A common kind of Kafka record that Pipeline recognizes but can't read. Its name is part of the dead letter's
/// fingerprint.
/// </summary>
sealed record UnsupportedFormat(FaultReason Reason, string Name, string Message)
{
    const string OneEventHint = "A record must hold exactly one JSON object. Produce each element as its own record.";

    static readonly UnsupportedFormat Null = new(
        FaultReason.MalformedJson,
        "null_record",
        "The record is a null record (tombstone), or its value or envelope is empty. Expected a JSON object. "
            + "Filter these records out in the producer. In Debezium, set tombstones.on.delete=false."
    );

    static readonly UnsupportedFormat Array = new(
        FaultReason.NotAnObject,
        "array",
        $"The record is a JSON array. {OneEventHint}"
    );

    static readonly UnsupportedFormat Batch = new(
        FaultReason.UnsupportedFormat,
        "batch",
        $"The record is a batch with an array of events, which only POST /api/v1/events/batch accepts. {OneEventHint}"
    );

    static readonly UnsupportedFormat Debezium = new(
        FaultReason.UnsupportedFormat,
        "debezium",
        "The record is a Debezium change record. Expected only the inserted row, because Pipeline can't apply updates "
            + "or deletes. Add the transformation ExtractNewRecordState or the outbox EventRouter to the connector, "
            + "and set skipped.operations=u,d,t."
    );

    static readonly UnsupportedFormat Binary = new(
        FaultReason.UnsupportedFormat,
        "binary",
        "The record is not UTF-8 text. Pipeline reads JSON, but not Avro or Protobuf. Configure the producer with a "
            + "JSON or JSON Schema serializer."
    );

    static readonly UnsupportedFormat CompressedGlue = new(
        FaultReason.UnsupportedFormat,
        "glue_zlib",
        "The record was compressed by the serializer of AWS Glue Schema Registry. Expected uncompressed JSON. "
            + "Set the serializer's compression to NONE, and use Kafka's compression.type instead."
    );

    public EventFault Fault => new(Reason, Name);

    /// <summary>Identifies the content of a record that could not be parsed.</summary>
    /// <returns>Null if it is none of these formats.</returns>
    public static UnsupportedFormat? Detect(Envelope envelope)
    {
        if (envelope.Content.Length == 0)
            return Null;
        if (envelope.Members is { } members)
            return envelope.IsEvent ? null : DetectObject(members);
        var text = JsonMembers.TrimStart(envelope.Content);
        // Some serializers write a tombstone as the JSON literal null.
        if (text.TrimEnd(" \t\r\n"u8).SequenceEqual("null"u8))
            return Null with { Reason = FaultReason.NotAnObject };
        if (IsArray(text))
            return Array;
        if (SchemaRegistryFrame.IsCompressedGlue(envelope.Content))
            return CompressedGlue;
        // For malformed JSON, the parser's error is more helpful.
        var startsLikeJson =
            text is [(byte)'{' or (byte)'[', ..] and not [_, 0, ..]
            && (text is [_, (byte)'"', ..] || Utf8.IsValid(text));
        return startsLikeJson || IsText(text) ? null : Binary;
    }

    static UnsupportedFormat? DetectObject(JsonMembers members)
    {
        if (members.GetKind("events") == JsonTokenType.StartArray)
            return Batch;
        // Require only two of these fields. A truncate event lacks "before" and "after", and Debezium's CloudEvents
        // converter moves "op" and "source" into attributes.
        return ((string[])["op", "source", "before", "after"]).Count(members.Has) >= 2 ? Debezium : null;
    }

    static bool IsText(ReadOnlySpan<byte> content) =>
        Utf8.IsValid(content) && !content.ContainsAnyInRange<byte>(0, 8) && !content.ContainsAnyInRange<byte>(14, 31);

    static bool IsArray(ReadOnlySpan<byte> text)
    {
        if (text is not [(byte)'[', ..])
            return false;
        var reader = new Utf8JsonReader(text, EventParser.ReaderOptions);
        try
        {
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
