using Pipeline.Analysis.EventInputs;
using Pipeline.Metrics;
using Pipeline.Sinks.Queries;

namespace Pipeline.Analysis;

/// <summary>An algorithm's input that was read from the database, and a description of its events.</summary>
sealed record StoredInput(AnalysisInput Input, AnalysedEvents Events);

/// <summary>
/// Builds an algorithm's input from stored events: a time series of one metric, individual durations, or a feature
/// matrix of a project's users. The metric names are those in docs/reference/work-metrics.md.
/// </summary>
sealed class StoredInputs(
    MetricsReader metrics,
    MemberReader members,
    IPersonMerges merges,
    DurationReader durations,
    EventQueryInputs eventInputs,
    StoredQueries queries,
    TimeProvider clock
)
{
    public const string Durations = "durations",
        UserFeatures = "user_features";

    /// <summary>An input that exceeds these limits is rejected, not truncated.</summary>
    public const int BucketsMax = 10_000,
        EventValuesMax = 1_000_000,
        UsersMax = 10_000;

    const int UserPageSize = 500;

    static readonly SortedDictionary<string, Func<MetricValues, double>> MetricSelectors = new(
        MetricCatalog.All.ToDictionary(m => m.Name, m => (Func<MetricValues, double>)(v => m.Of(v) ?? double.NaN)),
        StringComparer.Ordinal
    );

    public static IEnumerable<string> MetricNames => MetricSelectors.Keys.Append(Durations).Append(UserFeatures);

    /// <summary>The columns of the feature matrix, in order. These metrics distinguish working styles.</summary>
    static readonly string[] Features =
    [
        "annotations_per_hour",
        "time_per_object_p50_ms",
        "time_per_object_p90_ms",
        "success_rate",
        "rework_rate",
        "undo_rate",
        "idle_ratio",
        "active_time_s",
    ];

    /// <summary>Whether a metric is a time series, and not one value per event or one row per user.</summary>
    public static bool HasBuckets(string metric) =>
        metric is not (Durations or UserFeatures or EventQueryRequest.Values);

    /// <summary>Estimates the number of values without querying the database.</summary>
    public static long EstimateValueCount(EventsInput input) =>
        input.Metric switch
        {
            Durations or EventQueryRequest.Values => 10_000,
            UserFeatures => 100 * Features.Length,
            _ => (long)Math.Min(BucketsMax, EstimateLength(input) / EstimateLength(ParseBucketUnit(input))),
        };

    /// <param name="requireKnown">Whether to reject ids, names and fields that no stored event has.</param>
    /// <exception cref="AnalysisException">The input is invalid or too large, or PostgreSQL is unavailable.</exception>
    public async Task<StoredInput> ReadAsync(
        string tenant,
        EventsInput input,
        bool requireKnown,
        CancellationToken cancellationToken
    )
    {
        var named = input.NameOrType is null ? null : EventQueryRequest.CreateQuery(tenant, input);
        if (named is null && input.ProjectId is null && (input.UserId is null || input.Metric == UserFeatures))
            throw Invalid(
                "project_id",
                input.Metric == UserFeatures
                    ? "user_features compares the users of a project, so project_id is required."
                    : "project_id or user_id is required."
            );
        BucketUnit? unit = HasBuckets(input.Metric) ? ParseBucketUnit(input) : null;
        var now = clock.GetUtcNow().UtcDateTime;
        var window = StoredWindow.Resolve(input, unit, ParseTimeZone(input.Zone), now);
        var (from, to) = (window.From, window.To);
        if (from >= to)
            throw Invalid(
                "to",
                unit is not null && input is { To: null, ToDate: null, EndsNow: false }
                    ? $"The window has no whole bucket: from is {FormatTime(from)}, and the last whole bucket ends at {FormatTime(to)}."
                        + (from <= now ? " To include the unfinished bucket, add \"to\": \"now\"." : "")
                    : $"from must be before to, but from is {FormatTime(from)} and to is {FormatTime(to)}."
            );
        var edges = GetBucketEdges(window);
        var result = named is null
            ? await ReadWorkAsync(tenant, input, window, edges, requireKnown, cancellationToken)
            : await eventInputs.ReadAsync(named, input, window, edges, requireKnown, cancellationToken);
        return result with { Events = result.Events with { Window = result.Events.Window ?? window } };
    }

    async Task<StoredInput> ReadWorkAsync(
        string tenant,
        EventsInput input,
        StoredWindow window,
        List<DateTime> edges,
        bool requireKnown,
        CancellationToken cancellationToken
    )
    {
        if (!MetricNames.Contains(input.Metric))
            throw Invalid(
                "metric",
                $"There is no metric {NearNames.Shown(input.Metric)}. Similar names: {string.Join(", ", NearNames.Like(input.Metric, MetricNames).DefaultIfEmpty("none"))}. GET metrics/definitions lists them."
            );
        if (input is { Metric: Durations, Bucket: not null })
            throw Invalid("bucket", "The metric durations has one value per event and takes no bucket.");
        // The features compare all users, whichever one the request names.
        var scope = MetricsQuery.For(tenant, input.Metric == UserFeatures ? null : input.UserId, input.ProjectId);
        var people = await queries.RunAsync(token => merges.ReadAsync(tenant, token), cancellationToken);
        scope = (scope with { Edges = edges }).WithMerges(people);
        if (requireKnown)
            await RequireKnownIdsAsync(scope, cancellationToken);
        // An erasure searches for the normalized id.
        var userId = input.UserId is null ? null : IdText.Normal(input.UserId);
        if (HasBuckets(input.Metric))
            return await ReadSeriesAsync(
                scope,
                input with
                {
                    UserId = userId,
                },
                window,
                requireKnown,
                cancellationToken
            );
        scope = await queries.RunAsync(token => members.ResolveSpellingAsync(scope, token), cancellationToken);
        return input.Metric == Durations
            ? await ReadDurationsAsync(scope, userId, cancellationToken)
            : await ReadFeaturesAsync(scope, input.SkipEmpty, cancellationToken);
    }

    /// <summary>Rejects unknown ids. A misspelled id would otherwise be analyzed as a series of zeros.</summary>
    async Task RequireKnownIdsAsync(MetricsQuery scope, CancellationToken cancellationToken)
    {
        if (scope.ProjectId is { } project && !await IsKnownAsync(scope with { UserId = null }))
            throw Invalid(
                "project_id",
                $"No events are stored for project {NearNames.Shown(project)}. GET projects lists the known projects."
            );
        // Errors are stored with jobs, so this one must not contain the user's id.
        if (scope.UserId is not null && !await IsKnownAsync(scope))
            throw Invalid("user_id", "No events are stored for this user_id. GET users lists the known users.");

        Task<bool> IsKnownAsync(MetricsQuery query) =>
            queries.RunAsync(token => metrics.IsKnownAsync(query, token), cancellationToken);
    }

    async Task<StoredInput> ReadSeriesAsync(
        MetricsQuery scope,
        EventsInput input,
        StoredWindow window,
        bool requireKnown,
        CancellationToken cancellationToken
    )
    {
        var result = await queries.RunAsync(token => metrics.ReadAsync(scope, token), cancellationToken);
        var all = scope
            .Edges.SkipLast(1)
            .Select((start, i) => (Start: start, Value: MetricSelectors[input.Metric](result.Values(i))))
            .ToList();
        // Time and verdicts can count in a bucket that has no event.
        var first = Enumerable
            .Range(0, all.Count)
            .FirstOrDefault(i => all[i].Value is not (0 or double.NaN) || result.Values(i).Events > 0, -1);
        if (first != 0 && !await queries.RunAsync(t => metrics.HasEarlierEventsAsync(scope, t), cancellationToken))
        {
            var isKnown =
                requireKnown || await queries.RunAsync(t => metrics.IsKnownAsync(scope, t), cancellationToken);
            all.RemoveRange(0, CountBucketsBeforeFirstEvent(first, isKnown));
        }
        var buckets = all.FindAll(b => !(input.SkipEmpty && double.IsNaN(b.Value)));
        var values = buckets.Select(b => b.Value).ToArray();
        return new StoredInput(
            new ValuesInput(values),
            new AnalysedEvents([.. buckets.Select(b => FormatTime(b.Start))], null, input.UserId)
            {
                Window = window with { From = all[0].Start },
                Dates = window.GetLocalDates(buckets.Select(b => b.Start)),
                Values = values,
                HasSkippedBuckets = buckets.Count < all.Count,
            }
        );
    }

    /// <summary>
    /// The buckets before the first event ever aren't zeros, so a series leaves them out. A schedule whose events
    /// haven't started keeps them all, so that a lower limit fires for events that never come.
    /// </summary>
    /// <param name="first">The bucket of the first event, or -1 if no event precedes the end of the window.</param>
    /// <param name="hasEvents">Whether there are events at any time.</param>
    public static int CountBucketsBeforeFirstEvent(int first, bool hasEvents) =>
        first < 0 && hasEvents
            ? throw new AnalysisException(
                new(
                    AnalysisFaultCode.TooFewValues,
                    "The window ends before the first event. It has only whole buckets, so for today's events choose the bucket hour or minute.",
                    "/input/events"
                )
            )
            : Math.Max(first, 0);

    async Task<StoredInput> ReadDurationsAsync(MetricsQuery scope, string? userId, CancellationToken cancellationToken)
    {
        var values = await queries.RunAsync(
            token => durations.ReadAsync(scope, EventValuesMax + 1, token),
            cancellationToken
        );
        var known = values.Where(value => !double.IsNaN(value.Ms));
        return values.Length <= EventValuesMax
            ? new StoredInput(
                new ValuesInput(known.Select(value => value.Ms).ToArray()),
                new AnalysedEvents(null, null, userId) { EventTimes = [.. known.Select(value => value.OccurredAt)] }
            )
            : throw TooMany($"There are more than {EventValuesMax} durations. Choose a shorter time range.");
    }

    async Task<StoredInput> ReadFeaturesAsync(MetricsQuery scope, bool skipEmpty, CancellationToken cancellationToken)
    {
        List<string> users = [];
        for (Member? last = null; ; )
        {
            var page = await queries.RunAsync(
                token => members.ReadAsync(scope, last, UserPageSize, token),
                cancellationToken
            );
            users.AddRange(page.Select(m => m.UserId));
            if (users.Count > UsersMax)
                throw TooMany($"The project has more than {UsersMax} users.");
            if (page.Count < UserPageSize)
                break;
            last = page[^1];
        }
        var result = await queries.RunAsync(
            token =>
                metrics.ReadAsync(
                    scope with
                    {
                        Edges = [.. scope.Edges.Select(FloorTo15Minutes)],
                        Split = MetricsSplit.User,
                    },
                    token
                ),
            cancellationToken
        );
        // Leave out users without activity in the window.
        var activeUsers = result.Parts.ToHashSet();
        users.RemoveAll(u => !activeUsers.Contains(u));
        if (skipEmpty)
            users.RemoveAll(u =>
                result.Values(u) is var values && Features.Any(name => double.IsNaN(MetricSelectors[name](values)))
            );
        var userMetrics = users.ConvertAll(result.Values);
        return new StoredInput(
            new ColumnsInput(
                Features,
                [
                    .. Features.Select(name =>
                        (ReadOnlyMemory<double>)userMetrics.Select(MetricSelectors[name]).ToArray()
                    ),
                ]
            ),
            new AnalysedEvents(null, users, null)
        );
    }

    /// <summary>A window without buckets has only its start and end.</summary>
    static List<DateTime> GetBucketEdges(StoredWindow window)
    {
        var (from, to, _, zone) = window;
        if (window.Unit is not { } unit)
            return [from, to];
        if (unit == BucketUnit.Minute && (to - from).TotalMinutes > TimeBuckets.MinutesMax)
            throw TooMany(
                "Buckets of a minute need a window of at most a day. Use a shorter window or larger buckets."
            );
        var edge = TimeBuckets.Begin(from, unit, zone);
        var edges = new List<DateTime> { edge };
        while (edge < to)
        {
            edges.Add(edge = TimeBuckets.Next(edge, unit, zone));
            if (edges.Count > BucketsMax)
                throw TooMany($"The window has more than {BucketsMax} buckets.");
        }
        return edges;
    }

    static BucketUnit ParseBucketUnit(EventsInput input) =>
        input.Bucket switch
        {
            null or "day" => BucketUnit.Day,
            "minute" when input.NameOrType is not null => BucketUnit.Minute,
            "hour" => BucketUnit.Hour,
            "week" => BucketUnit.Week,
            "month" => BucketUnit.Month,
            _ => throw Invalid(
                "bucket",
                "bucket must be hour, day, week or month. With name or type, it can also be minute."
            ),
        };

    static TimeZoneInfo ParseTimeZone(string? name) =>
        name is null ? TimeZoneInfo.Utc
        : ZoneNames.TryFind(name, out var zone) ? zone
        : throw Invalid("tz", "tz must be an IANA time zone, such as Europe/Berlin.");

    static TimeSpan EstimateLength(BucketUnit unit) =>
        unit switch
        {
            BucketUnit.Minute => TimeSpan.FromMinutes(1),
            BucketUnit.Hour => TimeSpan.FromHours(1),
            BucketUnit.Week => TimeSpan.FromDays(7),
            BucketUnit.Month => TimeSpan.FromDays(30),
            _ => TimeSpan.FromDays(1),
        };

    static TimeSpan EstimateLength(EventsInput input) =>
        input switch
        {
            { From: { } from, To: { } to } => to - from,
            { FromDate: { } first, ToDate: { } last } => TimeSpan.FromDays(last.DayNumber - first.DayNumber + 1),
            _ => TimeSpan.FromDays(input.Days ?? StoredWindow.DaysDefault),
        };

    static DateTime FloorTo15Minutes(DateTime time) =>
        new(time.Ticks - (time.Ticks % TimeSpan.FromMinutes(15).Ticks), DateTimeKind.Utc);

    public static string FormatTime(DateTime time) =>
        time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    public static AnalysisException Invalid(string field, string message) =>
        new(new AnalysisFault(AnalysisFaultCode.InvalidInput, message, $"/input/events/{field}"));

    public static AnalysisException TooMany(string message) =>
        new(new AnalysisFault(AnalysisFaultCode.TooLarge, message, "/input/events"));
}
