using System.Text.Json.Serialization;

namespace Pipeline.Sinks.Schedules;

[JsonConverter(typeof(JsonStringEnumConverter<FindingKind>))]
enum FindingKind
{
    [JsonStringEnumMemberName("value")]
    Value,

    [JsonStringEnumMemberName("share")]
    Share,

    [JsonStringEnumMemberName("silence")]
    Silence,

    /// <summary>The value is the number of silent groups that have no state of their own.</summary>
    [JsonStringEnumMemberName("unlisted")]
    Unlisted,
}

/// <summary>Why a group fires, for readers with another language or time zone.</summary>
/// <param name="Text">The part of the reason that says the same in English.</param>
/// <param name="At">The start of the unusual bucket, or the time of a silent group's newest event.</param>
/// <param name="Limit">The limit that the value passed, if any. For a silence, it is in minutes.</param>
/// <param name="Date">The local date on which the bucket starts, if it is a day or a week.</param>
/// <param name="IsLate">Whether the bucket changed after a run had judged it. It then fires for one run.</param>
sealed record AlertFinding(
    string Text,
    Subject Subject,
    FindingKind Kind,
    DateTime? At,
    double? Value,
    double? Limit,
    string? Date = null,
    bool IsLate = false
);
