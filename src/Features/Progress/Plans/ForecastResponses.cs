using Pipeline.Features.Statistics.Completeness;

namespace Pipeline.Features.Progress.Plans;

/// <param name="Status">late, at_risk, unknown, on_track, no_deadline or finished.</param>
/// <param name="Unit">What total, done, left and pace count: objects if the plan has total_objects, or else tasks.</param>
/// <param name="DoneWhen">accepted or submitted, as in a plan. Skipped tasks are always done.</param>
/// <param name="KnownTasks">The tasks that events have named and that aren't deleted.</param>
/// <param name="Total">The plan's total, or else the known tasks if the tool reports created tasks, or else null.</param>
/// <param name="WaitingForReview">Null if submitted tasks are done.</param>
/// <param name="Pace">Null if there is too little history or no progress.</param>
/// <param name="Work">Null if the project has tasks and its unit is tasks.</param>
sealed record ProjectProgress(
    string ProjectId,
    string? ProjectName,
    string Status,
    Plan Plan,
    string Unit,
    string DoneWhen,
    long KnownTasks,
    long? Total,
    long Done,
    long? Left,
    long? WaitingForReview,
    Pace? Pace,
    Forecast Forecast,
    ProjectWork? Work = null
)
{
    /// <summary>
    /// The last day with work, if that work came from a file and the day is over. Later days are unknown.
    /// </summary>
    public DateOnly? DataUntil { get; init; }
}

/// <summary>A project's metrics since its first event.</summary>
/// <param name="ActiveTimeS">Null for a client, or if the objects came without any time.</param>
/// <param name="AnnotationsPerHour">Without the people who have mostly counts. Null if active_time_s is null.</param>
/// <param name="PayableHours">The hours as on a timesheet. Null if active_time_s is null.</param>
sealed record ProjectWork(
    long AnnotationsCompleted,
    double? ActiveTimeS,
    double? AnnotationsPerHour,
    double? PayableHours = null
);

/// <param name="PerDay">The mean number of tasks or objects finished on a working day.</param>
/// <param name="NeededPerDay">
/// The pace that meets the due date. Null without a total or a working day until then, or if days aren't imported yet.
/// </param>
/// <param name="WorkingDays">The number of working days that the pace is based on.</param>
/// <param name="Weekdays">The team's working weekdays, such as monday.</param>
sealed record Pace(double PerDay, double? NeededPerDay, int WorkingDays, IReadOnlyList<string> Weekdays);

/// <param name="Code">
/// ok, or why there are no dates: nothing_left, no_total, no_progress, not_imported or too_little_history.
/// </param>
/// <param name="FinishP10">
/// The start of the range. It aims at 80 %, but holds the true date about 70 % of the time.
/// </param>
/// <param name="FinishP50">The expected finish date.</param>
/// <param name="FinishP90">The end of that range.</param>
/// <param name="OnTimeChance">
/// The chance of finishing by the end of the due date, from 0.1 to 0.9, or 0 once it has passed.
/// </param>
sealed record Forecast(
    string Code,
    DateOnly? FinishP10 = null,
    DateOnly? FinishP50 = null,
    DateOnly? FinishP90 = null,
    double? OnTimeChance = null
);

/// <summary>The tasks or objects that were done at the end of a day. Today's number is still growing.</summary>
sealed record PastDay(DateOnly Date, long Done);

/// <summary>The tasks or objects that are expected to be done at the end of a day, with their likely range.</summary>
sealed record FutureDay(DateOnly Date, long DoneP10, long DoneP50, long DoneP90);

/// <param name="Today">The first day that isn't over.</param>
/// <param name="History">At most 90 days, and today.</param>
/// <param name="Projection">
/// From today, or from the day after data_until, to the end of the range, and at most 26 weeks.
/// </param>
/// <param name="TasksCompleteFrom">Null if no task data is missing.</param>
/// <param name="IsComplete">Whether incomplete_reasons is empty. If not, counts, dates and statuses are provisional.</param>
sealed record ProjectForecast(
    DateOnly Today,
    ProjectProgress Project,
    IReadOnlyList<PastDay> History,
    IReadOnlyList<FutureDay> Projection,
    DateTime? TasksCompleteFrom,
    DateTime? TasksCompleteTo,
    bool IsComplete,
    IReadOnlyList<IncompleteReason> IncompleteReasons
);

/// <summary>The number of projects with each status.</summary>
sealed record ProjectCounts(int Late, int AtRisk, int Unknown, int OnTrack, int NoDeadline, int Finished);

/// <param name="Today">The first day that isn't over.</param>
/// <param name="Projects">By status, starting with late, and then by due date and name.</param>
/// <param name="TasksCompleteFrom">Null if no task data is missing.</param>
/// <param name="IsComplete">Whether incomplete_reasons is empty. If not, counts, dates and statuses are provisional.</param>
sealed record ProjectOverview(
    DateOnly Today,
    ProjectCounts Counts,
    IReadOnlyList<ProjectProgress> Projects,
    DateTime? TasksCompleteFrom,
    DateTime? TasksCompleteTo,
    bool IsComplete,
    IReadOnlyList<IncompleteReason> IncompleteReasons
);
