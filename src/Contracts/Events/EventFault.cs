namespace Pipeline.Contracts.Events;

/// <summary>The error code of an unprocessed record, used in responses, dead letters and metric labels.</summary>
enum FaultReason : byte
{
    None = 0,
    MalformedJson,
    InvalidUtf8,
    InvalidString,
    NotAnObject,
    TooDeep,
    TooLarge,
    DuplicateField,
    MissingField,
    WrongType,
    InvalidValue,
    InvalidLength,
    ControlCharacter,
    NumberOutOfRange,
    InvalidEventId,
    InvalidTimestamp,
    TimestampOutOfRange,
    InvalidHeader,
    ConflictingDuplicate,
    StoreRefused,
    InfluxRefused,
    KilledProcessor,
    ProcessorFailed,
    RetriesExhausted,
    UnreadableMessage,
    AnalysisRefused,
    NotFinite,
    SwitchedOff,
    UnsupportedFormat,
    InvalidLabel,
    TransformFailed,
}

/// <summary>
/// An error in an event, with the affected field if there is one. The field name always comes from the event schema,
/// never from the sender's input.
/// </summary>
readonly record struct EventFault(FaultReason Reason, string? Field = null)
{
    public static readonly EventFault None;

    public bool Exists => Reason != FaultReason.None;

    public string Code =>
        Reason switch
        {
            FaultReason.MalformedJson => "malformed_json",
            FaultReason.InvalidUtf8 => "invalid_utf8",
            FaultReason.InvalidString => "invalid_string",
            FaultReason.NotAnObject => "not_an_object",
            FaultReason.TooDeep => "too_deep",
            FaultReason.TooLarge => "too_large",
            FaultReason.DuplicateField => "duplicate_field",
            FaultReason.MissingField => "missing_field",
            FaultReason.WrongType => "wrong_type",
            FaultReason.InvalidValue => "invalid_value",
            FaultReason.InvalidLength => "invalid_length",
            FaultReason.ControlCharacter => "control_character",
            FaultReason.NumberOutOfRange => "number_out_of_range",
            FaultReason.InvalidEventId => "invalid_event_id",
            FaultReason.InvalidTimestamp => "invalid_timestamp",
            FaultReason.TimestampOutOfRange => "timestamp_out_of_range",
            FaultReason.InvalidHeader => "invalid_header",
            FaultReason.ConflictingDuplicate => "conflicting_duplicate",
            FaultReason.StoreRefused => "store_refused",
            FaultReason.InfluxRefused => "influx_refused",
            FaultReason.KilledProcessor => "killed_processor",
            FaultReason.ProcessorFailed => "processor_failed",
            FaultReason.RetriesExhausted => "retries_exhausted",
            FaultReason.UnreadableMessage => "unreadable_message",
            FaultReason.AnalysisRefused => "analysis_refused",
            FaultReason.NotFinite => "not_finite",
            FaultReason.SwitchedOff => "switched_off",
            FaultReason.UnsupportedFormat => "unsupported_format",
            FaultReason.InvalidLabel => "invalid_label",
            FaultReason.TransformFailed => "transform_failed",
            _ => "none",
        };

    static readonly Dictionary<string, FaultReason> ReasonsByCode = Enum.GetValues<FaultReason>()
        .ToDictionary(r => new EventFault(r).Code, StringComparer.Ordinal);

    /// <summary>Parses an error code. Returns <see cref="FaultReason.None"/> if the code is unknown.</summary>
    public static FaultReason ReasonOf(string code) => ReasonsByCode.GetValueOrDefault(code);

    /// <summary>A human-readable description. It never includes the sender's input.</summary>
    public string Detail =>
        Reason switch
        {
            FaultReason.MalformedJson => "The event is not valid JSON (RFC 8259).",
            FaultReason.InvalidUtf8 => "The event's bytes are not valid UTF-8.",
            FaultReason.InvalidString => "A string contains \\u0000 or an unpaired surrogate.",
            FaultReason.NotAnObject => $"{Field ?? "The event"} must be a JSON object.",
            FaultReason.TooDeep => $"The event is nested deeper than {EventLimits.DepthMax} levels.",
            FaultReason.TooLarge => $"The event is larger than {EventLimits.EventBytesMax} bytes.",
            FaultReason.DuplicateField => $"{Field} appears twice. Send each field once.",
            FaultReason.MissingField => $"{Field} is required.",
            FaultReason.WrongType => $"{Field} has the wrong JSON type.",
            FaultReason.InvalidValue => $"{Field} is not one of the values that the contract allows.",
            FaultReason.InvalidLength => $"{Field} must have 1 to {EventLimits.KeyCharactersMax} characters.",
            FaultReason.ControlCharacter => $"{Field} must not contain control characters.",
            FaultReason.NumberOutOfRange => "A number is outside the range of a 64-bit float.",
            FaultReason.InvalidEventId => "event_id must be a UUID of 36 characters and not all zeros.",
            FaultReason.InvalidTimestamp => "timestamp must be RFC 3339 with an offset, like 2024-01-01T00:00:00Z.",
            FaultReason.TimestampOutOfRange =>
                "timestamp is before the year 2000 or more than 24 hours after the event was received.",
            FaultReason.InvalidHeader => $"The header {Field ?? Topics.IngestHeaderName} cannot be read.",
            FaultReason.ConflictingDuplicate =>
                "An event with the same event_id but different content is already stored.",
            FaultReason.StoreRefused => "PostgreSQL rejected this event's data.",
            FaultReason.InfluxRefused => "InfluxDB rejected this event's point.",
            FaultReason.KilledProcessor => "Every process that tried to process this record crashed.",
            FaultReason.ProcessorFailed => "The processor failed on this record, and a retry would not help.",
            FaultReason.RetriesExhausted => "Every attempt failed, each with a transient error.",
            FaultReason.UnreadableMessage => "The message in the queue was written by another program.",
            FaultReason.NotFinite =>
                "The event contains NaN or Infinity, which is not valid JSON. Send null or omit the field.",
            FaultReason.SwitchedOff => "A traffic rule prevents this event from being stored.",
            FaultReason.UnsupportedFormat =>
                "The record is in a format that Pipeline can't read. Send one JSON object.",
            FaultReason.AnalysisRefused => "The analysis cannot be run as requested.",
            FaultReason.InvalidLabel => "The label is malformed or exceeds a limit.",
            FaultReason.TransformFailed => "The transform of a mapped topic raised an exception, hung or crashed.",
            _ => "",
        };
}
