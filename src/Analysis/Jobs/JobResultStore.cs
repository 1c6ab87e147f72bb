using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <summary>Completes and abandons jobs; no other class does. The first result wins, so retries are safe.</summary>
sealed class JobResultStore(NpgsqlDataSource database)
{
    /// <summary>The error code of a job whose record no processor read.</summary>
    public const string NotReadCode = "not_read";

    const int BatchSize = 5000;

    static readonly string IsInProgress = $"state BETWEEN {TaskState.Queued:D} AND {TaskState.Retrying:D}";

    static readonly string OverdueSql = $"""
        SELECT count(*) FROM control.tasks
        WHERE submitted_at BETWEEN clock_timestamp() - $2 AND clock_timestamp() - $1 AND {IsInProgress}
        """;

    static readonly string WriteSql = $"""
        {JobColumns.ForceCustomPlan}
        UPDATE control.tasks t SET {JobColumns.Finish("g.state")}, lease_until = NULL, result = g.result,
            error_code = g.code, error_message = g.message, error_path = g.path, metadata = g.metadata
        FROM unnest(@tenants, @requestIds, @states, @results::json[], @codes, @messages, @paths, @metadata::json[],
            @digests) AS g(tenant, request_id, state, result, code, message, path, metadata, digest)
        WHERE t.tenant = g.tenant AND t.request_id = g.request_id AND t.state < {JobColumns.FirstFinal}
            AND (g.digest IS NULL OR g.digest = encode(t.digest, 'hex'))
        """;

    static readonly string AbandonUnreadSql = AbandonSql(
        "No processor read the job from its Kafka topic in time.",
        $"state = {TaskState.Submitted:D} AND submitted_at < clock_timestamp() - $1"
    );

    static readonly string AbandonLostSql = AbandonSql(
        "Kafka lost the request or the result of the job.",
        $"""
        {IsInProgress} AND (lease_until > clock_timestamp()) IS NOT TRUE
            AND submitted_at < $1 AND entered[cardinality(entered)] < $1
        """
    );

    static string AbandonSql(string cause, string condition) =>
        $"""
            UPDATE control.tasks t SET {JobColumns.Finish(TaskState.Abandoned)},
                error_code = '{NotReadCode}', error_path = '',
                error_message = '{cause} Send the same request again.'
            WHERE (tenant, request_id) IN (
                SELECT tenant, request_id FROM control.tasks WHERE {condition}
                ORDER BY submitted_at LIMIT {BatchSize} FOR UPDATE SKIP LOCKED)
            """;

    static readonly string DeleteSql = $"""
        DELETE FROM control.tasks WHERE (tenant, request_id) IN (
            SELECT tenant, request_id FROM control.tasks
            WHERE submitted_at < clock_timestamp() - $1 AND finished_at < clock_timestamp() - $1
            ORDER BY submitted_at LIMIT {BatchSize} FOR UPDATE SKIP LOCKED)
        """;

    readonly JobErasureFilter _erasures = new();

    /// <returns>The number of jobs that this call finished.</returns>
    public async Task<int> WriteAsync(IReadOnlyCollection<JobResult> results, CancellationToken cancellationToken)
    {
        // Keep only each request's first result, because the SQL join would pick an arbitrary one.
        var distinct = results.DistinctBy(r => (r.Key, r.InvalidRequestDigest)).InLockOrder(r => r.Key);
        if (distinct.Count == 0)
            return 0;
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        if (!distinct.Exists(JobErasureFilter.MayReferenceUsers))
            return await WriteAsync(session, distinct, cancellationToken);
        // An erasure that the filter doesn't see yet waits for this transaction, and then deletes these results.
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        var filtered = await _erasures.ApplyAsync(session, distinct, cancellationToken);
        var written = await WriteAsync(session, filtered, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return written;
    }

    /// <summary>
    /// Abandons a batch of old jobs that were never read: Ingest crashed before producing them, or Kafka's retention
    /// deleted them.
    /// </summary>
    public Task<int> AbandonUnreadAsync(TimeSpan age, CancellationToken cancellationToken) =>
        database.Command(AbandonUnreadSql, age).RunAsync(cancellationToken);

    /// <summary>
    /// Abandons a batch of jobs that haven't changed since Kafka lost records, once the loss is older than
    /// <paramref name="age"/>. A loss in any topic counts, because the loss of an unread result isn't detected.
    /// </summary>
    public async Task<int> AbandonLostAsync(TimeSpan age, CancellationToken cancellationToken)
    {
        const string LastLoss = """
            SELECT max(detected_at) FROM control.incidents WHERE generation > 0 AND detected_at < clock_timestamp() - $1
            """;
        return await database.Command(LastLoss, age).SingleAsync<DateTime?>(cancellationToken) is { } lostAt
            ? await database.Command(AbandonLostSql, lostAt).RunAsync(cancellationToken)
            : 0;
    }

    /// <summary>Deletes a batch of jobs that finished at least this long ago.</summary>
    public Task<int> DeleteFinishedAsync(TimeSpan age, CancellationToken cancellationToken) =>
        database.Command(DeleteSql, age).RunAsync(cancellationToken);

    /// <summary>Counts the jobs in this age range that a processor has read but not finished.</summary>
    public Task<long> CountOverdueAsync(TimeSpan minAge, TimeSpan maxAge, CancellationToken cancellationToken) =>
        database.Command(OverdueSql, minAge, maxAge).SingleAsync<long>(cancellationToken);

    static Task<int> WriteAsync(
        NpgsqlConnection session,
        IReadOnlyList<JobResult> results,
        CancellationToken cancellationToken
    ) =>
        session
            .NamedCommand(
                WriteSql,
                new
                {
                    tenants = results.Column(r => r.Key.Tenant),
                    requestIds = results.Column(r => r.Key.RequestId),
                    states = results.Column(r => (short)r.State),
                    results = results.Column(r => r.Result),
                    codes = results.Column(r => r.Error?.Code),
                    messages = results.Column(r => r.Error?.Message),
                    paths = results.Column(r => r.Error?.Path),
                    metadata = results.Column(r => r.Metadata),
                    digests = results.Column(r => r.InvalidRequestDigest),
                }
            )
            .RunAsync(cancellationToken);
}
