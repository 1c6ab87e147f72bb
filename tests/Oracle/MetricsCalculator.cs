using static Pipeline.Oracle.Numbers;

namespace Pipeline.Oracle;

/// <summary>
/// Computes the metrics of one query for any window, following the tables of docs/reference/work-metrics.md.
/// </summary>
public sealed class MetricsCalculator
{
    const int ActiveSMin = 60;

    readonly IReadOnlyList<OracleEvent> _all;
    readonly EntityHistories _histories;
    readonly OracleQuery _query;
    readonly Lazy<UserTimes> _times;

    internal MetricsCalculator(IReadOnlyList<OracleEvent> all, EntityHistories histories, OracleQuery query)
    {
        (_all, _histories, _query) = (all, histories, query);
        _times = new(() => new UserTimes(all.Where(query.MatchesUserAndProject), query.GapS));
    }

    public ExpectedMetrics In(Window window)
    {
        var events = EventsIn(window);
        var metrics = _query.IncludesTime ? TimeIn(window) : NoTime;
        return AddRates(
            AddPerformanceMetrics(
                AddReviewMetrics(AddOncePerEntityMetrics(AddPerEventMetrics(metrics, events), events, window), window),
                events
            )
        );
    }

    /// <summary>
    /// Only the per-event metrics, without time metrics and without those that count once per object or task.
    /// </summary>
    internal ExpectedMetrics WorkIn(Window window) => AddPerEventMetrics(new ExpectedMetrics(), EventsIn(window));

    /// <summary>
    /// Returns every bucket of the window, including empty ones. An open window starts at the first event or occupied
    /// slot, and ends at the last.
    /// </summary>
    public IReadOnlyList<Bucket> Series(Window window, BucketSize size, TimeZoneInfo zone)
    {
        var isOpen = window is { From: null } or { To: null };
        if (isOpen && Span is null)
            return [];
        var span = isOpen ? Span!.Value : default;
        var start = window.From ?? Times.At(span.First / Times.QuarterUs * Times.QuarterUs);
        var end = window.To ?? Times.At(((span.Last / Times.QuarterUs) + 1) * Times.QuarterUs);
        return
        [
            .. from bucket in Buckets.Overlapping(start, end, size, zone)
            let part = new Window(bucket.From, bucket.To)
            select new Bucket(bucket.Start, part, In(part)),
        ];
    }

    /// <summary>The range of all slots and events. Events are included because some occupy no slot.</summary>
    (long First, long Last)? Span
    {
        get
        {
            var times = _all.Where(_query.MatchesUserAndProject).Select(e => e.At).ToList();
            if (_times.Value.Span is { } slots)
                times.AddRange([slots.First, slots.Last]);
            return times.Count == 0 ? null : (times.Min(), times.Max());
        }
    }

    List<OracleEvent> EventsIn(Window window) => [.. _all.Where(e => IsCounted(e, window))];

    static ExpectedMetrics NoTime { get; } =
        new()
        {
            ActiveTimeS = null,
            SessionTimeS = null,
            Sessions = null,
            IdleTimeS = null,
            IdleRatio = null,
            ActiveUsers = null,
            TasksTimed = null,
            ReviewsTimed = null,
        };

    bool IsCounted(OracleEvent? e, Window window) =>
        e is { IsErased: false } && _query.Covers(e) && window.Contains(e.At);

    ExpectedMetrics TimeIn(Window window)
    {
        var (active, session) = (_times.Value.ActiveS(window), _times.Value.SessionS(window));
        return new ExpectedMetrics
        {
            ActiveTimeS = active,
            SessionTimeS = session,
            Sessions = _times.Value.Sessions(window),
            IdleTimeS = session - active,
            IdleRatio = Ratio(session - active, session),
            ActiveUsers = _times.Value.ActiveUsers(window),
        };
    }

    /// <summary>Adds the metrics to which each event contributes independently.</summary>
    static ExpectedMetrics AddPerEventMetrics(ExpectedMetrics metrics, List<OracleEvent> events)
    {
        var annotations = events.Where(e => e.IsAnnotation).ToList();
        var saves = events.Where(e => e.Is("annotation", "save") || e.Is("tool_efficiency", "save")).ToList();
        var undos = events.Count(e => e.Is("tool_efficiency", "undo"));
        var timed = annotations.Where(e => e.DurationUs is not null).ToList();
        var perObject = events
            .Where(e => e.IsCompletion && e.DurationUs > 0)
            .Select(e => Ms(e.DurationUs!.Value))
            .ToList();
        return metrics with
        {
            TotalAnnotations = annotations.Count,
            TotalTime = timed.Sum(e => Ms(e.DurationUs!.Value)),
            AvgAnnotationTime = Ratio(timed.Sum(e => Ms(e.DurationUs!.Value)), timed.Count),
            TimePerObjectP50Ms = Percentile(perObject, 0.5m),
            TimePerObjectP90Ms = Percentile(perObject, 0.9m),
            TimePerObjectMeanMs = Ratio(perObject.Sum(), perObject.Count),
            SuccessRate = Ratio(annotations.Count(e => e.Succeeded), annotations.Count),
            SaveSuccessRate = Ratio(saves.Count(e => e.Succeeded), saves.Count),
            UndoRate = Ratio(undos, undos + annotations.Count),
        };
    }

    /// <summary>Adds the metrics that count an object or task once, if its first event matches the query.</summary>
    ExpectedMetrics AddOncePerEntityMetrics(ExpectedMetrics metrics, List<OracleEvent> events, Window window)
    {
        bool Counts(OracleEvent? first) => IsCounted(first, window);
        var withoutObject = events.Where(e => e.IsAnnotation && e.ObjectId is null && e.Succeeded).ToList();
        var completed = _histories.Objects.Where(o => Counts(o.FirstCompletion)).ToList();
        var assisted = completed.Where(o => o.FirstCompletion!.Source == "model").ToList();
        var saved = _histories.Objects.Where(o => Counts(o.FirstSave)).ToList();
        var submitted = _histories.Tasks.SelectMany(t => t.Attempts).Where(a => Counts(a.FirstSubmit)).ToList();
        var added = completed.Count + withoutObject.Count(e => e.Action == "create");
        var deleted =
            _histories.Objects.Count(o => o.FirstCompletion is not null && Counts(o.FirstDelete))
            + withoutObject.Count(e => e.Action == "delete");
        return metrics with
        {
            AnnotationsCompleted = completed.Count + withoutObject.Count(e => e.IsCompletion),
            NetAnnotations = added - deleted,
            ReworkRate = Ratio(saved.Count(o => o.HasChangeAfter(o.FirstSave!)), saved.Count),
            AssistRate = Ratio(assisted.Count, completed.Count(o => o.FirstCompletion!.Source is not null)),
            AssistEditRate = Ratio(assisted.Count(o => o.HasChangeAfter(o.FirstCompletion!)), assisted.Count),
            FirstPassRate = Ratio(submitted.Count(t => t.IsFirstPass), submitted.Count),
            Items = _histories.Tasks.SelectMany(t => t.Attempts).Count(a => Counts(a.FirstItem)),
        };
    }

    static ExpectedMetrics AddPerformanceMetrics(ExpectedMetrics metrics, List<OracleEvent> events)
    {
        List<decimal> Durations(string action) =>
            [
                .. events
                    .Where(e => e.Is("tool_efficiency", action) && e.DurationUs is not null)
                    .Select(e => Ms(e.DurationUs!.Value)),
            ];
        var (loads, switches, saves) = (Durations("load"), Durations("frame_switch"), Durations("save"));
        var fps = events.Where(e => e.Fps is not null).Select(e => e.Fps!.Value).ToList();
        return metrics with
        {
            LoadP50Ms = Percentile(loads, 0.5m),
            LoadP95Ms = Percentile(loads, 0.95m),
            FrameSwitchP50Ms = Percentile(switches, 0.5m),
            FrameSwitchP95Ms = Percentile(switches, 0.95m),
            SaveP50Ms = Percentile(saves, 0.5m),
            SaveP95Ms = Percentile(saves, 0.95m),
            FpsP5 = Percentile(fps, 0.05m),
            FpsP50 = Percentile(fps, 0.5m),
            Errors = events.Count(e => e.Type == "error"),
            DurationOutliers = events.Count(e => e.IsOutlier),
            Events = events.Count,
        };
    }

    /// <summary>Adds task times and verdicts. A verdict counts both for the submission and for the reviewer.</summary>
    ExpectedMetrics AddReviewMetrics(ExpectedMetrics metrics, Window window)
    {
        var tasks = _histories.Tasks.SelectMany(t => t.Generations).ToList();
        var judged = tasks
            .SelectMany(t => t.Submissions.Select(s => (Submission: s, Reviews: t)))
            .Where(s => s.Submission.Verdict is not null)
            .Select(s => (s.Submission, Outcome: s.Reviews.OutcomeOf(s.Submission)))
            .ToList();
        var own = judged.Where(s => IsCounted(s.Submission.Event, window)).ToLookup(s => s.Outcome);
        var given = judged.Where(s => IsCounted(s.Submission.Verdict, window)).ToLookup(s => s.Outcome);
        long Count(string outcome) => own[outcome].Count();
        long Given(string outcome) => given[outcome].Count();
        var good = Count("accepted") + Count("fixed");
        metrics = metrics with
        {
            TasksSubmitted = tasks.Sum(t => t.Submissions.Count(s => IsCounted(s.Event, window))),
            TasksJudged = good + Count("returned"),
            TasksAccepted = Count("accepted"),
            TasksFixed = Count("fixed"),
            TasksReturned = Count("returned"),
            AcceptanceRate = Ratio(good, good + Count("returned")),
            TasksSkipped = tasks.Sum(t => t.Skips.Count(s => IsCounted(s, window))),
            TasksReviewed = Given("accepted") + Given("fixed") + Given("returned"),
            ReviewsAccepted = Given("accepted"),
            ReviewsFixed = Given("fixed"),
            ReviewsReturned = Given("returned"),
        };
        if (!_query.IncludesTime)
            return metrics;
        var times = _histories
            .Tasks.SelectMany(t =>
                t.Generations.Where(g => IsCounted(g.Submissions.FirstOrDefault()?.Event, window)).Select(t.TimesOf)
            )
            .ToList();
        var annotating = times.Where(t => t.Annotating > 0).Select(t => (decimal)t.Annotating).ToList();
        var reviewing = times.Where(t => t.Reviewing > 0).Select(t => (decimal)t.Reviewing).ToList();
        return metrics with
        {
            TasksTimed = annotating.Count,
            TaskTimeP50S = Percentile(annotating, 0.5m),
            TaskTimeP90S = Percentile(annotating, 0.9m),
            TaskTimeMeanS = Ratio(annotating.Sum(), annotating.Count),
            ReviewsTimed = reviewing.Count,
            ReviewTimeP50S = Percentile(reviewing, 0.5m),
            ReviewTimeP90S = Percentile(reviewing, 0.9m),
            ReviewTimeMeanS = Ratio(reviewing.Sum(), reviewing.Count),
        };
    }

    /// <summary>Adds the rates per hour and the time per item.</summary>
    static ExpectedMetrics AddRates(ExpectedMetrics f) =>
        f with
        {
            AnnotationsPerHour = PerHour(f.AnnotationsCompleted, f.ActiveTimeS),
            ItemsPerHour = PerHour(f.Items, f.ActiveTimeS),
            ErrorsPerHour = PerHour(f.Errors, f.ActiveTimeS),
            TimePerItemS = f.ActiveTimeS is { } active ? Ratio(active, f.Items) : null,
        };

    static decimal? PerHour(long count, long? activeS) => activeS >= ActiveSMin ? count * 3600m / activeS : null;
}
