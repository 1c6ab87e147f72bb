using Pipeline.Contracts.Labels;

namespace Pipeline.Contracts.Events;

/// <summary>Describes an event field for docs/reference/event-types.md and the JSON Schema.</summary>
/// <param name="Example">An example value, as JSON.</param>
/// <param name="Words">The allowed values, if the field is an enumeration.</param>
sealed record EventField(
    string Name,
    FieldKind Kind,
    bool Required,
    string Meaning,
    string Example,
    WordList? Words = null
)
{
    /// <summary>The JSON type (<c>object</c> or <c>array</c>) if the field isn't a scalar.</summary>
    public string? Structure { get; init; }

    /// <summary>The JSON Schema format of a string, such as <c>uuid</c>.</summary>
    public string? Format { get; init; }
}

/// <summary>The descriptions of event fields. <see cref="FieldRule"/> has the validation rules.</summary>
static class EventFields
{
    /// <summary>The top-level fields of an event.</summary>
    public static readonly EventField[] Own =
    [
        new("event_type", FieldKind.Key, true, "The kind of event.", "\"annotation\"", EventWords.Types),
        new(
            "timestamp",
            FieldKind.Key,
            true,
            "When the action ended, by the sender's clock, with a UTC offset.",
            "\"2026-12-10T10:00:00Z\""
        )
        {
            Format = "date-time",
        },
        new("user_id", FieldKind.Key, true, "The user who performed the action.", "\"ada\""),
        new("project_id", FieldKind.Key, true, "The project that the event belongs to.", "\"streets\""),
        new(
            "data",
            FieldKind.Text,
            true,
            "The details, which depend on event_type. Additional fields are stored too.",
            "{}"
        )
        {
            Structure = "object",
        },
        new(
            "event_id",
            FieldKind.Key,
            false,
            "A UUID. Events with the same id are stored once. If omitted, it is derived from the batch, the event's position in it and its bytes.",
            "\"0190a2c4-5b1e-7c3d-8a5f-0123456789ab\""
        )
        {
            Format = "uuid",
        },
        new("task_id", FieldKind.Key, false, "The annotation task that the event belongs to.", "\"task-7\""),
        new("session_id", FieldKind.Key, false, "The sender's session. No metric uses it.", "\"s-1\""),
        new(
            "tool",
            FieldKind.Key,
            false,
            "The application that the user works in. Defaults to the batch's tool.",
            "\"image-tool\""
        ),
        new("metadata", FieldKind.Text, false, "Any other data that the sender wants to store.", "{}")
        {
            Structure = "object",
        },
    ];

    /// <summary>Returns the fields of <c>data</c> for an event type.</summary>
    public static IEnumerable<EventField> Of(EventType type) =>
        FieldRule
            .GetRules(type)
            .Select(rule =>
            {
                var (meaning, example) = Describe(type, rule.Field);
                return new EventField(
                    rule.Field.Name(),
                    rule.Kind,
                    rule.Required,
                    meaning,
                    example,
                    rule.AllowedValues
                );
            })
            .Concat(type == EventType.Label ? LabelSchema.Fields : []);

    static (string Meaning, string Example) Describe(EventType type, DataField field) =>
        (type, field) switch
        {
            (EventType.Annotation, DataField.Type) => ("What was done to the object.", "\"create\""),
            (EventType.TaskStatus, DataField.Type) => ("What happened to the task.", "\"submit\""),
            (EventType.Error, DataField.Type) => ("The kind of error.", "\"network\""),
            (_, DataField.AnnotationType) => ("The kind of object: box, polygon, mask …", "\"box\""),
            (_, DataField.Duration) => ("The duration in ms, ending at `timestamp`.", "5000"),
            (_, DataField.Success) => ("Whether the action succeeded.", "true"),
            (_, DataField.ObjectId) => (
                "The object's id. An object with an id counts once, however often it is changed.",
                "\"o-1\""
            ),
            (_, DataField.Source) => ("How the object was created.", "\"manual\""),
            (_, DataField.Error) => ("Why the action failed.", "\"out of memory\""),
            (_, DataField.TaskId) => ("The annotation task's id.", "\"task-7\""),
            (_, DataField.Assignee) => ("For `assign`: the `user_id` of the person who gets the task.", "\"ada\""),
            (_, DataField.SubmissionId) => (
                "Identifies one person's work on a task that several people annotate. It must not name the person. An invalid value is ignored.",
                "\"annotation-31\""
            ),
            (_, DataField.Reset) => (
                "For `create`: `true` starts a new task even if the id is known. Any other value is ignored.",
                "true"
            ),
            (_, DataField.AnnotationCount) => ("The number of annotations in the task.", "12"),
            (_, DataField.Tool) => ("The tool within the application.", "\"brush\""),
            (EventType.ToolEfficiency, DataField.Action) => (
                "What was done with the tool, as free text. Metrics use `load`, `frame_switch`, `save` and `undo`.",
                "\"frame_switch\""
            ),
            (_, DataField.Action) => ("What the user did, as free text.", "\"click\""),
            (_, DataField.Element) => ("The page element that was used.", "\"#save\""),
            (_, DataField.Count) => ("The number of repetitions.", "1"),
            (_, DataField.Unattended) => (
                "`true` if it happened without the user, for example on a timer. The event then earns no time. Any other value is ignored.",
                "true"
            ),
            (_, DataField.Fps) => ("Frames per second.", "60"),
            (_, DataField.MemoryUsage) => ("Memory in use, in MB.", "512"),
            (_, DataField.CpuUsage) => ("CPU usage, in %.", "35"),
            (_, DataField.RenderTime) => ("Time to draw a frame, in ms.", "12.5"),
            (_, DataField.NetworkLatency) => ("Network round-trip time, in ms.", "40"),
            (_, DataField.LoadTime) => ("Time to load, in ms.", "800"),
            (_, DataField.Message) => ("The error message.", "\"request timed out\""),
            (_, DataField.Severity) => ("The severity of the error.", "\"high\""),
            (_, DataField.Fingerprint) => ("An id shared by errors with the same cause.", "\"timeout-save\""),
            (_, DataField.Name) => (
                "What happened. Any other fields can be measured, grouped and filtered.",
                "\"lidar_frame_loaded\""
            ),
            _ => throw new ArgumentOutOfRangeException(nameof(field), field, "The field has no description."),
        };
}
