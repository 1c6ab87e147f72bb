using System.Text.Json.Serialization;

namespace Pipeline.Sinks.Schedules;

/// <summary>A schedule has the highest state of its groups.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ScheduleState>))]
enum ScheduleState : short
{
    [JsonStringEnumMemberName("new")]
    New,

    [JsonStringEnumMemberName("no_data")]
    NoData,

    [JsonStringEnumMemberName("ok")]
    Ok,

    [JsonStringEnumMemberName("firing")]
    Firing,

    [JsonStringEnumMemberName("failing")]
    Failing,
}

/// <summary>What one job of a schedule is about.</summary>
/// <param name="Group">A key and its value, such as <c>data.sensor=front</c>.</param>
sealed record Subject(string? ProjectId, string? UserId, string? Group)
{
    /// <summary>All events that the schedule selects, or its whole run.</summary>
    public static readonly Subject Whole = new(null, null, null);

    /// <summary>Returns the words that follow a metric in a sentence.</summary>
    public string Describe() =>
        (Group is null ? "" : $" with {Group}")
        + (UserId is null ? "" : $" of the user \"{UserId}\"")
        + (ProjectId is null ? "" : $" in the project \"{ProjectId}\"");
}

/// <summary>The state of one subject after a schedule's latest run.</summary>
/// <param name="Reason">
/// It names the subject only if the state is firing, because other reasons reach health checks.
/// </param>
sealed record GroupState(Subject Subject, ScheduleState State, string Reason)
{
    /// <summary>
    /// The summary of the subject's alert. A subject that was firing keeps it for a while if it fails.
    /// </summary>
    public string? Alert { get; init; }

    public DateTime? AlertSince { get; init; }

    /// <summary>When a kept alert ends. Null while runs confirm it.</summary>
    public DateTime? AlertUntil { get; init; }

    /// <summary>Set only by a schedule that watches for silence.</summary>
    public DateTime? LastEventAt { get; init; }

    public ScheduleChart? Chart { get; init; }

    /// <summary>The data behind <see cref="Alert"/>.</summary>
    public AlertFinding? Finding { get; init; }

    /// <summary>Null unless the schedule's input is one column of buckets.</summary>
    public JudgedBuckets? Judged { get; init; }
}

/// <summary>A subject's whole window as a run last judged it, so that the next one notices a change.</summary>
/// <param name="Values">The buckets that have a value, by their start.</param>
/// <param name="Reported">The unusual buckets that have fired.</param>
sealed record JudgedBuckets(DateTime DueAt, Dictionary<DateTime, double> Values, IReadOnlyList<DateTime> Reported);

/// <summary>The newest values that a schedule judged.</summary>
/// <param name="Anomalies">The times of the unusual values.</param>
/// <param name="Low">The lower limit of normal values, if there is one.</param>
/// <param name="High">The upper limit of normal values, if there is one.</param>
/// <param name="Dates">The dates of the times in the schedule's time zone, if they start days or weeks.</param>
sealed record ScheduleChart(
    IReadOnlyList<DateTime> Times,
    IReadOnlyList<double?> Values,
    IReadOnlyList<DateTime> Anomalies,
    double? Low,
    double? High,
    IReadOnlyList<string>? Dates = null
)
{
    public const int PointsMax = 120;
}
