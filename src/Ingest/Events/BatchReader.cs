using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Pipeline.Contracts.Events;
using Pipeline.Hosting.Http;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Parses a JSON batch: <c>{batch_id, events, metadata?, sent_at?}</c>. An error in the envelope (the JSON around the
/// events) fails the whole request. An invalid event is rejected individually and doesn't affect the others.
/// </summary>
static class BatchReader
{
    /// <returns>Null on success, or the error for which the whole request is rejected.</returns>
    public static Problem? Read(EventBatch batch)
    {
        if (batch.Body.IsEmpty)
            return Unreadable("empty_body", "The body is empty.");
        var problem = ReadJson(batch, []);
        if (problem?.Code != Malformed)
            return problem;
        // The cause may be NaN or Infinity, which JSON doesn't allow. Mask them and parse again, so that only the
        // events that contain them are rejected. Then restore the original text for the error messages.
        var places = NonFinite.Replace(batch.Writable);
        if (places.Count == 0)
            return problem;
        batch.Restart();
        var again = ReadJson(batch, places);
        NonFinite.Restore(batch.Writable, places);
        return again;
    }

    const string Malformed = "malformed_json";

    /// <param name="nonFinite">The positions of masked NaN and Infinity values.</param>
    static Problem? ReadJson(EventBatch batch, List<NonFinitePlace> nonFinite)
    {
        var body = batch.Body;
        try
        {
            var reader = new Utf8JsonReader(body, EventParser.ReaderOptions);
            reader.Read();
            if (reader.TokenType != JsonTokenType.StartObject)
                return Unreadable("not_an_object", "The body must be a JSON object with batch_id and events.");
            var seen = Envelope.None;
            var utf8 = Utf8.IsValid(body);
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                if (ReadProperty(ref reader, batch, utf8, ref seen) is { } problem)
                    return problem;
            reader.Read();
            batch.Refuse(nonFinite);
            return utf8 || IsEnvelopeUtf8(batch, body)
                ? Missing(seen, batch)
                : Unreadable("invalid_utf8", "The body is not valid UTF-8.");
        }
        catch (JsonException e)
        {
            return Unreadable(
                Malformed,
                $"The body is not valid JSON: line {e.LineNumber + 1}, byte {e.BytePositionInLine}."
            );
        }
    }

    [Flags]
    enum Envelope
    {
        None = 0,
        BatchId = 1,
        Events = 2,
        Metadata = 4,
        SentAt = 8,
    }

    static Problem? ReadProperty(ref Utf8JsonReader reader, EventBatch batch, bool utf8, ref Envelope seen)
    {
        var field =
            JsonStrings.IsNamed(ref reader, "events"u8) ? Envelope.Events
            : JsonStrings.IsNamed(ref reader, "batch_id"u8) ? Envelope.BatchId
            : JsonStrings.IsNamed(ref reader, "metadata"u8) ? Envelope.Metadata
            : JsonStrings.IsNamed(ref reader, "sent_at"u8) ? Envelope.SentAt
            : Envelope.None;
        reader.Read();
        if ((seen & field) != 0)
            return Unreadable("duplicate_field", "A top-level field of the batch appears twice. Send each field once.");
        seen |= field;
        switch (field)
        {
            case Envelope.Events:
                return ReadEvents(ref reader, batch, utf8);
            case Envelope.Metadata:
                ReadMetadata(ref reader, batch);
                return null;
            case Envelope.BatchId:
                var isAbsent =
                    reader.TokenType == JsonTokenType.Null
                    || (reader.TokenType == JsonTokenType.String && reader.ValueSpan.IsEmpty);
                batch.BatchId = EnvelopeText.Read(ref reader, batch.Body);
                return isAbsent || batch.BatchId is not null
                    ? null
                    : Unreadable("invalid_batch_id", EnvelopeText.WantedBatchId);
            case Envelope.SentAt:
                ReadSentAt(ref reader, batch);
                return null;
            default:
                reader.Skip();
                return null;
        }
    }

    static void ReadSentAt(ref Utf8JsonReader reader, EventBatch batch)
    {
        if (reader.TokenType is JsonTokenType.Number)
            batch.SentAtUs = EnvelopeText.Time(Encoding.ASCII.GetString(reader.ValueSpan), "sent_at", batch.Notes);
        else if (EnvelopeText.ReadOptional(ref reader, batch, "sent_at") is { } text)
            batch.SentAtUs = EnvelopeText.Time(text, "sent_at", batch.Notes);
    }

    static Problem? ReadEvents(ref Utf8JsonReader reader, EventBatch batch, bool utf8)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
            return Unreadable("invalid_events", "events must be an array.");
        var parsed = default(ParsedEvent);
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (batch.Count == EventLimits.BatchEventsMax)
                return new Problem(
                    413,
                    "too_many_events",
                    $"A batch can contain at most {EventLimits.BatchEventsMax} events. Split it into smaller batches."
                );
            var fault =
                utf8 || IsNextUtf8(reader, batch.Body)
                    ? EventParser.ReadEvent(ref reader, batch.Body, ref parsed)
                    : PassOver(ref reader, ref parsed);
            batch.Add(parsed, fault);
        }
        return null;
    }

    /// <summary>Reads the batch's optional metadata. Invalid values are ignored and never fail the request.</summary>
    static void ReadMetadata(ref Utf8JsonReader reader, EventBatch batch)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            EnvelopeText.LeaveOut(ref reader, batch, "metadata");
            return;
        }
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool tool = JsonStrings.IsNamed(ref reader, "tool"u8),
                version = JsonStrings.IsNamed(ref reader, "version"u8);
            var dropped = JsonStrings.IsNamed(ref reader, "dropped"u8);
            reader.Read();
            if (dropped)
                batch.ClientDropped =
                    reader.TokenType == JsonTokenType.Number
                    && reader.TryGetInt64(out var n)
                    && n is >= 0 and <= EventBatch.ClientDroppedMax
                        ? n
                        : 0;
            if (tool)
                batch.Tool = EnvelopeText.ReadOptional(ref reader, batch, "metadata.tool");
            else if (version)
                batch.Version = EnvelopeText.ReadOptional(ref reader, batch, "metadata.version");
            else
                reader.Skip();
        }
    }

    /// <summary>
    /// Checks whether the event at the reader's position is valid UTF-8, which the parser requires. Checking each event
    /// separately rejects only those that contain invalid bytes.
    /// </summary>
    static bool IsNextUtf8(Utf8JsonReader reader, ReadOnlySpan<byte> body)
    {
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return Utf8.IsValid(body[start..(int)reader.BytesConsumed]);
    }

    static EventFault PassOver(ref Utf8JsonReader reader, ref ParsedEvent parsed)
    {
        parsed = default;
        parsed.Start = (int)reader.TokenStartIndex;
        reader.Skip();
        parsed.Length = (int)reader.BytesConsumed - parsed.Start;
        return new EventFault(FaultReason.InvalidUtf8);
    }

    static bool IsEnvelopeUtf8(EventBatch batch, ReadOnlySpan<byte> body)
    {
        var end = 0;
        for (var i = 0; i < batch.Count; i++)
        {
            if (!Utf8.IsValid(body[end..batch[i].Start]))
                return false;
            end = batch[i].Start + batch[i].Length;
        }
        return Utf8.IsValid(body[end..]);
    }

    /// <summary>Checks that the batch has events, and derives its id if the client sent none.</summary>
    static Problem? Missing(Envelope seen, EventBatch batch)
    {
        if ((seen & Envelope.Events) == 0)
            return Unreadable("missing_events", "events is required.");
        if (batch.BatchId is null)
            batch.DeriveId();
        return batch.Count == 0
            ? new Problem(422, "empty_batch", "The batch contains no events. Send at least one.")
            : null;
    }

    static Problem Unreadable(string code, string detail) => new(400, code, detail);
}
