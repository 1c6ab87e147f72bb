using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Analysis.Replays;

/// <summary>Reads the original results of jobs, and stores the replayed results next to them.</summary>
sealed class ReplayedJobStore(NpgsqlDataSource database)
{
    const string FindSql = """
        SELECT t.state, t.result::text, t.error_code || ': ' || t.error_message AS error, t.metadata::text, s.user_id,
            coalesce(t.digest <> $4, false) OR EXISTS (
                SELECT FROM control.replayed_requests WHERE replay = $1 AND tenant = $2 AND request_id = $3
            ) AS should_skip,
            clock_timestamp() AS read_at
        FROM (SELECT $2 AS tenant, $3 AS request_id) AS k
        LEFT JOIN control.tasks t USING (tenant, request_id)
        LEFT JOIN control.scheduled_runs s USING (tenant, request_id)
        """;

    const string IncrementCountsSql = """
        UPDATE control.request_replays SET executed = executed + 1, kept_bytes = kept_bytes + $3
        WHERE name = $1 AND owner = $2 AND state = 'running'
        """;

    const string InsertSql = """
        INSERT INTO control.replayed_requests (replay, tenant, request_id, algorithm, outcome, difference,
            difference_at, value_before, value_now, version_before, version_now, ms_before, ms_now,
            result_before, result_now, users)
        VALUES (@replay, @tenant, @requestId, @algorithm, @outcome, @difference, @differenceAt, @valueBefore, @valueNow,
            @versionBefore, @versionNow, @msBefore, @msNow, @resultBefore::json, @resultNow::json, @users)
        """;

    const string AdvanceSql = """
        UPDATE control.request_replay_logs SET next_offset = $4 WHERE replay = $1 AND topic_id = $2 AND partition = $3
        """;

    /// <summary>The same rule as in <see cref="Jobs.JobErasureFilter"/>.</summary>
    const string ErasedSql = """
        SELECT EXISTS (
            SELECT FROM control.tombstones e
            LEFT JOIN control.erasure_steps s ON s.erasure_id = e.erasure_id AND s.store = 'postgres'
            WHERE e.tenant = $1 AND ($4 OR e.user_hash = ANY($2))
                AND $3 <= CASE WHEN s.store IS NULL THEN e.received_until ELSE coalesce(s.verified_at, 'infinity') END)
        """;

    readonly Tombstones _tombstones = new();

    /// <param name="digest">The hash of the request's bytes.</param>
    public async Task<OriginalJob> FindAsync(
        string replay,
        JobKey key,
        byte[] digest,
        CancellationToken cancellationToken
    )
    {
        var row = await database
            .Command(FindSql, replay, key.Tenant, key.RequestId, digest)
            .SingleAsync<OriginalRow>(cancellationToken);
        var result = row is { ShouldSkip: false, State: TaskState.Completed or TaskState.Abandoned }
            ? OriginalJob.Read(row.Result, row.Error, row.Metadata, row.UserId)
            : null;
        return new OriginalJob(row.ShouldSkip, result, row.ReadAt);
    }

    /// <summary>
    /// Stores an outcome and advances the replay past its record, in one transaction. Nothing is stored for erased
    /// users, whose jobs have been deleted too.
    /// </summary>
    /// <param name="position">The offset range being replayed, with <c>Next</c> set to this record's offset.</param>
    /// <exception cref="JobReplayLostException"/>
    public async Task WriteAsync(
        string replay,
        string owner,
        JobReplayRange position,
        ReplayedJob job,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        // 1. Count the outcome. This fails if the process no longer owns the replay.
        if (await session.Command(IncrementCountsSql, replay, owner, job.StoredBytes).RunAsync(cancellationToken) == 0)
            throw new JobReplayLostException(replay);
        // 2. Insert the outcome. An erasure that commits its tombstone later will delete this row.
        string[] users = [.. job.Replayed.Users.Concat(job.Original?.Users ?? []).Distinct()];
        if (!await IsErasedAsync(session, job, users, cancellationToken))
            await Insert(session, replay, job, users).RunAsync(cancellationToken);
        // 3. Advance past the record.
        await session
            .Command(AdvanceSql, replay, position.TopicId, position.Partition, position.Next + 1)
            .RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    async Task<bool> IsErasedAsync(
        NpgsqlConnection session,
        ReplayedJob job,
        string[] users,
        CancellationToken cancellationToken
    )
    {
        if (users.Length == 0)
            return false;
        var version = await session.Command(Tombstones.ReadVersion + " FOR SHARE").SingleAsync<long>(cancellationToken);
        await _tombstones.RefreshAsync(session, version, cancellationToken);
        var hashes = users.Select(u => _tombstones.GetHashIfErased(job.Key.Tenant, u)).OfType<byte[]>().ToArray();
        var hasAnyUser = users.Contains(Jobs.JobErasureFilter.AnyUser);
        return (hasAnyUser || hashes.Length > 0)
            && await session
                .Command(ErasedSql, job.Key.Tenant, hashes, job.LoggedAt, hasAnyUser)
                .SingleAsync<bool>(cancellationToken);
    }

    static NpgsqlCommand Insert(NpgsqlConnection session, string replay, ReplayedJob job, string[] users)
    {
        var values = new
        {
            replay,
            job.Key.Tenant,
            job.Key.RequestId,
            job.Algorithm,
            outcome = FormatOutcome(job.Outcome),
            difference = job.Difference?.Size,
            differenceAt = job.Difference?.Path,
            valueBefore = job.Difference?.Original,
            valueNow = job.Difference?.Replayed,
            versionBefore = job.Original?.Version,
            versionNow = job.Replayed.Version,
            msBefore = job.Original?.DurationMs,
            msNow = job.Replayed.DurationMs,
            resultBefore = job.StoresResults ? job.Original?.Result : null,
            resultNow = job.StoresResults ? job.Replayed.Result : null,
            users,
        };
        return session.NamedCommand(InsertSql, values);
    }

    static string FormatOutcome(JobReplayOutcome outcome) =>
        outcome switch
        {
            JobReplayOutcome.Compared => "answered",
            JobReplayOutcome.FailedNow => "failed_now",
            JobReplayOutcome.FailedBefore => "failed_before",
            JobReplayOutcome.FailedBoth => "failed_both",
            _ => "no_answer",
        };

    sealed record OriginalRow(
        TaskState? State,
        string? Result,
        string? Error,
        string? Metadata,
        string? UserId,
        bool ShouldSkip,
        DateTime ReadAt
    );
}
