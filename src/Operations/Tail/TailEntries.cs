using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Tail;

/// <summary>
/// Decides what the tail shows of a record. It shows no content of labels, which may hold gold answers, and none of
/// dead letters, which may be labels that can't be recognized as such.
/// </summary>
static class TailEntries
{
    public const string EventColumns =
        $"{StoredEvents.MetadataColumns}, e.value, e.event_type, o.topic, o.topic_id, o.partition";

    const int DataCharactersMax = 2048;

    /// <summary>With the deepest valid event in it, a response would exceed the depth limit of JSON.</summary>
    const int DataDepthMax = 16;

    /// <param name="row">A row with <see cref="EventColumns"/>.</param>
    public static TailEntry FromEvent(NpgsqlDataReader row, StoredCountingRules rules)
    {
        T Get<T>(string name) => row.GetFieldValue<T>(row.GetOrdinal(name));
        var entry = new TailEntry(
            "stored",
            Get<string>("topic"),
            Get<string>("topic_id"),
            Get<int>("partition"),
            Get<long>("offset"),
            Get<DateTime>("logged_at")
        )
        {
            EventId = Get<Guid>("event_id"),
            EventType = ((EventType)Get<short>("event_type")).Name(),
            UserId = Get<string>("user_id"),
            ProjectId = Get<string>("project_id"),
            OccurredAt = Get<DateTime>("occurred_at"),
        };
        if (StoredEvents.Read(row, out _) is not { } stored)
            return entry;
        var value = Get<byte[]>("value");
        ParsedEvent parsed = default;
        EventParser.Parse(value, ref parsed);
        var text = parsed.Text(value);
        entry = entry with
        {
            Name = ReadName(parsed, text),
            Timestamp = parsed.TimestampUs is >= QueryTime.CalendarStartUs and < QueryTime.CalendarEndUs
                ? UnixTime.FromUs(parsed.TimestampUs)
                : null,
            CountedDurationMs = rules.GetRules(stored).TryConvertDuration(stored.Row.DurationMs, out var us)
                ? us / 1000.0
                : null,
        };
        return parsed.Type == EventType.Label || parsed.DataObject.Kind != JsonTokenType.StartObject
            ? entry
            : WithData(entry, JsonElement.Parse(parsed.DataObject.Raw(text)));
    }

    public static TailEntry FromDeadLetter(StoredDeadLetter letter)
    {
        // The stored message isn't used, because an exception or a database error may quote the record.
        var fault = new EventFault(
            EventFault.ReasonOf(letter.Reason),
            letter.Fingerprint.Split(':', 2).ElementAtOrDefault(1)
        );
        var entry = new TailEntry(
            "dead_letter",
            letter.Topic,
            letter.TopicId,
            letter.Partition,
            letter.Offset,
            letter.LoggedAt
        )
        {
            UserId =
                DeadLetterUser.From(letter).UserId is { } user && IdRules.IsValid(user) ? IdText.Normal(user) : null,
            Reason = letter.Reason,
            Message = fault.Exists ? fault.Detail : null,
        };
        if (letter.Value is null || DeadLetterUser.IsUnsafeToParse(letter.Reason))
            return entry;
        ParsedEvent parsed = default;
        var record = RecordParser.Parse(letter.Value, letter.Headers.Select(h => h.ToPair()), ref parsed);
        var text = parsed.Text(record.Event);
        return entry with
        {
            EventId = Guid.TryParse(ReadKey(parsed.EventIdToken, text), out var id) ? id : null,
            EventType = EventWords.Types.Find(ReadKey(parsed.EventTypeToken, text) ?? ""),
            ProjectId = ReadKey(parsed.ProjectId, text) is { } project ? IdText.Normal(project) : null,
            Name = ReadName(parsed, text),
            Message = (record.Fault.Reason == fault.Reason ? record.Message : null) ?? entry.Message,
        };
    }

    static TailEntry WithData(TailEntry entry, JsonElement data)
    {
        var (fields, room, isTruncated) = (new Dictionary<string, JsonElement>(), DataCharactersMax, false);
        foreach (var field in data.EnumerateObject())
            if (field.ToString().Length is var size && size <= room && IsShallow(field.Value, DataDepthMax))
                (fields[field.Name], room) = (field.Value, room - size);
            else
                isTruncated = true;
        return entry with { Data = fields, DataTruncated = isTruncated };
    }

    static bool IsShallow(JsonElement value, int depth) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => depth > 0 && value.EnumerateObject().All(f => IsShallow(f.Value, depth - 1)),
            JsonValueKind.Array => depth > 0 && value.EnumerateArray().All(item => IsShallow(item, depth - 1)),
            _ => true,
        };

    static string? ReadName(in ParsedEvent parsed, ReadOnlySpan<byte> text) =>
        parsed.Type switch
        {
            EventType.None or EventType.Label => null,
            EventType.Custom => ReadKey(parsed[DataField.Name], text),
            EventType.ToolEfficiency or EventType.UserInteraction => ReadKey(parsed[DataField.Action], text),
            _ => ReadKey(parsed[DataField.Type], text),
        };

    /// <summary>Reads a short string or number from a record that may be invalid.</summary>
    static string? ReadKey(Token token, ReadOnlySpan<byte> text)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return
            token.Kind is JsonTokenType.String or JsonTokenType.Number
            && JsonStrings.HasOnlyScalarEscapes(token.Raw(text))
            && JsonStrings.TryDecodeKey(token, text, scratch, out var key)
            ? Encoding.UTF8.GetString(key)
            : null;
    }
}
