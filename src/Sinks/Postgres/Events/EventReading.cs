using System.Text;
using System.Text.Json;
using Pipeline.Contracts.Events;
using Pipeline.Contracts.Ids;
using Pipeline.Contracts.Labels;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>The values of an <see cref="EventRow"/> that aren't read from the event's JSON.</summary>
/// <param name="Tool">The batch's tool, which applies if the event specifies none.</param>
/// <param name="Header">The raw <c>ingest</c> header.</param>
readonly record struct EventOccasion(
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

    /// <summary>For a stored event, the increase of its running total.</summary>
    public long? GrownUs { get; init; }
}

/// <summary>
/// Decodes UTF-8 bytes, and may return a cached string. Don't use it for object ids, which would evict the values that
/// repeat.
/// </summary>
delegate string TextOf(ReadOnlySpan<byte> utf8);

/// <summary>
/// Creates rows from parsed events, both when they are first stored and when aggregates are recomputed.
/// </summary>
static class EventReading
{
    /// <summary>100 years. A larger running total is ignored as implausible.</summary>
    const double TotalMsMax = 100.0 * 365 * 24 * 3600 * 1000;

    /// <summary>15 minutes and room for rounding, so that readers find the time in a nearby bucket.</summary>
    const double StatedMsMax = (15 * 60 * 1000) + 1;

    /// <summary>The most time that one row of an imported table can state.</summary>
    const double StatedExtraMsMax = 16 * 3600 * 1000;

    static readonly TextOf NewString = Encoding.UTF8.GetString;

    /// <param name="value">The event's bytes, which <paramref name="parsed"/> was read from.</param>
    public static EventRow Row(
        in ParsedEvent parsed,
        ArraySegment<byte> value,
        in EventOccasion occasion,
        TextOf textOf
    )
    {
        var text = parsed.Text(value);
        var totalUs = TotalUs(parsed, text, occasion.EventId);
        var statedUs = StatedUs(parsed, text, occasion.EventId);
        var row = new EventRow
        {
            Offset = occasion.Offset,
            EventId = occasion.EventId,
            Type = parsed.Type,
            OccurredAtUs = occasion.OccurredAtUs,
            ReceivedAtUs = occasion.ReceivedAtUs,
            LoggedAtUs = occasion.LoggedAtUs,
            Tenant = occasion.Tenant,
            UserId = occasion.UserId ?? Id(parsed.UserId, text, textOf),
            ProjectId = occasion.ProjectId ?? Id(parsed.ProjectId, text, textOf),
            Tool = Text(parsed.Tool, text, textOf) ?? occasion.Tool,
            AnnotationType =
                parsed.Type == EventType.Annotation ? Text(parsed[DataField.AnnotationType], text, textOf) : null,
            DurationMs =
                totalUs is null
                && parsed.Type
                    is EventType.Annotation
                        or EventType.TaskStatus
                        or EventType.ToolEfficiency
                        or EventType.UserInteraction
                    ? parsed.DurationMs(text)
                    : double.NaN,
            TotalUs = totalUs,
            IsGrown = occasion.GrownUs is not null,
            IsWithoutIdle =
                parsed.Type == EventType.Annotation && parsed[DataField.IdleMs].Kind == JsonTokenType.Number,
            TimeKind =
                statedUs is null ? TimeKind.Measured
                : parsed[DataField.TimeUnknown].Kind == JsonTokenType.True ? TimeKind.DateOnly
                : TimeKind.Stated,
            StatedUs = statedUs ?? 0,
            StatedExtraMs = statedUs is null ? 0 : StatedExtraMs(parsed, text),
            Success = parsed[DataField.Success].Kind == JsonTokenType.True,
            Action = EventActions.Of(parsed, text),
            ObjectId = parsed.Type == EventType.Annotation ? Text(parsed[DataField.ObjectId], text, NewString) : null,
            Source = EventActions.SourceOf(parsed, text),
            TaskId = parsed.Type == EventType.TaskStatus ? Text(parsed[DataField.TaskId], text, NewString) : null,
            AnnotationTaskId = TaskPart.TaskIdOf(parsed, text, textOf),
            SubmissionId = parsed.Type == EventType.TaskStatus ? TaskActions.SubmissionIdOf(parsed, text) : null,
            Label = parsed.Type == EventType.Label ? LabelReader.Read(parsed.DataObject.Raw(text)) : null,
            Fps =
                parsed.Type == EventType.Performance && parsed[DataField.Fps] is { Kind: JsonTokenType.Number } fps
                    ? JsonNumbers.ToDouble(fps.Raw(text))
                    : double.NaN,
            Header = occasion.Header,
            Notes = parsed.Notes,
            Value = value,
        };
        if (occasion.GrownUs is { } grown)
            row.Grow(grown);
        else if (row.DurationMs == 0 && EventIdentity.IsOfSource(occasion.EventId))
            // Tools that don't measure durations must still send one, so treat 0 as unknown.
            row.Grow(0);
        return row;
    }

    /// <summary>Returns the attributes that traffic rules match on, without creating a row.</summary>
    public static EventAttributes AttributesOf(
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
            Id(parsed.UserId, text, NewString),
            Id(parsed.ProjectId, text, NewString),
            parsed.Type,
            Text(parsed.Tool, text, NewString) ?? tool
        );
    }

    static long? TotalUs(in ParsedEvent parsed, ReadOnlySpan<byte> text, Guid eventId)
    {
        if (
            parsed.Type != EventType.Annotation
            || parsed[DataField.TotalMs] is not { Kind: JsonTokenType.Number } total
            || parsed[DataField.ObjectId].Kind != JsonTokenType.String
            || !EventIdentity.IsOfSource(eventId)
        )
            return null;
        var ms = JsonNumbers.ToDouble(total.Raw(text));
        return ms is >= 0 and <= TotalMsMax ? (long)Math.Floor((ms * 1000) + 0.5) : null;
    }

    static int? StatedUs(in ParsedEvent parsed, ReadOnlySpan<byte> text, Guid eventId) =>
        parsed[DataField.StatedMs] is { Kind: JsonTokenType.Number } stated
        && EventIdentity.IsOfSource(eventId)
        && JsonNumbers.ToDouble(stated.Raw(text)) is >= 0 and <= StatedMsMax and var ms
            ? (int)Math.Floor((ms * 1000) + 0.5)
            : null;

    static int StatedExtraMs(in ParsedEvent parsed, ReadOnlySpan<byte> text) =>
        parsed[DataField.StatedExtraMs] is { Kind: JsonTokenType.Number } extra
        && JsonNumbers.ToDouble(extra.Raw(text)) is >= 0 and <= StatedExtraMsMax and var ms
            ? (int)Math.Round(ms)
            : 0;

    /// <summary>Reads and normalizes an id. An id that consists only of white space is returned unchanged.</summary>
    static string Id(Token token, ReadOnlySpan<byte> value, TextOf textOf)
    {
        var text = Text(token, value, textOf)!;
        return IdText.Normal(text) is { Length: > 0 } id ? id : text;
    }

    static string? Text(Token token, ReadOnlySpan<byte> value, TextOf textOf)
    {
        if (token.Kind != JsonTokenType.String)
            return null;
        if (!token.Escaped)
            return textOf(token.Raw(value));
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        JsonStrings.TryDecodeKey(token, value, scratch, out var text);
        return textOf(text);
    }
}
