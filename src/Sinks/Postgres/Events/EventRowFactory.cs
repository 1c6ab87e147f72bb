using Pipeline.Contracts.Labels;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>The values of an <see cref="EventRow"/> that aren't read from the event's JSON.</summary>
/// <param name="Tool">The batch's tool, which applies if the event specifies none.</param>
/// <param name="Header">The raw <c>ingest</c> header.</param>
readonly record struct EventContext(
    long Offset,
    Guid EventId,
    long OccurredAtUs,
    long ReceivedAtUs,
    long LoggedAtUs,
    string Tenant,
    string? Tool,
    ArraySegment<byte> Header
)
{
    /// <summary>
    /// For a stored event, the id under which it was counted, even if ids are normalized differently in this version.
    /// If null, the id is read from the event.
    /// </summary>
    public string? UserId { get; init; }

    /// <inheritdoc cref="UserId"/>
    public string? ProjectId { get; init; }

    /// <summary>The version of the batch's tool.</summary>
    public string? Version { get; init; }

    /// <summary>For a stored event, the increase of its running total.</summary>
    public long? IncreaseUs { get; init; }
}

/// <summary>
/// Decodes UTF-8 bytes, and may return a cached string. Don't use it for object ids, which would evict the values that
/// repeat.
/// </summary>
delegate string Utf8Decoder(ReadOnlySpan<byte> utf8);

/// <summary>Creates rows from parsed events, to store the events or to recompute aggregates.</summary>
static class EventRowFactory
{
    /// <summary>100 years. A larger running total is ignored as implausible.</summary>
    const double MaxTotalMs = 100.0 * 365 * 24 * 3600 * 1000;

    /// <summary>15 minutes plus 1 ms for rounding, so that queries only need to search nearby buckets.</summary>
    const double MaxStatedMs = (15 * 60 * 1000) + 1;

    /// <summary>The maximum time that one row of an imported table can specify.</summary>
    const double MaxStatedExtraMs = 16 * 3600 * 1000;

    static readonly Utf8Decoder DecodeUncached = Encoding.UTF8.GetString;

    /// <param name="value">The event's bytes, which <paramref name="parsed"/> was read from.</param>
    public static EventRow Create(
        in ParsedEvent parsed,
        ArraySegment<byte> value,
        in EventContext context,
        Utf8Decoder decode
    )
    {
        var text = parsed.Text(value);
        var totalUs = ReadTotalUs(parsed, text, context.EventId);
        var statedUs = ReadStatedUs(parsed, text, context.EventId);
        var row = new EventRow
        {
            Offset = context.Offset,
            EventId = context.EventId,
            Type = parsed.Type,
            OccurredAtUs = context.OccurredAtUs,
            ReceivedAtUs = context.ReceivedAtUs,
            LoggedAtUs = context.LoggedAtUs,
            Tenant = context.Tenant,
            UserId = context.UserId ?? ReadId(parsed.UserId, text, decode),
            ProjectId = context.ProjectId ?? ReadId(parsed.ProjectId, text, decode),
            Tool = ReadString(parsed.Tool, text, decode) ?? context.Tool,
            AnnotationType =
                parsed.Type == EventType.Annotation ? ReadString(parsed[DataField.AnnotationType], text, decode) : null,
            DurationMs = totalUs is null && parsed.Type.HasDuration() ? parsed.DurationMs(text) : double.NaN,
            TotalUs = totalUs,
            HasStoredIncrease = context.IncreaseUs is not null,
            ExcludesIdleTime =
                parsed.Type == EventType.Annotation && parsed[DataField.IdleMs].Kind == JsonTokenType.Number,
            IsUnattended =
                parsed.Type is EventType.UserInteraction or EventType.ToolEfficiency
                && parsed[DataField.Unattended].Kind == JsonTokenType.True,
            TimeKind =
                statedUs is null ? TimeKind.Measured
                : parsed[DataField.TimeUnknown].Kind == JsonTokenType.True ? TimeKind.DateOnly
                : TimeKind.Stated,
            StatedUs = statedUs ?? 0,
            StatedExtraMs = statedUs is null ? 0 : ReadStatedExtraMs(parsed, text),
            Success = parsed[DataField.Success].Kind == JsonTokenType.True,
            Action = EventActions.Of(parsed, text),
            ObjectId =
                parsed.Type == EventType.Annotation
                    ? ReadString(parsed[DataField.ObjectId], text, DecodeUncached)
                    : null,
            Source = EventActions.SourceOf(parsed, text),
            TaskId =
                parsed.Type == EventType.TaskStatus ? ReadString(parsed[DataField.TaskId], text, DecodeUncached) : null,
            AnnotationTaskId = TaskReference.ReadTaskId(parsed, text, decode),
            SubmissionId = parsed.Type == EventType.TaskStatus ? TaskActions.SubmissionIdOf(parsed, text) : null,
            Label = parsed.Type == EventType.Label ? LabelReader.Read(parsed.DataObject.Raw(text)) : null,
            Data = ReadData(parsed, parsed.Rewritten ?? value, context.Version, decode),
            Fps =
                parsed.Type == EventType.Performance && parsed[DataField.Fps] is { Kind: JsonTokenType.Number } fps
                    ? JsonNumbers.ToDouble(fps.Raw(text))
                    : double.NaN,
            Header = context.Header,
            Notes = parsed.Notes,
            Value = value,
        };
        if (context.IncreaseUs is { } increaseUs)
            row.SetIncrease(increaseUs);
        else if (row.DurationMs == 0 && EventIdentity.IsOfSource(context.EventId))
            // Tools that don't measure durations must still send a value, so treat 0 as unknown.
            row.SetIncrease(0);
        return row;
    }

    /// <summary>Returns the attributes that traffic rules match on, without creating a row.</summary>
    public static EventAttributes ReadAttributes(
        in ParsedEvent parsed,
        ReadOnlySpan<byte> value,
        Guid eventId,
        string tenant,
        string? tool
    )
    {
        var text = parsed.Text(value);
        return new EventAttributes(
            eventId,
            tenant,
            ReadId(parsed.UserId, text, DecodeUncached),
            ReadId(parsed.ProjectId, text, DecodeUncached),
            parsed.Type,
            ReadString(parsed.Tool, text, DecodeUncached) ?? tool
        );
    }

    /// <summary>False if the duration that <see cref="Create"/> gives the event is the one that was sent.</summary>
    public static bool MayChangeDuration(in ParsedEvent parsed, in EventContext context) =>
        parsed.Type.HasDuration()
        && (
            context.IncreaseUs is not null
            || parsed[DataField.DurationUnknown].Exists
            || EventIdentity.IsOfSource(context.EventId)
        );

    public static string? ReadSessionId(in ParsedEvent parsed, ReadOnlySpan<byte> text) =>
        ReadString(parsed.SessionId, text, DecodeUncached);

    static EventData? ReadData(in ParsedEvent parsed, ArraySegment<byte> text, string? version, Utf8Decoder decode)
    {
        var name = EventData.GetNameField(parsed.Type) is { } field ? ReadString(parsed[field], text, decode)! : "";
        return (parsed.Type, name) is (EventType.Label, _) or (EventType.UserInteraction, "heartbeat")
            ? null
            : new(
                name,
                text.Slice(parsed.DataObject.Start, parsed.DataObject.Length),
                version,
                ReadString(parsed.SessionId, text, decode)
            );
    }

    static long? ReadTotalUs(in ParsedEvent parsed, ReadOnlySpan<byte> text, Guid eventId)
    {
        if (
            parsed.Type != EventType.Annotation
            || parsed[DataField.TotalMs] is not { Kind: JsonTokenType.Number } total
            || parsed[DataField.ObjectId].Kind != JsonTokenType.String
            || !EventIdentity.IsOfSource(eventId)
        )
            return null;
        var ms = JsonNumbers.ToDouble(total.Raw(text));
        return ms is >= 0 and <= MaxTotalMs ? (long)Math.Floor((ms * 1000) + 0.5) : null;
    }

    static int? ReadStatedUs(in ParsedEvent parsed, ReadOnlySpan<byte> text, Guid eventId) =>
        parsed[DataField.StatedMs] is { Kind: JsonTokenType.Number } stated
        && EventIdentity.IsOfSource(eventId)
        && JsonNumbers.ToDouble(stated.Raw(text)) is >= 0 and <= MaxStatedMs and var ms
            ? (int)Math.Floor((ms * 1000) + 0.5)
            : null;

    static int ReadStatedExtraMs(in ParsedEvent parsed, ReadOnlySpan<byte> text) =>
        parsed[DataField.StatedExtraMs] is { Kind: JsonTokenType.Number } extra
        && JsonNumbers.ToDouble(extra.Raw(text)) is >= 0 and <= MaxStatedExtraMs and var ms
            ? (int)Math.Round(ms)
            : 0;

    /// <summary>Reads and normalizes an id. An id that consists only of white space is returned unchanged.</summary>
    static string ReadId(Token token, ReadOnlySpan<byte> value, Utf8Decoder decode)
    {
        var text = ReadString(token, value, decode)!;
        return IdText.Normal(text) is { Length: > 0 } id ? id : text;
    }

    static string? ReadString(Token token, ReadOnlySpan<byte> value, Utf8Decoder decode)
    {
        if (token.Kind != JsonTokenType.String)
            return null;
        if (!token.Escaped)
            return decode(token.Raw(value));
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        JsonStrings.TryDecodeKey(token, value, scratch, out var text);
        return decode(text);
    }
}
