using System.Text;

namespace Pipeline.Oracle;

/// <summary>The annotation metrics of a user in one project.</summary>
public sealed record ProjectRow(
    string ProjectId,
    long TotalAnnotations,
    decimal TotalTime,
    decimal AvgAnnotationTime,
    DateTimeOffset LastActivity
);

/// <summary>
/// The reference implementation of every metric in docs/reference/work-metrics.md. It computes them from the raw
/// events, slowly and straight from their definitions. It shares no code with the product, so that tests can compare
/// the two. An oracle covers one tenant.
/// </summary>
public sealed class MetricsOracle
{
    const int GapSMin = 30,
        GapSMax = 600;

    readonly List<OracleEvent> _events;
    readonly EntityHistories _histories;

    // A query for one user or project scans only the relevant events, so that a test can query every user and project
    // of a real trace.
    readonly ILookup<string, OracleEvent> _ofUser,
        _ofProject;
    readonly Func<string, EntityHistories> _historiesOfUser,
        _historiesOfProject;

    MetricsOracle(IEnumerable<OracleEvent> events, IEnumerable<OracleEvent> erased)
    {
        _events = [.. events];
        _histories = EntityHistories.Of(_events, [.. erased]);
        (_ofUser, _historiesOfUser) = (_events.ToLookup(e => e.User), _histories.By(e => e.User));
        (_ofProject, _historiesOfProject) = (_events.ToLookup(e => e.Project), _histories.By(e => e.Project));
    }

    /// <summary>Creates an oracle for these events. Of several events with the same id, the first is used.</summary>
    /// <param name="erasures">
    /// The erased events, one list per erasure. Their effects on tasks are kept under an anonymous user, because
    /// verdicts on other people's work depend on them.
    /// </param>
    public static MetricsOracle Of(
        IEnumerable<TraceEvent> events,
        string tenant = "default",
        params IEnumerable<TraceEvent>[] erasures
    ) =>
        new(
            events.Where(e => e.Tenant == tenant).Select(OracleEvent.Read).DistinctBy(e => e.Id),
            erasures
                .SelectMany((erased, i) => erased.Select(e => (Event: e, Erasure: i)))
                .Where(e => e.Event.Tenant == tenant)
                .Select(e => OracleEvent.Read(e.Event) with { IsErased = true, Erasure = e.Erasure })
                .DistinctBy(e => e.Id)
                .Where(e =>
                    e.Is("task_status", "create", "assign", "complete", "submit", "skip", "mark_valid", "mark_invalid")
                    || e.Is("task_status", "resubmit", "prefill", "reopen", "delete", "review_fix")
                    || e.Is("annotation", "create", "complete", "update", "modify", "delete")
                )
                .Select(e => e with { User = $"\0{e.Erasure}{e.User}" })
        );

    /// <summary>In byte order.</summary>
    public IReadOnlyList<string> Users => InByteOrder(_events.Select(e => e.User));

    /// <summary>In byte order.</summary>
    public IReadOnlyList<string> Projects => InByteOrder(_events.Select(e => e.Project));

    /// <summary>In byte order.</summary>
    public IReadOnlyList<string> Tools => InByteOrder(_events.Where(e => e.Tool is not null).Select(e => e.Tool!));

    /// <summary>In byte order.</summary>
    public IReadOnlyList<string> AnnotationTypes =>
        InByteOrder(_events.Where(e => e.AnnotationType is not null).Select(e => e.AnnotationType!));

    public ExpectedMetrics Query(OracleQuery query) => CreateCalculator(query).In(query.Window);

    /// <summary>The metrics of a user. The query can restrict the window, the projects and so on.</summary>
    public ExpectedMetrics User(string user, OracleQuery? query = null) =>
        Query((query ?? new OracleQuery()) with { User = user });

    /// <summary>The metrics of a project: the sum over its users, counting only their time in that project.</summary>
    public ExpectedMetrics Project(string project, OracleQuery? query = null) =>
        Query((query ?? new OracleQuery()) with { Projects = [project] });

    /// <summary>The result of the query for each bucket.</summary>
    public IReadOnlyList<Bucket> Series(OracleQuery query, BucketSize size, TimeZoneInfo zone) =>
        CreateCalculator(query).Series(query.Window, size, zone);

    /// <summary>The projects in which the user has an annotation event in the window, in byte order.</summary>
    public IReadOnlyList<ProjectRow> ProjectsOf(string user, Window? window = null) =>
        [
            .. from project in InByteOrder(_ofUser[user].Select(e => e.Project))
            let metrics = CreateCalculator(new OracleQuery { User = user, Projects = [project] })
                .WorkIn(window ?? Window.Open)
            where metrics.TotalAnnotations > 0
            let last = _ofUser[user]
                .Where(e => e.Project == project && e.IsAnnotation && (window ?? Window.Open).Contains(e.At))
                .Max(e => e.At)
            select new ProjectRow(
                project,
                metrics.TotalAnnotations,
                metrics.TotalTime,
                metrics.AvgAnnotationTime ?? 0,
                Times.At(last)
            ),
        ];

    /// <summary>The users with an event in the project, in byte order.</summary>
    public IReadOnlyList<string> MembersOf(string project) => InByteOrder(_ofProject[project].Select(e => e.User));

    /// <summary>
    /// The rows that add up to a project: users with an event in the window, or with session time in it, in byte order.
    /// </summary>
    public IReadOnlyList<(string User, ExpectedMetrics Metrics)> UsersOf(string project, OracleQuery? query = null) =>
        [
            .. from user in MembersOf(project)
            let metrics = Query((query ?? new OracleQuery()) with { User = user, Projects = [project] })
            where metrics.Events > 0 || metrics.SessionTimeS > 0
            select (user, metrics),
        ];

    /// <summary>
    /// The data quality of a project or of the whole tenant. The window applies to the time of receipt.
    /// </summary>
    public Quality Quality(string? project = null, Window? window = null)
    {
        var events = _events.Where(e => project is null || e.Project == project).ToList();
        return Oracle.Quality.Of(events, new UserTimes(events, GapSMin), window ?? Window.Open);
    }

    /// <summary>Tasks of a project by their state at a time: "to do", "in work", "submitted" …</summary>
    public IReadOnlyDictionary<string, int> TasksLeft(string project, DateTimeOffset at) =>
        _histories
            .Tasks.Where(t => t.Events[0].Project == project)
            .SelectMany(t => t.Generations.Select(g => g.StateAt(Times.Us(at))))
            .OfType<string>()
            .Where(s => s != "deleted")
            .CountBy(s => s)
            .ToDictionary();

    /// <summary>How long submissions waited for the verdicts that were given in the window, in seconds.</summary>
    public IReadOnlyList<double> Waits(string project, Window window) =>
        [
            .. from task in _histories.Tasks
            where task.Events[0].Project == project
            from submission in task.Generations.SelectMany(g => g.Submissions)
            where submission.Verdict is not null && window.Contains(submission.Verdict.At)
            select (submission.Verdict!.At - submission.Event.At) / 1e6,
        ];

    /// <summary>The data quality of each 15-minute bucket in which an event was received or a session began.</summary>
    public IReadOnlyList<(DateTimeOffset Bucket, Quality Quality)> QualityByReceipt(string? project = null)
    {
        var events = _events.Where(e => project is null || e.Project == project).ToList();
        var times = new UserTimes(events, GapSMin);
        var buckets = events
            .Select(e => e.ReceivedAt)
            .Concat(times.SessionStarts)
            .Select(us => us / Times.QuarterUs * Times.QuarterUs)
            .Distinct()
            .Order();
        return
        [
            .. buckets.Select(us =>
                (
                    Times.At(us),
                    Oracle.Quality.Of(events, times, new Window(Times.At(us), Times.At(us + Times.QuarterUs)))
                )
            ),
        ];
    }

    /// <summary>Prepares a query for evaluation over many windows. The query's own window is ignored.</summary>
    public MetricsCalculator CreateCalculator(OracleQuery query)
    {
        if (query.GapS is < GapSMin or > GapSMax)
            throw new ArgumentOutOfRangeException(nameof(query), query.GapS, "The gap limit is 30 to 600 s.");
        if (query.User is { } user)
            return new MetricsCalculator([.. _ofUser[user]], _historiesOfUser(user), query);
        if (query.Projects is { Count: 1 } one)
            return new MetricsCalculator([.. _ofProject[one.Single()]], _historiesOfProject(one.Single()), query);
        return new MetricsCalculator(_events, _histories, query);
    }

    static List<string> InByteOrder(IEnumerable<string> names) =>
        [.. names.Distinct().OrderBy(n => Convert.ToHexString(Encoding.UTF8.GetBytes(n)), StringComparer.Ordinal)];
}
