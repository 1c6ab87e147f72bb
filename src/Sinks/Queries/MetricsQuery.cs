namespace Pipeline.Sinks.Queries;

/// <summary>The dimension that a result is grouped by, in addition to time buckets.</summary>
enum MetricsSplit
{
    None,
    User,
    Project,
    Tool,
    AnnotationType,
}

/// <summary>Selects the metrics of a user, of a project, or of a user in a project.</summary>
/// <param name="UserId">Null for all users of the project.</param>
/// <param name="ProjectId">Null for all projects of the user.</param>
sealed record MetricsQuery(string Tenant, string? UserId, string? ProjectId)
{
    /// <summary>
    /// Creates a query that matches both the normalized and the raw ids, because the first release stored ids as they
    /// were sent. Those can't be converted: they are part of the stored events, and of the keys of objects and tasks.
    /// </summary>
    public static MetricsQuery For(string tenant, string? userId, string? projectId) =>
        new(tenant, Normalize(userId), Normalize(projectId))
        {
            RawUserId = RawIfDifferent(userId),
            RawProjectId = RawIfDifferent(projectId),
        };

    /// <summary>The user id as the caller sent it, or null if it was already normalized.</summary>
    public string? RawUserId { get; init; }

    /// <summary>The pseudonym under which the user's rows may also be stored.</summary>
    public string? UserPseudonym { get; init; }

    /// <summary>Every id under which the user's rows may be stored.</summary>
    public string[] UserIds =>
        UserId is null ? [] : [.. new[] { UserId, RawUserId, UserPseudonym }.OfType<string>().Union(MergedIds)];

    /// <summary>Whether the user has a pseudonym or merged ids.</summary>
    public bool HasSeveralIds => UserId is not null && (UserPseudonym is not null || MergedIds.Length > 0);

    /// <summary>The merged user ids. By default, each stored id is a separate person.</summary>
    public PersonMap People { get; private init; } = PersonMap.Empty;

    /// <summary>The people and projects to exclude from attention checks. Totals still include them.</summary>
    public Archive Archive { get; init; } = Archive.Empty;

    string[] MergedIds { get; init; } = [];

    /// <summary>Applies merges, so that the query matches all of a user's ids and reports the primary id.</summary>
    public MetricsQuery WithMerges(PersonMap people) =>
        Array.Find(UserIds, people.IsMerged) is { } merged
            ? this with
            {
                People = people,
                UserId = people.PersonOf(merged),
                RawUserId = null,
                MergedIds = [.. UserIds.SelectMany(people.IdsOf)],
            }
            : this with
            {
                People = people,
            };

    /// <summary>Returns the user id to report for a row with this stored id.</summary>
    public string PersonOf(string storedId) => UserId ?? People.PersonOf(storedId);

    /// <summary>The project id as the caller sent it, or null if it was already normalized.</summary>
    public string? RawProjectId { get; init; }

    /// <summary>The only project that the caller may see, if any. Users outside it are reported as unknown.</summary>
    public string? BoundProjectId { get; init; }

    static string? Normalize(string? id) => id is null ? null : IdText.Normal(id);

    static string? RawIfDifferent(string? id) => id is null || IdText.Normal(id) == id ? null : id;

    /// <summary>The bucket boundaries, including both ends. All are in UTC and multiples of 15 minutes.</summary>
    public IReadOnlyList<DateTime> Edges { get; init; } = [TimeLimits.Beginning, TimeLimits.End];

    public string? Tool { get; init; }

    public string? AnnotationType { get; init; }

    public int GapSeconds { get; init; } = TimeLimits.GapSecondsDefault;

    public MetricsSplit Split { get; init; }

    /// <summary>The users to include when <see cref="UserId"/> is null. Null includes all users.</summary>
    public IReadOnlyList<string>? Users { get; init; }

    /// <summary>The ids of <see cref="Users"/>, including their merged ids.</summary>
    public string[]? IdsOfUsers => Users?.SelectMany(People.IdsOf).Distinct().ToArray();

    /// <summary>Whether to compute session time. If not, it is 0 and the read takes less than half as long.</summary>
    public bool IncludesSessions { get; init; } = true;

    /// <summary>If false, only working time, submissions and reviews are read. All other sums are 0.</summary>
    public bool IncludesAllSums { get; init; } = true;

    /// <summary>Whether the result includes working time, which isn't stored by tool or annotation type.</summary>
    public bool IncludesTime =>
        Tool is null && AnnotationType is null && Split is not (MetricsSplit.Tool or MetricsSplit.AnnotationType);
}
