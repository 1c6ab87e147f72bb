using Pipeline.Analysis.NamedEvents;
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
    DurationReader durations,
    NamedEventInputs namedEvents,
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
        metric is not (Durations or UserFeatures or NamedEventRequest.Values);

    /// <summary>Estimates the number of values without querying the database.</summary>
    public static long EstimateValueCount(EventsInput input) =>
        input.Metric switch
        {
            Durations or NamedEventRequest.Values => 10_000,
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
        var named = input.Name is null ? null : NamedEventRequest.CreateQuery(tenant, input);
        if (named is null && input.ProjectId is null && (input.UserId is null || input.Metric == UserFeatures))
            throw Invalid(
                "project_id",
                input.Metric == UserFeatures
                    ? "user_features compares the users of a project, so project_id is required."
                    : "project_id or user_id is required."
            );
        BucketUnit? unit = HasBuckets(input.Metric) ? ParseBucketUnit(input) : null;
        var window = StoredWindow.Resolve(input, unit, ParseTimeZone(input.Zone), clock.GetUtcNow().UtcDateTime);
        var (from, to) = (window.From, window.To);
        if (from >= to)
            throw Invalid(
                "to",
                unit is not null && input is { To: null, ToDate: null, EndsNow: false }
                    ? $"The window has no whole bucket: from is {FormatTime(from)}, and the last whole bucket ends at {FormatTime(to)}. To include the unfinished bucket, add \"to\": \"now\"."
                    : $"from must be before to, but from is {FormatTime(from)} and to is {FormatTime(to)}."
            );
        var result = input.Metric switch
        {
            _ when named is not null => await namedEvents.ReadAsync(
                named,
                input,
                window,
                GetBucketEdges(window),
                requireKnown,
                cancellationToken
            ),
            Durations => await ReadDurationsAsync(
                tenant,
                await ResolveIdsAsync(tenant, input, cancellationToken),
                (from, to),
                cancellationToken
            ),
            UserFeatures => await ReadFeaturesAsync(
                tenant,
                await ResolveIdsAsync(tenant, input, cancellationToken),
                from,
                to,
                cancellationToken
            ),
            _ => await ReadSeriesAsync(tenant, input, window, cancellationToken),
        };
        if (requireKnown && named is null)
            await RequireKnownIdsAsync(tenant, input, cancellationToken);
        return result with { Events = result.Events with { Window = window } };
    }

    /// <summary>Rejects unknown ids. A misspelled id would otherwise be analyzed as a series of zeros.</summary>
    async Task RequireKnownIdsAsync(string tenant, EventsInput input, CancellationToken cancellationToken)
    {
        if (input.ProjectId is { } project && !await IsKnownAsync(null, project))
            throw Invalid(
                "project_id",
                $"No events are stored for project {NearNames.Shown(project)}. GET projects lists the known projects."
            );
        // Errors are stored with jobs, so this one must not contain the user's id.
        if (input.UserId is { } user && !await IsKnownAsync(user, null))
            throw Invalid("user_id", "No events are stored for this user_id. GET users lists the known users.");

        Task<bool> IsKnownAsync(string? userId, string? projectId) =>
            queries.RunAsync(
                token => metrics.IsKnownAsync(MetricsQuery.For(tenant, userId, projectId), token),
                cancellationToken
            );
    }

    /// <summary>Replaces the user and project ids with their stored spelling.</summary>
    async Task<EventsInput> ResolveIdsAsync(string tenant, EventsInput input, CancellationToken cancellationToken)
    {
        var stored = await queries.RunAsync(
            token => members.ResolveSpellingAsync(MetricsQuery.For(tenant, input.UserId, input.ProjectId), token),
            cancellationToken
        );
        return input with { UserId = stored.UserId, ProjectId = stored.ProjectId };
    }

    async Task<StoredInput> ReadSeriesAsync(
        string tenant,
        EventsInput input,
        StoredWindow window,
        CancellationToken cancellationToken
    )
    {
        if (!MetricSelectors.TryGetValue(input.Metric, out var selectMetric))
            throw Invalid(
                "metric",
                $"There is no metric {NearNames.Shown(input.Metric)}. Similar names: {string.Join(", ", NearNames.Like(input.Metric, MetricNames).DefaultIfEmpty("none"))}. GET metrics/definitions lists them."
            );
        var edges = GetBucketEdges(window);
        var result = await queries.RunAsync(
            token =>
                metrics.ReadAsync(
                    MetricsQuery.For(tenant, input.UserId, input.ProjectId) with
                    {
                        Edges = edges,
                    },
                    token
                ),
            cancellationToken
        );
        var buckets = edges
            .SkipLast(1)
            .Select((start, i) => (Start: start, Value: selectMetric(result.Values(i))))
            .Where(b => !(input.SkipEmpty && double.IsNaN(b.Value)))
            .ToList();
        var values = buckets.Select(b => b.Value).ToArray();
        return new StoredInput(
            new ValuesInput(values),
            new AnalysedEvents(
                [.. buckets.Select(b => FormatTime(b.Start))],
                null,
                // An erasure searches for the normalized id.
                input.UserId
                    is null
                    ? null
                    : IdText.Normal(input.UserId)
            )
            {
                Dates = window.GetLocalDates(buckets.Select(b => b.Start)),
                Values = values,
                HasSkippedBuckets = buckets.Count < edges.Count - 1,
            }
        );
    }

    async Task<StoredInput> ReadDurationsAsync(
        string tenant,
        EventsInput input,
        (DateTime, DateTime) window,
        CancellationToken cancellationToken
    )
    {
        if (input.Bucket is not null)
            throw Invalid("bucket", "The metric durations has one value per event and takes no bucket.");
        var values = await queries.RunAsync(
            token => durations.ReadAsync(tenant, input.ProjectId, input.UserId, window, EventValuesMax + 1, token),
            cancellationToken
        );
        var known = values.Where(value => !double.IsNaN(value.Ms));
        return values.Length <= EventValuesMax
            ? new StoredInput(
                new ValuesInput(known.Select(value => value.Ms).ToArray()),
                new AnalysedEvents(null, null, input.UserId)
                {
                    EventTimes = [.. known.Select(value => value.OccurredAt)],
                }
            )
            : throw TooMany($"There are more than {EventValuesMax} durations. Choose a shorter time range.");
    }

    async Task<StoredInput> ReadFeaturesAsync(
        string tenant,
        EventsInput input,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    )
    {
        var (project, users) = (input.ProjectId!, new List<string>());
        for (Member? last = null; ; )
        {
            var page = await queries.RunAsync(
                token => members.ReadAsync(tenant, project, null, last, UserPageSize, token),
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
                    new MetricsQuery(tenant, null, project)
                    {
                        Edges = [FloorTo15Minutes(from), FloorTo15Minutes(to)],
                        Split = MetricsSplit.User,
                    },
                    token
                ),
            cancellationToken
        );
        // Leave out users without activity in the window.
        var activeUsers = result.Parts.ToHashSet();
        users.RemoveAll(u => !activeUsers.Contains(u));
        if (input.SkipEmpty)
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
            throw TooMany("Buckets of a minute need a window of at most a day. Set days, or from and to.");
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
            "minute" when input.Name is not null => BucketUnit.Minute,
            "hour" => BucketUnit.Hour,
            "week" => BucketUnit.Week,
            "month" => BucketUnit.Month,
            _ => throw Invalid("bucket", "bucket must be hour, day, week or month. With name, it can also be minute."),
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
