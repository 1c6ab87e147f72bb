using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Efficiency;

/// <param name="PreviousWindow">Null for an open window.</param>
/// <param name="Dates">The first day of each bucket. Empty without bucket.</param>
/// <param name="Series">The values for each entry of dates.</param>
/// <param name="Groups">The tools or annotation types with the most events in the window. Empty without group_by.</param>
/// <param name="GroupsOmitted">The number of further groups. The totals include them.</param>
/// <param name="EarlierWorkAt">The start of the last 15-minute bucket with active time before the window.</param>
sealed record EfficiencyReport(
    ReportWindow Window,
    ReportWindow? PreviousWindow,
    EfficiencyValues Current,
    EfficiencyValues? Previous,
    IReadOnlyList<DateOnly> Dates,
    IReadOnlyList<EfficiencyValues> Series,
    IReadOnlyList<EfficiencyGroup> Groups,
    int GroupsOmitted,
    DateTime? EarlierWorkAt,
    string Definitions = MetricDefinitions.Path
);

/// <param name="Name">Empty for events without a tool.</param>
sealed record EfficiencyGroup(string Name, EfficiencyValues Current, EfficiencyValues? Previous);

/// <summary>The number of timed completions and their median duration.</summary>
sealed record TimePerObject(long Count, double? P50Ms)
{
    internal static TimePerObject Of(LogLinearHistogram microseconds) =>
        new(microseconds.Count, microseconds.Percentile(0.5) / 1000);
}

/// <summary>
/// A selection of <see cref="MetricValues"/>, and the values that docs/rules/time-and-work.md defines for this report.
/// </summary>
sealed class EfficiencyValues(MetricValues values, WorkSums work, IEnumerable<MetricValues>? people)
{
    public double? ActiveTimeS { get; } = values.ActiveTimeS;
    public long AnnotationsCompleted { get; } = values.AnnotationsCompleted;
    public double? AnnotationsPerHour { get; } =
        work.ObjectTimes.Untimed > 0 ? ObjectPace.PerHour(people ?? [values]) : values.AnnotationsPerHour;
    public double? ReworkRate { get; } = values.ReworkRate;
    public double? FirstPassRate { get; } = values.FirstPassRate;
    public double? AssistRate { get; } = values.AssistRate;
    public double? AssistEditRate { get; } = values.AssistEditRate;
    public double? FpsP50 { get; } = values.FpsP50;
    public double? FpsP5 { get; } = values.FpsP5;
    public double? LoadP50Ms { get; } = values.LoadP50Ms;
    public double? LoadP95Ms { get; } = values.LoadP95Ms;
    public double? SaveP50Ms { get; } = values.SaveP50Ms;
    public double? SaveP95Ms { get; } = values.SaveP95Ms;
    public double? FrameSwitchP50Ms { get; } = values.FrameSwitchP50Ms;
    public double? FrameSwitchP95Ms { get; } = values.FrameSwitchP95Ms;
    public long Errors { get; } = values.Errors;

    public long ObjectsFromModel { get; } = work.FromModel;
    public long ObjectsWithoutTime { get; } = work.ObjectTimes.Untimed;
    public TimePerObject Measured { get; } = TimePerObject.Of(work.ObjectTimes.Measured);
    public TimePerObject Assisted { get; } = TimePerObject.Of(work.ObjectTimes.Assisted);
    public TimePerObject Manual { get; } = TimePerObject.Of(work.ObjectTimes.Manual);

    internal static EfficiencyValues Of(
        WorkSums work,
        TimeSums? time = null,
        IEnumerable<MetricValues>? people = null
    ) => new(new(work, time), work, people);
}
