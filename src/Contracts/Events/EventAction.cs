namespace Pipeline.Contracts.Events;

/// <summary>
/// The actions that metrics distinguish. They come from <c>data.type</c> in annotation and task_status events, and from
/// <c>data.action</c> in tool_efficiency events.
/// </summary>
enum EventAction : byte
{
    /// <summary>Any other action. The event is counted, but no action-specific metric uses it.</summary>
    Other,
    Create,
    Complete,
    Save,
    Update,
    Modify,
    Delete,
    Submit,
    Undo,
    Load,
    FrameSwitch,

    /// <summary>A task was created, assigned, prefilled, reopened or deleted. This adds no working time.</summary>
    Prepare,
}

/// <summary>The origin of an annotated object, from <c>data.source</c>.</summary>
enum ObjectSource : byte
{
    None,
    Manual,
    Model,
    Imported,

    /// <summary>An unrecognized value.</summary>
    Other,
}

static class EventActions
{
    public static EventAction Of(in ParsedEvent parsed, ReadOnlySpan<byte> body)
    {
        var field = parsed.Type switch
        {
            EventType.Annotation or EventType.TaskStatus => DataField.Type,
            EventType.ToolEfficiency => DataField.Action,
            _ => DataField.Unknown,
        };
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return field == DataField.Unknown || !JsonStrings.TryDecodeKey(parsed[field], body, scratch, out var name)
            ? EventAction.Other
            : parsed.Type switch
            {
                EventType.ToolEfficiency => ParseToolAction(name),
                EventType.TaskStatus => ParseTaskAction(name),
                _ => ParseAnnotationAction(name),
            };
    }

    public static ObjectSource SourceOf(in ParsedEvent parsed, ReadOnlySpan<byte> body)
    {
        var token = parsed[DataField.Source];
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return parsed.Type != EventType.Annotation
            || token.Kind != JsonTokenType.String
            || !JsonStrings.TryDecodeKey(token, body, scratch, out var name)
                ? ObjectSource.None
            : name.SequenceEqual("model"u8) ? ObjectSource.Model
            : name.SequenceEqual("manual"u8) ? ObjectSource.Manual
            : name.SequenceEqual("imported"u8) ? ObjectSource.Imported
            : ObjectSource.Other;
    }

    static EventAction ParseAnnotationAction(ReadOnlySpan<byte> name) =>
        name.Length switch
        {
            4 when name.SequenceEqual("save"u8) => EventAction.Save,
            6 when name.SequenceEqual("create"u8) => EventAction.Create,
            6 when name.SequenceEqual("update"u8) => EventAction.Update,
            6 when name.SequenceEqual("modify"u8) => EventAction.Modify,
            6 when name.SequenceEqual("delete"u8) => EventAction.Delete,
            8 when name.SequenceEqual("complete"u8) => EventAction.Complete,
            _ => EventAction.Other,
        };

    static EventAction ParseTaskAction(ReadOnlySpan<byte> name) =>
        name.Length switch
        {
            6 when name.SequenceEqual("submit"u8) => EventAction.Submit,
            6 when name.SequenceEqual("create"u8) || name.SequenceEqual("assign"u8) => EventAction.Prepare,
            6 when name.SequenceEqual("modify"u8) => EventAction.Modify,
            6 when name.SequenceEqual("reopen"u8) || name.SequenceEqual("delete"u8) => EventAction.Prepare,
            7 when name.SequenceEqual("prefill"u8) => EventAction.Prepare,
            8 when name.SequenceEqual("complete"u8) => EventAction.Complete,
            // Like a modification, a resubmission lowers first_pass_rate and doesn't add to the items metric.
            8 when name.SequenceEqual("resubmit"u8) => EventAction.Modify,
            _ => EventAction.Other,
        };

    static EventAction ParseToolAction(ReadOnlySpan<byte> name) =>
        name.Length switch
        {
            4 when name.SequenceEqual("undo"u8) => EventAction.Undo,
            4 when name.SequenceEqual("load"u8) => EventAction.Load,
            4 when name.SequenceEqual("save"u8) => EventAction.Save,
            12 when name.SequenceEqual("frame_switch"u8) => EventAction.FrameSwitch,
            // The names in Xtreme1's efficiency SDK.
            9 when name.SequenceEqual("text_load"u8) => EventAction.Load,
            10 when name.SequenceEqual("image_load"u8) => EventAction.Load,
            19 when name.SequenceEqual("point_cloud_loading"u8) => EventAction.Load,
            15 when name.SequenceEqual("annotation_save"u8) => EventAction.Save,
            _ => EventAction.Other,
        };
}
