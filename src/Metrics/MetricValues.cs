using System.ComponentModel;
using static Pipeline.Metrics.MetricAttribute;
using static Pipeline.Metrics.MetricGroup;
using static Pipeline.Metrics.MetricUnits;

namespace Pipeline.Metrics;

/// <summary>The metrics of one user, project or other group of events, in one window.</summary>
/// <remarks>
/// This is the only definition of each metric. Responses inherit these properties, and everything else finds them
/// through <see cref="MetricCatalog"/>. Their order is the order of columns in exports, so add new metrics at the end.
/// </remarks>
/// <param name="Time">Null if the query is by tool or annotation type, for which time is not recorded.</param>
record MetricValues(WorkSums Work, TimeSums? Time)
{
    [Description("Events of every type. Each event id counts once.")]
    [Metric(Experience, Count)]
    public long Events { get; } = Work.Events;

    [Description("Annotation events.")]
    [Metric(Annotation, Count)]
    public long TotalAnnotations { get; } = Work.Annotations;

    [Description("Total duration of annotation events.")]
    [Metric(Annotation, Milliseconds)]
    public double TotalTime { get; } = Work.AnnotationUs / UsPerMs;

    [Description("Mean duration of annotation events. events/stats returns 0 without data.")]
    [Metric(Annotation, Milliseconds, Formula = "total_time / annotation events with a known duration in range")]
    public double? AvgAnnotationTime { get; private init; } =
        Divide(Work.AnnotationUs / UsPerMs, Work.AnnotationDurations);

    [Description(
        "Time spent working. A 10-second slot is active if an annotation, tool_efficiency, user_interaction or "
            + "task_status event occupies it, or if it lies between two such slots that are at most gap_s apart."
    )]
    [Metric(Activity, Seconds, Formula = "10 s × active slots that start in the window", NeedsTime = true)]
    public double? ActiveTimeS { get; } = Time?.ActiveSeconds;

    [Description(
        "Time spent in sessions. Computed like active_time_s, but from events of every type and with gaps of up "
            + "to session_gap_s (30 minutes)."
    )]
    [Metric(Activity, Seconds, Formula = "10 s × session slots that start in the window", NeedsTime = true)]
    public double? SessionTimeS { get; } = Time?.SessionSeconds;

    [Description("Session time without activity.")]
    [Metric(Activity, Seconds, Formula = "session_time_s − active_time_s", NeedsTime = true)]
    public double? IdleTimeS { get; } = Time?.IdleSeconds;

    [Description("Share of session time without activity. events/stats returns 0 without data.")]
    [Metric(Activity, Ratio, Formula = "idle_time_s / session_time_s", NeedsTime = true)]
    public double? IdleRatio { get; private init; } = Divide(Time?.IdleSeconds, Time?.SessionSeconds);

    [Description("Unbroken runs of session slots. A session counts where its first slot starts.")]
    [Metric(Activity, Count, NeedsTime = true)]
    public long? Sessions { get; } = Time?.Sessions;

    [Description("Users with any active time.")]
    [Metric(Activity, Count, Formula = "users with active_time_s > 0", NeedsTime = true)]
    public long? ActiveUsers { get; } = Time?.ActiveUsers;

    [Description(
        "Completions: successful annotation events of type create or complete. An object counts once, at its "
            + "first completion. Without an object id, every completion counts."
    )]
    [Metric(Annotation, Count)]
    public long AnnotationsCompleted { get; } = Work.Completed;

    [Description(
        "Objects added, minus those that were deleted again. The first completion of an object adds it, and its "
            + "first successful delete subtracts it if it was ever added. Without an object, each create adds one and "
            + "each delete subtracts one."
    )]
    [Metric(Annotation, Count, Formula = "objects added − added objects deleted")]
    public long NetAnnotations { get; } = Work.Net;

    [Description("Annotations completed per hour of active time. Null with less than 60 s of active time.")]
    [Metric(Annotation, PerHour, Formula = "annotations_completed / (active_time_s / 3600)", NeedsTime = true)]
    public double? AnnotationsPerHour { get; } = Hourly(Work.Completed, Time);

    [Description(
        "Median duration of completions. Every completion with a duration above 0 counts, not only the first of "
            + "an object."
    )]
    [Metric(Annotation, Milliseconds, Formula = R7)]
    public double? TimePerObjectP50Ms { get; } = Work.CompletionTimes.Percentile(0.5) / UsPerMs;

    [Description("90th percentile of the duration of completions.")]
    [Metric(Annotation, Milliseconds, Formula = R7)]
    public double? TimePerObjectP90Ms { get; } = Work.CompletionTimes.Percentile(0.9) / UsPerMs;

    [Description("Mean duration of completions.")]
    [Metric(Annotation, Milliseconds, Formula = "total duration / completions with a duration above 0")]
    public double? TimePerObjectMeanMs { get; } = Divide(Work.CompletionUs / UsPerMs, Work.TimedCompletions);

    /// <summary>The number of durations in that mean. It isn't a metric.</summary>
    internal long TimedCompletions { get; } = Work.TimedCompletions;

    [Description("Share of annotation events that succeeded.")]
    [Metric(Annotation, Ratio, Formula = "successful annotation events / annotation events")]
    public double? SuccessRate { get; } = Divide(Work.AnnotationsSucceeded, Work.Annotations);

    [Description(
        "Share of saves that succeeded. Saves are annotation events of type save and tool_efficiency events with "
            + "the action save."
    )]
    [Metric(Annotation, Ratio, Formula = "successful saves / saves")]
    public double? SaveSuccessRate { get; } = Divide(Work.SavesSucceeded, Work.Saves);

    [Description(
        "Share of saved objects that anyone updated, modified or deleted after the first successful save. An "
            + "object counts at that save."
    )]
    [Metric(Annotation, Ratio, Formula = "objects changed after their first save / objects saved")]
    public double? ReworkRate { get; } = Divide(Work.ObjectsReworked, Work.ObjectsSaved);

    [Description("How often work is undone. Undos are tool_efficiency events with the action undo.")]
    [Metric(Annotation, Ratio, Formula = "undos / (undos + annotation events)")]
    public double? UndoRate { get; } = Divide(Work.Undos, Work.Undos + Work.Annotations);

    [Description(
        "Share of submitted tasks with exactly one submit event and no modify or resubmit event after it. A task "
            + "counts at its first submit, once for each submission id."
    )]
    [Metric(Annotation, Ratio, Formula = "tasks submitted once and not modified / tasks with a submit")]
    public double? FirstPassRate { get; } = Divide(Work.TasksFirstPass, Work.TasksSubmitted);

    [Description("Share of objects whose first completion came from a model.")]
    [Metric(
        Annotation,
        Ratio,
        Formula = "objects first completed with source = model / objects first completed with any source"
    )]
    public double? AssistRate { get; } = Divide(Work.FromModel, Work.Sourced);

    [Description("Share of objects from a model that were changed after their first completion.")]
    [Metric(
        Annotation,
        Ratio,
        Formula = "objects from a model that were changed afterwards / objects first completed with source = model"
    )]
    public double? AssistEditRate { get; } = Divide(Work.FromModelChanged, Work.FromModel);

    [Description(
        "Tasks with a submit or complete event. A task counts once for each submission id, at the first of these events."
    )]
    [Metric(Annotation, Count)]
    public long Items { get; } = Work.Items;

    [Description("Items per hour of active time. Null with less than 60 s of active time.")]
    [Metric(Annotation, PerHour, Formula = "items / (active_time_s / 3600)", NeedsTime = true)]
    public double? ItemsPerHour { get; } = Hourly(Work.Items, Time);

    [Description("Active time per item.")]
    [Metric(Annotation, Seconds, Formula = "active_time_s / items", NeedsTime = true)]
    public double? TimePerItemS { get; } = Divide(Time?.ActiveSeconds, Work.Items);

    [Description("Median duration of tool_efficiency events with the action load.")]
    [Metric(Experience, Milliseconds, Formula = R7)]
    public double? LoadP50Ms { get; } = Work.LoadTimes.Percentile(0.5) / UsPerMs;

    [Description("95th percentile of the duration of load actions.")]
    [Metric(Experience, Milliseconds, Formula = R7)]
    public double? LoadP95Ms { get; } = Work.LoadTimes.Percentile(0.95) / UsPerMs;

    [Description("Median duration of tool_efficiency events with the action frame_switch.")]
    [Metric(Experience, Milliseconds, Formula = R7)]
    public double? FrameSwitchP50Ms { get; } = Work.FrameSwitchTimes.Percentile(0.5) / UsPerMs;

    [Description("95th percentile of the duration of frame_switch actions.")]
    [Metric(Experience, Milliseconds, Formula = R7)]
    public double? FrameSwitchP95Ms { get; } = Work.FrameSwitchTimes.Percentile(0.95) / UsPerMs;

    [Description("Median duration of tool_efficiency events with the action save.")]
    [Metric(Experience, Milliseconds, Formula = R7)]
    public double? SaveP50Ms { get; } = Work.SaveTimes.Percentile(0.5) / UsPerMs;

    [Description("95th percentile of the duration of save actions.")]
    [Metric(Experience, Milliseconds, Formula = R7)]
    public double? SaveP95Ms { get; } = Work.SaveTimes.Percentile(0.95) / UsPerMs;

    [Description("5th percentile of data.fps in performance events. Values from 0 to 1,000,000 count.")]
    [Metric(Experience, Fps, Formula = R7)]
    public double? FpsP5 { get; } = Work.Fps.Percentile(0.05) / 1e6;

    [Description("Median of data.fps in performance events.")]
    [Metric(Experience, Fps, Formula = R7)]
    public double? FpsP50 { get; } = Work.Fps.Percentile(0.5) / 1e6;

    [Description("Error events.")]
    [Metric(Experience, Count)]
    public long Errors { get; } = Work.Errors;

    [Description("Error events per hour of active time. Null with less than 60 s of active time.")]
    [Metric(Experience, PerHour, Formula = "errors / (active_time_s / 3600)", NeedsTime = true)]
    public double? ErrorsPerHour { get; } = Hourly(Work.Errors, Time);

    [Description(
        "Events whose duration is out of range. Their durations are left out of every sum, mean, percentile and slot."
    )]
    [Metric(Experience, Count)]
    public long DurationOutliers { get; } = Work.DurationOutliers;

    [Description(
        "Submissions, counted for the submitter. Unlike in items, a task that is submitted again counts again."
    )]
    [Metric(Verdicts, Count)]
    public long TasksSubmitted { get; } = Work.Submissions;

    [Description(
        "Submissions with a verdict, counted for the submitter at the time of the submission. A task that is "
            + "returned twice and then accepted counts three times."
    )]
    [Metric(Verdicts, Count, Formula = "tasks_accepted + tasks_fixed + tasks_returned")]
    public long TasksJudged { get; } = Work.TasksJudged;

    [Description("Submissions that were accepted unchanged.")]
    [Metric(Verdicts, Count)]
    public long TasksAccepted { get; } = Work.TasksAccepted;

    [Description(
        "Submissions that were accepted after a fix: between the submission and the verdict, someone else "
            + "submitted the task again, or added, changed or deleted one of its objects. "
            + "A review_fix event also marks a fix."
    )]
    [Metric(Verdicts, Count)]
    public long TasksFixed { get; } = Work.TasksFixed;

    [Description("Submissions that were returned. A task that is returned twice counts twice.")]
    [Metric(Verdicts, Count)]
    public long TasksReturned { get; } = Work.TasksReturned;

    [Description("Share of judged submissions that were accepted, with or without a fix.")]
    [Metric(Verdicts, Ratio, Formula = "(tasks_accepted + tasks_fixed) / tasks_judged")]
    public double? AcceptanceRate { get; } = Divide(Work.TasksAccepted + Work.TasksFixed, Work.TasksJudged);

    [Description("Times that a task became skipped, counted for the user who skipped it.")]
    [Metric(Verdicts, Count)]
    public long TasksSkipped { get; } = Work.TasksSkipped;

    [Description(
        "Judged submissions, counted for the reviewer who gave the last verdict, at the time of that verdict."
    )]
    [Metric(Verdicts, Count, Formula = "reviews_accepted + reviews_fixed + reviews_returned")]
    public long TasksReviewed { get; } = Work.ReviewsAccepted + Work.ReviewsFixed + Work.ReviewsReturned;

    [Description("Submissions that the reviewer accepted unchanged.")]
    [Metric(Verdicts, Count)]
    public long ReviewsAccepted { get; } = Work.ReviewsAccepted;

    [Description("Submissions that the reviewer accepted after a fix by anyone but the submitter.")]
    [Metric(Verdicts, Count)]
    public long ReviewsFixed { get; } = Work.ReviewsFixed;

    [Description("Submissions that the reviewer returned.")]
    [Metric(Verdicts, Count)]
    public long ReviewsReturned { get; } = Work.ReviewsReturned;

    [Description(
        "Tasks that were first submitted in the window and have any annotating time, counted for the user who "
            + "made that submission."
    )]
    [Metric(TaskTime, Count, NeedsTime = true)]
    public long? TasksTimed { get; } = Time is null ? null : Work.TaskTimes.Count;

    [Description(
        "Median annotating time of the tasks in tasks_timed. It includes every user's time, also before and "
            + "after the window, but no reviewing time."
    )]
    [Metric(TaskTime, Seconds, Formula = R7, NeedsTime = true)]
    public double? TaskTimeP50S { get; } = Work.TaskTimes.Percentile(0.5);

    [Description("90th percentile of the annotating time per task.")]
    [Metric(TaskTime, Seconds, Formula = R7, NeedsTime = true)]
    public double? TaskTimeP90S { get; } = Work.TaskTimes.Percentile(0.9);

    [Description("Mean annotating time per task.")]
    [Metric(TaskTime, Seconds, Formula = "total annotating time / tasks_timed", NeedsTime = true)]
    public double? TaskTimeMeanS { get; } = Divide(Work.TaskTimes.Sum, Work.TaskTimes.Count);

    [Description(
        "Tasks that were first submitted in the window and have any reviewing time, counted for the user who "
            + "made that submission."
    )]
    [Metric(TaskTime, Count, NeedsTime = true)]
    public long? ReviewsTimed { get; } = Time is null ? null : Work.ReviewTimes.Count;

    [Description("Median time that other users spent reviewing a task in reviews_timed.")]
    [Metric(TaskTime, Seconds, Formula = R7, NeedsTime = true)]
    public double? ReviewTimeP50S { get; } = Work.ReviewTimes.Percentile(0.5);

    [Description("90th percentile of the reviewing time per task.")]
    [Metric(TaskTime, Seconds, Formula = R7, NeedsTime = true)]
    public double? ReviewTimeP90S { get; } = Work.ReviewTimes.Percentile(0.9);

    [Description("Mean reviewing time per task.")]
    [Metric(TaskTime, Seconds, Formula = "total reviewing time / reviews_timed", NeedsTime = true)]
    public double? ReviewTimeMeanS { get; } = Divide(Work.ReviewTimes.Sum, Work.ReviewTimes.Count);

    /// <summary>The active time below which a rate per hour would be mostly noise.</summary>
    public const double HourlyActiveSecondsMin = 60;

    const double UsPerMs = 1000;

    // These replace the properties that the record would generate, so that it does not keep the large sums alive.
    WorkSums Work => throw new NotSupportedException();
    TimeSums? Time => throw new NotSupportedException();

    /// <summary>
    /// Clients of Xtreme1's efficiency service read two metrics as numbers, so these are 0 without data.
    /// </summary>
    public MetricValues ForXtreme1Clients() =>
        this with
        {
            AvgAnnotationTime = AvgAnnotationTime ?? 0,
            IdleRatio = SessionTimeS is null ? null : IdleRatio ?? 0,
        };

    static double? Divide(double? part, double? whole) => whole == 0 ? null : part / whole;

    static double? Hourly(long count, TimeSums? time) =>
        time?.ActiveSeconds >= HourlyActiveSecondsMin ? count / (time.Value.ActiveSeconds / 3600) : null;
}
