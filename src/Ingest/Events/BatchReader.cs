using System.Text.Unicode;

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
            return BadRequest("empty_body", "The body is empty.");
        var problem = ReadJson(batch, []);
        if (problem?.Code != MalformedJsonCode)
            return problem;
        // The cause may be NaN or Infinity, which JSON doesn't allow. Mask them and parse again, so that only the
        // events that contain them are rejected. Then restore the original text for the error messages.
        var nonFinite = NonFinite.Replace(batch.WritableBody);
        if (nonFinite.Count == 0)
            return problem;
        batch.Reset();
        var remainingProblem = ReadJson(batch, nonFinite);
        NonFinite.Restore(batch.WritableBody, nonFinite);
        return remainingProblem;
    }

    const string MalformedJsonCode = "malformed_json";

    /// <param name="nonFinite">The positions of masked NaN and Infinity values.</param>
    static Problem? ReadJson(EventBatch batch, List<NonFinitePlace> nonFinite)
    {
        var body = batch.Body;
        try
        {
            var reader = new Utf8JsonReader(body, EventParser.ReaderOptions);
            reader.Read();
            if (reader.TokenType != JsonTokenType.StartObject)
                return BadRequest("not_an_object", "The body must be a JSON object with batch_id and events.");
            var seen = EnvelopeField.None;
            var isBodyUtf8 = Utf8.IsValid(body);
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                if (ReadProperty(ref reader, batch, isBodyUtf8, ref seen) is { } problem)
                    return problem;
            reader.Read();
            batch.RejectNonFinite(nonFinite);
            return isBodyUtf8 || IsEnvelopeUtf8(batch, body)
                ? CompleteBatch(seen, batch)
                : BadRequest("invalid_utf8", "The body is not valid UTF-8.");
        }
        catch (JsonException e)
        {
            return BadRequest(
                MalformedJsonCode,
                $"The body is not valid JSON: line {e.LineNumber + 1}, byte {e.BytePositionInLine}."
            );
        }
    }

    [Flags]
    enum EnvelopeField
    {
        None = 0,
        BatchId = 1,
        Events = 2,
        Metadata = 4,
        SentAt = 8,
    }

    static Problem? ReadProperty(ref Utf8JsonReader reader, EventBatch batch, bool isBodyUtf8, ref EnvelopeField seen)
    {
        var field =
            JsonStrings.IsNamed(ref reader, "events"u8) ? EnvelopeField.Events
            : JsonStrings.IsNamed(ref reader, "batch_id"u8) ? EnvelopeField.BatchId
            : JsonStrings.IsNamed(ref reader, "metadata"u8) ? EnvelopeField.Metadata
            : JsonStrings.IsNamed(ref reader, "sent_at"u8) ? EnvelopeField.SentAt
            : EnvelopeField.None;
        reader.Read();
        if ((seen & field) != 0)
            return BadRequest("duplicate_field", "A top-level field of the batch appears twice. Send each field once.");
        seen |= field;
        switch (field)
        {
            case EnvelopeField.Events:
                return ReadEvents(ref reader, batch, isBodyUtf8);
            case EnvelopeField.Metadata:
                ReadMetadata(ref reader, batch);
                return null;
            case EnvelopeField.BatchId:
                var isAbsent =
                    reader.TokenType == JsonTokenType.Null
                    || (reader.TokenType == JsonTokenType.String && reader.ValueSpan.IsEmpty);
                batch.BatchId = BatchFields.ReadIdentifier(ref reader, batch.Body);
                return isAbsent || batch.BatchId is not null
                    ? null
                    : BadRequest("invalid_batch_id", BatchFields.InvalidBatchIdDetail);
            case EnvelopeField.SentAt:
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
            batch.SentAtUs = BatchFields.ParseTimeUs(
                Encoding.ASCII.GetString(reader.ValueSpan),
                "sent_at",
                batch.Warnings
            );
        else if (BatchFields.ReadOptional(ref reader, batch, "sent_at") is { } text)
            batch.SentAtUs = BatchFields.ParseTimeUs(text, "sent_at", batch.Warnings);
    }

    static Problem? ReadEvents(ref Utf8JsonReader reader, EventBatch batch, bool isBodyUtf8)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
            return BadRequest("invalid_events", "events must be an array.");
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
                isBodyUtf8 || IsEventUtf8(reader, batch.Body)
                    ? EventParser.ReadEvent(ref reader, batch.Body, ref parsed)
                    : SkipInvalidUtf8Event(ref reader, ref parsed);
            batch.Add(parsed, fault);
        }
        return null;
    }

    /// <summary>Reads the batch's optional metadata. Invalid values are ignored and never fail the request.</summary>
    static void ReadMetadata(ref Utf8JsonReader reader, EventBatch batch)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            BatchFields.SkipWithWarning(ref reader, batch, "metadata");
            return;
        }
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isTool = JsonStrings.IsNamed(ref reader, "tool"u8),
                isVersion = JsonStrings.IsNamed(ref reader, "version"u8);
            var isDropped = JsonStrings.IsNamed(ref reader, "dropped"u8);
            reader.Read();
            if (isDropped)
                batch.ClientDropCount =
                    reader.TokenType == JsonTokenType.Number
                    && reader.TryGetInt64(out var count)
                    && count is >= 0 and <= EventBatch.MaxClientDropCount
                        ? count
                        : 0;
            if (isTool)
                batch.Tool = BatchFields.ReadOptional(ref reader, batch, "metadata.tool");
            else if (isVersion)
                batch.Version = BatchFields.ReadOptional(ref reader, batch, "metadata.version");
            else
                reader.Skip();
        }
    }

    /// <summary>
    /// Returns whether the current event is valid UTF-8, which the parser requires. Invalid bytes reject only the event
    /// that contains them.
    /// </summary>
    static bool IsEventUtf8(Utf8JsonReader reader, ReadOnlySpan<byte> body)
    {
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return Utf8.IsValid(body[start..(int)reader.BytesConsumed]);
    }

    static EventFault SkipInvalidUtf8Event(ref Utf8JsonReader reader, ref ParsedEvent parsed)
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
    static Problem? CompleteBatch(EnvelopeField seen, EventBatch batch)
    {
        if ((seen & EnvelopeField.Events) == 0)
            return BadRequest("missing_events", "events is required.");
        if (batch.BatchId is null)
            batch.DeriveId();
        return batch.Count == 0
            ? new Problem(422, "empty_batch", "The batch contains no events. Send at least one.")
            : null;
    }

    static Problem BadRequest(string code, string detail) => new(400, code, detail);
}
