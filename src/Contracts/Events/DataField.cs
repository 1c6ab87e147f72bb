using System.Runtime.CompilerServices;

namespace Pipeline.Contracts.Events;

/// <summary>The known fields of an event's <c>data</c>. Other fields are preserved but not interpreted.</summary>
enum DataField : sbyte
{
    Unknown = -1,
    Type,
    AnnotationType,
    Duration,
    Success,
    ObjectId,
    Source,
    Error,
    TaskId,
    AnnotationCount,
    Tool,
    Action,
    Element,
    Count,
    Fps,
    MemoryUsage,
    CpuUsage,
    RenderTime,
    NetworkLatency,
    LoadTime,
    Message,
    Severity,
    Fingerprint,
    Assignee,

    /// <summary>The idle time during an annotation. The event's duration excludes it.</summary>
    IdleMs,

    /// <summary>The running total of time spent on the object. It applies only to imported events.</summary>
    TotalMs,

    /// <summary>True if the duration wasn't measured and is only a placeholder for the required field.</summary>
    DurationUnknown,

    /// <summary>Identifies one person's work on a task that several people annotate.</summary>
    SubmissionId,

    /// <summary>True if a <c>create</c> event starts a new task even though the task id already exists.</summary>
    Reset,

    /// <summary>The event's share of the working time in a spreadsheet row. For imported events only.</summary>
    StatedMs,

    /// <summary>True if the spreadsheet row had no time of day. Requires <see cref="StatedMs"/>.</summary>
    TimeUnknown,

    /// <summary>The part of a spreadsheet row's duration that doesn't fit between its start and end.</summary>
    StatedExtraMs,

    /// <summary>The name of a custom event.</summary>
    Name,

    /// <summary>True if an interaction or a tool's action happened without the user. It then takes no time.</summary>
    Unattended,
}

static class DataFields
{
    public const int Count = 33;

    static readonly string[] Names =
    [
        "type",
        "annotationType",
        "duration",
        "success",
        "objectId",
        "source",
        "error",
        "taskId",
        "annotationCount",
        "tool",
        "action",
        "element",
        "count",
        "fps",
        "memory_usage",
        "cpu_usage",
        "render_time",
        "network_latency",
        "load_time",
        "message",
        "severity",
        "fingerprint",
        "assignee",
        "idleMs",
        "totalMs",
        "durationUnknown",
        "submissionId",
        "reset",
        "statedMs",
        "timeUnknown",
        "statedExtraMs",
        "name",
        "unattended",
    ];

    static readonly string[] Paths = [.. Names.Select(n => "data." + n)];
    static readonly byte[][] Utf8Names = [.. Names.Select(System.Text.Encoding.UTF8.GetBytes)];

    /// <summary>The fields grouped by name length, so that a lookup compares only a few candidates.</summary>
    static readonly DataField[][] ByLength =
    [
        .. Enumerable
            .Range(0, 17)
            .Select(length =>
                Enumerable.Range(0, Count).Where(i => Names[i].Length == length).Select(i => (DataField)i).ToArray()
            ),
    ];

    public static string Name(this DataField field) => Names[(int)field];

    /// <summary>Returns the field's path for error messages, such as <c>data.duration</c>.</summary>
    public static string Path(this DataField field) => Paths[(int)field];

    /// <summary>
    /// Returns whether an invalid value of the field is ignored instead of rejected, unless the event's type
    /// requires it. Stored events have such values, and a replay must not turn them into dead letters.
    /// </summary>
    public static bool IsLenient(this DataField field) =>
        field
            is DataField.SubmissionId
                or DataField.Reset
                or DataField.StatedMs
                or DataField.TimeUnknown
                or DataField.StatedExtraMs
                or DataField.Name
                or DataField.Unattended;

    public static DataField Parse(ReadOnlySpan<byte> name)
    {
        if (name.Length < ByLength.Length)
            foreach (var field in ByLength[name.Length])
                if (name.SequenceEqual(Utf8Names[(int)field]))
                    return field;
        return DataField.Unknown;
    }
}

/// <summary>The position of a JSON token in a buffer. It avoids allocating a string until one is needed.</summary>
/// <param name="Start">The offset of the first byte. For a string, this is after the opening quote.</param>
/// <param name="Length">The length in bytes, before unescaping.</param>
readonly record struct Token(int Start, int Length, JsonTokenType Kind, bool Escaped)
{
    public bool Exists => Kind != JsonTokenType.None;

    public ReadOnlySpan<byte> Raw(ReadOnlySpan<byte> body) => body.Slice(Start, Length);
}

[InlineArray(DataFields.Count)]
struct DataTokens
{
    Token _first;
}
