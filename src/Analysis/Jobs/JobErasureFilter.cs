using Pipeline.Analysis.EventInputs;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Analysis.Jobs;

/// <summary>Drops results that were computed from the events of users who have since been erased.</summary>
sealed class JobErasureFilter
{
    /// <summary>
    /// Stands for every user of the tenant. A job that groups or filters events by a field, or reads their
    /// single values, has field values, which can be anyone's personal data.
    /// </summary>
    public const string AnyUser = "";

    /// <summary>
    /// Selects jobs submitted before the erasure finished in PostgreSQL, because they may have read erased events.
    /// </summary>
    const string ErasedSql = """
        SELECT DISTINCT g.tenant, g.request_id FROM unnest($1, $2, $3) AS g(tenant, request_id, user_hash)
        JOIN control.tasks t USING (tenant, request_id)
        JOIN control.tombstones e ON e.tenant = g.tenant AND g.user_hash IN (e.user_hash, '')
        LEFT JOIN control.erasure_steps s ON s.erasure_id = e.erasure_id AND s.store = 'postgres'
        WHERE t.submitted_at
            <= CASE WHEN s.store IS NULL THEN e.received_until ELSE coalesce(s.verified_at, 'infinity') END
        """;

    static readonly JobError Erased = new(
        "erased",
        "The result was discarded because it may have used the events of a user who has since been erased.",
        ""
    );

    readonly Tombstones _tombstones = new();
    readonly SemaphoreSlim _tombstonesLock = new(1, 1);

    public static bool MayReferenceUsers(JobResult result) =>
        result.Metadata is { } metadata
        && (
            metadata.Contains("\"users\"", StringComparison.Ordinal)
            || metadata.Contains("\"user_id\"", StringComparison.Ordinal)
            || metadata.Contains("\"group\"", StringComparison.Ordinal)
            || metadata.Contains("\"event\"", StringComparison.Ordinal)
        );

    /// <summary>Returns the user whose erasure covers a request, if any.</summary>
    public static string? GetUser(AnalysisRequest request) =>
        request.Input is not EventsInput events ? null
        : EventQueryRequest.HasFieldValues(events) ? AnyUser
        : events.UserId;

    /// <summary>Returns the users whose events a result was computed from, according to its metadata.</summary>
    public static List<string> GetUsers(JsonElement metadata)
    {
        if (
            metadata.TryGetProperty("group", out var group) && !IsImpersonal($"{group}")
            || metadata.TryGetProperty("event", out var named)
                && named.ValueKind == JsonValueKind.Object
                && named.EnumerateObject().Any(HasFieldValues)
        )
            return [AnyUser];
        var users = new List<JsonElement>();
        if (metadata.TryGetProperty("users", out var userArray) && userArray.ValueKind == JsonValueKind.Array)
            users.AddRange(userArray.EnumerateArray());
        if (metadata.TryGetProperty("user_id", out var singleUser))
            users.Add(singleUser);
        return [.. users.Where(u => u.ValueKind == JsonValueKind.String).Select(u => u.GetString()!)];
    }

    static bool HasFieldValues(JsonProperty field) =>
        (field.Name, field.Value.ValueKind) switch
        {
            ("metric", JsonValueKind.String) => field.Value.ValueEquals(EventQueryRequest.Values),
            (not ("filter" or "group_by" or "share"), _) => false,
            (_, JsonValueKind.Object) => !field
                .Value.EnumerateObject()
                .All(pair => EventQueryRequest.IsImpersonal(pair.Name)),
            (_, JsonValueKind.Array) => !field.Value.EnumerateArray().All(item => IsImpersonal($"{item}")),
            _ => true,
        };

    static bool IsImpersonal(string keyOrFilter) =>
        EventQueryRequest.IsImpersonal(KeyFilter.Parse(keyOrFilter) is { Key: not "" and var key } ? key : keyOrFilter);

    /// <summary>
    /// Abandons each result that names a user who was erased during or after the job's submission. Call it in the
    /// transaction that writes the results.
    /// </summary>
    public async Task<IReadOnlyList<JobResult>> ApplyAsync(
        NpgsqlConnection session,
        IReadOnlyList<JobResult> results,
        CancellationToken cancellationToken
    )
    {
        var users =
            from result in results
            where MayReferenceUsers(result)
            from user in GetUsers(JsonElement.Parse(result.Metadata!))
            select (result.Key, user);
        var erased = await FindErasedAsync(session, users, cancellationToken);
        return
        [
            .. results.Select(r =>
                erased.Contains(r.Key) ? new JobResult(r.Key, TaskState.Abandoned, null, Erased, null) : r
            ),
        ];
    }

    /// <returns>The jobs with a user who was erased during or after the job's submission.</returns>
    public async Task<List<JobKey>> FindErasedAsync(
        NpgsqlConnection session,
        IEnumerable<(JobKey Key, string User)> users,
        CancellationToken cancellationToken
    )
    {
        // The lock ensures that an erasure's tombstone is either visible here or committed after this transaction.
        var version = await session.Command(Tombstones.ReadVersion + " FOR SHARE").SingleAsync<long>(cancellationToken);
        List<(JobKey Key, byte[] UserHash)> candidates = [];
        await _tombstonesLock.WaitAsync(cancellationToken);
        try
        {
            await _tombstones.RefreshAsync(session, version, cancellationToken);
            if (!_tombstones.Any)
                return [];
            foreach (var (key, user) in users)
                if ((user is AnyUser ? [] : _tombstones.GetHashIfErased(key.Tenant, user)) is { } hash)
                    candidates.Add((key, hash));
        }
        finally
        {
            _tombstonesLock.Release();
        }
        if (candidates.Count == 0)
            return [];
        return await session
            .Command(
                ErasedSql,
                candidates.Column(c => c.Key.Tenant),
                candidates.Column(c => c.Key.RequestId),
                candidates.Column(c => c.UserHash)
            )
            .ToListAsync<JobKey>(cancellationToken);
    }
}
