namespace Pipeline.Contracts.Events;

/// <summary>The kinds of efficiency event. The numbers are stored in PostgreSQL and never change.</summary>
public enum EventType : byte
{
    None = 0,
    Annotation = 1,
    TaskStatus = 2,
    ToolEfficiency = 3,
    UserInteraction = 4,
    Performance = 5,
    Error = 6,
    BackendComputation = 7,
    Label = 8,

    /// <summary>An event with a name and fields that the sender chooses. It counts in no work metric.</summary>
    Custom = 9,
}

static class EventTypes
{
    public static EventType Parse(ReadOnlySpan<byte> name) =>
        name.Length switch
        {
            10 when name.SequenceEqual("annotation"u8) => EventType.Annotation,
            11 when name.SequenceEqual("task_status"u8) => EventType.TaskStatus,
            15 when name.SequenceEqual("tool_efficiency"u8) => EventType.ToolEfficiency,
            16 when name.SequenceEqual("user_interaction"u8) => EventType.UserInteraction,
            11 when name.SequenceEqual("performance"u8) => EventType.Performance,
            5 when name.SequenceEqual("error"u8) => EventType.Error,
            19 when name.SequenceEqual("backend_computation"u8) => EventType.BackendComputation,
            5 when name.SequenceEqual("label"u8) => EventType.Label,
            6 when name.SequenceEqual("custom"u8) => EventType.Custom,
            _ => EventType.None,
        };

    public static string Name(this EventType type) =>
        type switch
        {
            EventType.Annotation => "annotation",
            EventType.TaskStatus => "task_status",
            EventType.ToolEfficiency => "tool_efficiency",
            EventType.UserInteraction => "user_interaction",
            EventType.Performance => "performance",
            EventType.Error => "error",
            EventType.BackendComputation => "backend_computation",
            EventType.Label => "label",
            EventType.Custom => "custom",
            _ => throw new ArgumentOutOfRangeException(nameof(type), type, "not an event type"),
        };

    /// <summary>False for labels and custom events, which have no aggregates and no InfluxDB points.</summary>
    public static bool IsAggregated(this EventType type) => type is not (EventType.Label or EventType.Custom);

    /// <summary>Whether <c>data.duration</c> is the event's duration.</summary>
    public static bool HasDuration(this EventType type) =>
        type is EventType.Annotation or EventType.TaskStatus or EventType.ToolEfficiency or EventType.UserInteraction;

    /// <summary>Reads only <c>event_type</c>, so it also works for oversized or invalid events.</summary>
    /// <returns><see cref="EventType.None"/> if the type is missing or unknown.</returns>
    public static EventType Peek(ReadOnlySpan<byte> json)
    {
        try
        {
            var reader = new Utf8JsonReader(json, isFinalBlock: false, new JsonReaderState(EventParser.ReaderOptions));
            while (reader.Read())
                if (
                    reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 }
                    && reader.ValueTextEquals("event_type"u8)
                )
                    return reader.Read() && reader.TokenType == JsonTokenType.String
                        ? ParseAlias(ref reader)
                        : EventType.None;
            return EventType.None;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return EventType.None;
        }
    }

    static EventType ParseAlias(ref Utf8JsonReader reader) =>
        Parse(reader.ValueSpan) is not EventType.None and var type
            ? type
            : Parse(Encoding.ASCII.GetBytes(EventWords.Types.Find(reader.GetString()!) ?? ""));
}
