using Pipeline.Features.People.Calendar;
using Pipeline.Features.Progress.Plans;
using Pipeline.Features.Statistics.Timesheets;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Progress.Attention;

/// <param name="Unfinished">Tasks that are to do, in work or returned.</param>
/// <param name="HandedIn">Tasks that are submitted, accepted or skipped.</param>
/// <param name="Planned">The total of the project's plan, if it has one.</param>
/// <param name="Reviewed">Verdicts in the last <see cref="TaskChecks.PaceDays"/> days.</param>
/// <param name="ReviewedLate">Those that took more than <see cref="TaskChecks.WaitDays"/> days.</param>
sealed record ProjectTaskCounts(
    string ProjectId,
    long Unfinished,
    long HandedIn,
    long? Planned,
    long Waiting,
    DateTime LastChangeAt,
    bool ReportsCreation,
    DateTime? FirstReviewAt,
    long Reviewed,
    long ReviewedLate,
    string? DoneWhen
)
{
    public bool NeedsReview => Plan.NeedsReview(DoneWhen, hasVerdicts: FirstReviewAt is not null);

    /// <summary>Whether annotators have nothing left to do. Only a plan or created tasks can show that.</summary>
    public bool IsFinished => Planned is { } total ? HandedIn >= total : ReportsCreation && Unfinished == 0;
}

/// <summary>A project's submitted tasks, or its started ones, that haven't changed for some days.</summary>
/// <param name="OverAWeek">Those that have been in their state for more than a week.</param>
/// <param name="HasVeryOld">Whether one has been in its state for <see cref="TaskChecks.VeryOldDays"/> days.</param>
/// <param name="Annotators">The people who started the tasks, or whose submissions were returned.</param>
sealed record IdleTasks(
    string ProjectId,
    bool IsSubmitted,
    long Count,
    long Returned,
    long OverAWeek,
    bool HasVeryOld,
    DateTime OldestAt,
    string[] OldestIds,
    string[] Annotators
);

/// <summary>The verdicts on a person's submissions of one week. Week 0 is the last seven days.</summary>
sealed record VerdictWeek(string ProjectId, string UserId, int Week, int Judged, int Accepted);

/// <summary>Everything that the checks look at.</summary>
/// <param name="DayStarts">The local midnights, oldest first. The last one starts the day that is in progress.</param>
/// <param name="ObjectsLeft">By project, for those with a plan in objects.</param>
sealed record TeamHistory(
    DateTime Now,
    TimeZoneInfo Zone,
    WorkSchedule Schedule,
    DateTime[] DayStarts,
    List<WorkDay> Work,
    List<ProjectTaskCounts> Projects,
    Dictionary<string, long> ObjectsLeft,
    List<IdleTasks> IdleTasks,
    List<VerdictWeek> Verdicts,
    Dictionary<string, string> ProjectNames,
    Dictionary<string, string> UserNames
)
{
    public int Today => DayStarts.Length - 1;

    public string ProjectName(string id) => ProjectNames.GetValueOrDefault(id, id);

    public string UserName(string id) => UserNames.GetValueOrDefault(id, id);

    /// <summary>The end of a phrase, such as " in Streets". Empty without a project.</summary>
    public string InProject(string? id) => id is null ? "" : $" in {ProjectName(id)}";

    public string DayName(int day) => $"{TimeZoneInfo.ConvertTimeFromUtc(DayStarts[day], Zone):dddd, d MMM}";

    /// <summary>Whether the team's calendar expects no work on a day.</summary>
    public bool IsFree(int day) => Schedule.IsWorking(DateOf(day)) == false;

    /// <summary>
    /// The earlier days that show what to expect of a day: its weekday in ordinary weeks from <paramref name="first"/>
    /// on, or <paramref name="workingDays"/> for an extra working day.
    /// </summary>
    public List<int> DaysLike(int day, int first, List<int> workingDays) =>
        Schedule.SpecialDates.GetValueOrDefault(DateOf(day))
            ? workingDays
            : [.. WorkDays.SameWeekdays(day, first).Where(d => !Schedule.SpecialDates.ContainsKey(DateOf(d)))];

    DateOnly DateOf(int day) => Periods.DateOf(DayStarts[day], Zone);

    public bool IsFinished(string projectId) =>
        ObjectsLeft.TryGetValue(projectId, out var left)
            ? left <= 0
            : Projects.Exists(p => p.ProjectId == projectId && p.IsFinished);

    /// <summary>The work in projects where more work is expected.</summary>
    public List<WorkDay> UnfinishedWork()
    {
        var finished = Work.Select(row => row.ProjectId).Distinct().Where(IsFinished).ToHashSet();
        return Work.FindAll(row => !finished.Contains(row.ProjectId));
    }
}
