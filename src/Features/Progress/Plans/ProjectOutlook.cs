using Pipeline.Features.People.Calendar;

namespace Pipeline.Features.Progress.Plans;

/// <summary>Compares a project's history with its plan, as docs/team/progress.md defines it.</summary>
sealed class ProjectOutlook
{
    public const string Late = "late",
        AtRisk = "at_risk",
        Unknown = "unknown",
        OnTrack = "on_track",
        NoDeadline = "no_deadline",
        Finished = "finished";

    /// <summary>The most urgent first.</summary>
    public static readonly string[] Statuses = [Late, AtRisk, Unknown, OnTrack, NoDeadline, Finished];

    const int ProjectedDaysMax = 26 * 7;

    const double LateBelow = 0.5,
        AtRiskBelow = 0.8;

    readonly ProjectHistory _project;
    readonly DateOnly _today;
    readonly long? _total;
    readonly bool _isStalled;
    readonly RecentPace? _pace;
    readonly FinishEstimate? _estimate;

    public ProjectOutlook(ProjectHistory project, DateOnly today)
    {
        (_project, _today) = (project, today);
        _total = project.Plan.TotalTasks ?? project.Plan.TotalObjects;
        if (project is { ReportsCreation: true, KnownTasks: > 0 })
            _total ??= project.KnownTasks;
        var stalledFrom = project.Finished.Length - 1 - project.Schedule.LookBack(today, RecentPace.StalledDays);
        _isStalled = project.FirstDay < stalledFrom && project.Finished.Skip(stalledFrom).All(tasks => tasks <= 0);
        _pace = _isStalled ? null : RecentPace.Of(project.Finished[..^1], today, project.Schedule);
        if (_pace is not null && Left is { } left and > 0)
            _estimate = new FinishEstimate(_pace, today, left, DoneToday);
    }

    long Done => _project.Done[^1];

    long DoneToday => Math.Max(0, _project.Finished[^1]);

    long? Left => _total is { } total ? Math.Max(0, total - Done) : null;

    DateOnly? DueDate => _project.Plan.DueDate;

    double? OnTimeChance =>
        DueDate is not { } due || Left is null or 0 || _project.HasWrongUnit ? null
        : due < _today ? 0
        : _estimate?.ChanceBy(due);

    string Status =>
        Left == 0 ? Finished
        : DueDate is null ? NoDeadline
        : OnTimeChance switch
        {
            < LateBelow => Late,
            < AtRiskBelow => AtRisk,
            null => _isStalled && Left > 0 ? AtRisk : Unknown,
            _ => OnTrack,
        };

    string ForecastCode =>
        Left switch
        {
            0 => "nothing_left",
            null => "no_total",
            _ when _isStalled => "no_progress",
            _ => _estimate is null ? "too_little_history" : "ok",
        };

    public ProjectProgress Progress() =>
        new(
            _project.Id,
            _project.Name,
            Status,
            _project.Plan,
            _project.Plan.TotalObjects is null ? "tasks" : "objects",
            _project.NeedsReview ? Plan.Accepted : Plan.Submitted,
            _project.KnownTasks,
            _total,
            Done,
            Left,
            _project.NeedsReview ? _project.Submitted : null,
            _pace is null ? null : new Pace(_pace.PerWorkingDay, NeededPace(_pace), _pace.WorkingDays, Weekdays(_pace)),
            new Forecast(ForecastCode, _estimate?.RangeStart, _estimate?.Median, _estimate?.RangeEnd, OnTimeChance)
        );

    /// <summary>Starts with the day before the first task, so that a chart starts at zero.</summary>
    public List<PastDay> History() =>
        _project.FirstDay is { } first
            ?
            [
                .. _project
                    .Done.Select((done, day) => new PastDay(_today.AddDays(day + 1 - _project.Done.Length), done))
                    .Skip(first - 1),
            ]
            : [];

    public List<FutureDay> Projection()
    {
        if (_estimate is not { } estimate)
            return [];
        var days = Math.Min(ProjectedDaysMax, estimate.RangeEnd.DayNumber - _today.DayNumber + 1);
        return
        [
            .. from day in Enumerable.Range(0, days)
            let date = _today.AddDays(day)
            let more = estimate.DoneBy(date)
            select new FutureDay(date, Done + more.Low, Done + more.Median, Done + more.High),
        ];
    }

    /// <summary>Today counts as a whole day, and the other weekdays keep their pace.</summary>
    double? NeededPace(RecentPace pace)
    {
        if (DueDate is not { } due || due < _today || Left is not ({ } left and > 0))
            return null;
        var (working, other) = pace.CountDays(_today, due);
        // An import today says nothing about the days to come.
        var today = pace.Schedule.IsDayOff(_today) ? 0 : Math.Min(DoneToday, pace.MostOn(_today));
        return working == 0 ? null : Math.Max(0, left + today - (other * pace.PerOtherDay)) / working;
    }

    static List<string> Weekdays(RecentPace pace) =>
        [.. TeamCalendar.Week.Where(pace.IsWorking).Select(TeamCalendar.NameOf)];
}
