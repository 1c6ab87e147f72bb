using Pipeline.Hosting.Health;
using Pipeline.Metrics;
using Pipeline.Sinks.NamedEvents;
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
    NamedEventReader namedEvents,
    StoredReadFaults faults,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    TimeProvider clock
)
{
    public const string Durations = "durations",
        UserFeatures = "user_features";

    /// <summary>An input that exceeds these limits is rejected, not truncated.</summary>
    public const int BucketsMax = 10_000,
        DurationsMax = 1_000_000,
        UsersMax = 10_000;

    const int UserPageSize = 500;

    /// <summary>How many event names, and fields of each, are searched for one that the window lacks.</summary>
    const int KnownNamesMax = 10_000;

    /// <summary>Reads can take seconds. This limit leaves pooled connections free to admit and complete jobs.</summary>
    const int MaxConcurrentReads = 4;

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

    readonly ConcurrencyLimiter _readLimiter = new(MaxConcurrentReads);

    /// <summary>Estimates the number of values without querying the database.</summary>
    public static long EstimateValueCount(EventsInput input) =>
        input.Metric switch
        {
            Durations => 10_000,
            UserFeatures => 100 * Features.Length,
            _ => (long)Math.Min(BucketsMax, EstimateLength(input) / EstimateLength(ParseBucketUnit(input.Bucket))),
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
        var named = input.Name is null ? null : NamedEventSeries.CreateQuery(tenant, input);
        if (named is null && input.ProjectId is null && (input.UserId is null || input.Metric == UserFeatures))
            throw Invalid(
                "project_id",
                input.Metric == UserFeatures
                    ? "user_features compares the users of a project, so project_id is required."
                    : "project_id or user_id is required."
            );
        var unit = input.Metric is Durations or UserFeatures ? (BucketUnit?)null : ParseBucketUnit(input.Bucket);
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
            _ when named is not null => await ReadNamedEventsAsync(
                named,
                input,
                window,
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
            QueryAsync(
                token => metrics.IsKnownAsync(MetricsQuery.For(tenant, userId, projectId), token),
                cancellationToken
            );
    }

    /// <summary>
    /// Runs a query through the circuit breaker. Validate requests outside the query: the breaker would count a
    /// validation error as a database failure, and a few bad requests would stop every consumer.
    /// </summary>
    async Task<T> QueryAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellationToken)
    {
        using var permit = await _readLimiter.AcquireAsync(exclusive: false, cancellationToken);
        try
        {
            return await postgres.RunAsync(read, cancellationToken);
        }
        catch (Exception e)
            when (e is NotTriedException or NpgsqlException || PostgresFaults.Classify(e) == StoreFault.Transient)
        {
            throw new AnalysisException(await faults.ReportAsync(e, "events", "/input/events", cancellationToken));
        }
    }

    /// <summary>Replaces the user and project ids with their stored spelling.</summary>
    async Task<EventsInput> ResolveIdsAsync(string tenant, EventsInput input, CancellationToken cancellationToken)
    {
        var stored = await QueryAsync(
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
        var edges = GetBucketEdges(window.From, window.To, window.Unit!.Value, window.Zone);
        var result = await QueryAsync(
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

    async Task<StoredInput> ReadNamedEventsAsync(
        NamedEventQuery query,
        EventsInput input,
        StoredWindow window,
        bool requireKnown,
        CancellationToken cancellationToken
    )
    {
        var allTime = query.Scope;
        var edges = GetBucketEdges(window.From, window.To, window.Unit!.Value, window.Zone);
        query = query with { Scope = query.Scope with { Edges = edges } };
        var rows = await QueryAsync(token => namedEvents.ReadSeriesAsync(query, token), cancellationToken);
        var gaps = await QueryAsync(token => namedEvents.ReadGapsAsync(query, token), cancellationToken);
        if (gaps.HasHiddenTexts)
            throw Invalid(
                input.GroupBy is null ? "filter" : "group_by",
                "The texts of user_interaction events are hidden, so they can't be grouped or filtered. Add \"event_type\": \"custom\" to filter, or ask an operator to allow it with PUT ops/interaction-texts."
            );
        if (requireKnown && !NamedEventSeries.HasAllNames(query, rows))
            NamedEventSeries.RequireKnownNames(
                query,
                await QueryAsync(token => ListNamesAsync(query with { Scope = allTime }, token), cancellationToken)
            );
        return NamedEventSeries.CreateInput(input, window, query.Scope, rows, gaps);
    }

    /// <summary>Lists stored names and fields. The list is limited, but has those of the query if they exist.</summary>
    async Task<List<NamedEventField>> ListNamesAsync(NamedEventQuery query, CancellationToken cancellationToken)
    {
        var events = new NamedEventQuery(query.Scope, query.Name);
        var fields = await namedEvents.ReadFieldsAsync(events, 1, KnownNamesMax, cancellationToken);
        if (fields.Count == 0)
            return await namedEvents.ReadFieldsAsync(events with { Name = null }, KnownNamesMax, 0, cancellationToken);
        if (fields[0].HasMoreFields)
            foreach (
                var key in query
                    .GroupBy.Union(query.Filters.Keys)
                    .Append(query.Value ?? "")
                    .Where(NamedEventQuery.IsField)
            )
                if (
                    await namedEvents.ReadSeriesAsync(events with { Value = key }, cancellationToken) is [var total]
                    && total.Missing < total.Count
                )
                    fields.Add(fields[0] with { Field = key, Kind = total.Sum is null ? "text" : "number" });
        return fields;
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
        var values = await QueryAsync(
            token => durations.ReadAsync(tenant, input.ProjectId, input.UserId, window, DurationsMax + 1, token),
            cancellationToken
        );
        var known = values.Where(value => !double.IsNaN(value.Ms));
        return values.Length <= DurationsMax
            ? new StoredInput(
                new ValuesInput(known.Select(value => value.Ms).ToArray()),
                new AnalysedEvents(null, null, input.UserId)
                {
                    EventTimes = [.. known.Select(value => value.OccurredAt)],
                }
            )
            : throw TooMany($"There are more than {DurationsMax} durations. Choose a shorter time range.");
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
            var page = await QueryAsync(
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
        var result = await QueryAsync(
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

    static List<DateTime> GetBucketEdges(DateTime from, DateTime to, BucketUnit unit, TimeZoneInfo zone)
    {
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

    static BucketUnit ParseBucketUnit(string? bucket) =>
        bucket switch
        {
            null or "day" => BucketUnit.Day,
            "hour" => BucketUnit.Hour,
            "week" => BucketUnit.Week,
            "month" => BucketUnit.Month,
            _ => throw Invalid("bucket", "bucket must be hour, day, week or month."),
        };

    static TimeZoneInfo ParseTimeZone(string? name) =>
        name is null ? TimeZoneInfo.Utc
        : ZoneNames.TryFind(name, out var zone) ? zone
        : throw Invalid("tz", "tz must be an IANA time zone, such as Europe/Berlin.");

    static TimeSpan EstimateLength(BucketUnit unit) =>
        unit switch
        {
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
