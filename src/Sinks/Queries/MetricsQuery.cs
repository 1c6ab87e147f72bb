namespace Pipeline.Sinks.Queries;

/// <summary>How a result is split, in addition to time buckets.</summary>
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
    /// Creates a query from ids as the caller spelled them. It also finds rows with that spelling, which earlier
    /// releases stored without normalizing it.
    /// </summary>
    public static MetricsQuery For(string tenant, string? userId, string? projectId) =>
        new(tenant, Normal(userId), Normal(projectId)) { RawUserId = Raw(userId), RawProjectId = Raw(projectId) };

    /// <summary>The caller's spelling of the user id, if it differs from the normalized one.</summary>
    public string? RawUserId { get; init; }

    /// <summary>The pseudonym under which the user's rows may also be stored.</summary>
    public string? UserPseudonym { get; init; }

    /// <summary>Every id under which the user's rows may be stored.</summary>
    public string[] UserIds =>
        UserId is null ? [] : [.. new[] { UserId, RawUserId, UserPseudonym }.OfType<string>().Union(MergedIds)];

    /// <summary>Whether the user has a pseudonym or merged ids.</summary>
    public bool HasSeveralIds => UserId is not null && (UserPseudonym is not null || MergedIds.Length > 0);

    /// <summary>The merges to apply. By default, every stored id is a person of its own.</summary>
    public PersonMap People { get; private init; } = PersonMap.Empty;

    /// <summary>What checks of current work leave out. Totals ignore it.</summary>
    public Archive Archive { get; init; } = Archive.Empty;

    string[] MergedIds { get; init; } = [];

    /// <summary>Applies merges. A merged user is then selected with all ids, and named by the kept one.</summary>
    public MetricsQuery With(PersonMap people) =>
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

    /// <summary>The id under which the result reports a row with this stored id.</summary>
    public string PersonOf(string storedId) => UserId ?? People.PersonOf(storedId);

    /// <summary>The caller's spelling of the project id, if it differs from the normalized one.</summary>
    public string? RawProjectId { get; init; }

    /// <summary>The only project that the caller may see, if any. Users outside it are reported as unknown.</summary>
    public string? BoundProjectId { get; init; }

    static string? Normal(string? id) => id is null ? null : IdText.Normal(id);

    static string? Raw(string? id) => id is null || IdText.Normal(id) == id ? null : id;

    /// <summary>
    /// The start of each bucket, followed by the end of the last. All are in UTC and multiples of 15 minutes.
    /// </summary>
    public IReadOnlyList<DateTime> Edges { get; init; } = [TimeLimits.Beginning, TimeLimits.End];

    public string? Tool { get; init; }

    public string? AnnotationType { get; init; }

    public int GapSeconds { get; init; } = TimeLimits.GapSecondsDefault;

    public MetricsSplit Split { get; init; }

    /// <summary>Restricts a query without a single user to these users. Null for all users.</summary>
    public IReadOnlyList<string>? Users { get; init; }

    /// <summary>Every id of <see cref="Users"/>.</summary>
    public string[]? IdsOfUsers => Users?.SelectMany(People.IdsOf).Distinct().ToArray();

    /// <summary>False leaves session time at 0. Active time alone takes less than half as long to read.</summary>
    public bool HasSessions { get; init; } = true;

    /// <summary>False reads only time and the counts of submissions and reviews. All other sums are then 0.</summary>
    public bool HasAllSums { get; init; } = true;

    /// <summary>Whether the result has time, which is not recorded by tool or annotation type.</summary>
    public bool HasTime =>
        Tool is null && AnnotationType is null && Split is not (MetricsSplit.Tool or MetricsSplit.AnnotationType);
}
