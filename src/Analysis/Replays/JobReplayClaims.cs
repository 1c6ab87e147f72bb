using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Replays;

/// <summary>The replay was discarded, or its lease expired and another process took it over.</summary>
sealed class JobReplayLostException(string name) : Exception($"This process no longer owns the job replay {name}.");

/// <summary>
/// Records which process runs which replay. When a lease expires, another process continues at the first record that
/// has no outcome.
/// </summary>
/// <param name="owner">The name of this process, which changes with each start.</param>
sealed class JobReplayClaims(NpgsqlDataSource database, string owner, TimeSpan leaseDuration)
{
    public const string AnyDiscarded = "EXISTS (SELECT FROM control.request_replays WHERE state = 'discarding')";

    public const string AnyUnfinished =
        "EXISTS (SELECT FROM control.request_replays WHERE state IN ('requested', 'running'))";

    const string RecordAttemptSql = """
        UPDATE control.request_replays SET trying = $3, tries = CASE WHEN trying = $3 THEN tries + 1 ELSE 1 END
        WHERE name = $1 AND owner = $2 AND state = 'running' RETURNING tries
        """;

    const string BeginSql = """
        UPDATE control.request_replays SET state = 'running', started_at = clock_timestamp(), note = $3
        WHERE name = $1 AND owner = $2 AND state = 'requested'
        """;

    const string InsertRangesSql = """
        INSERT INTO control.request_replay_logs (replay, topic, topic_id, partition, starts_at, next_offset, ends_at)
        SELECT $1, topic, topic_id, partition, next, next, ends
        FROM unnest($2, $3, $4, $5, $6) AS l(topic, topic_id, partition, next, ends)
        """;

    const string RangesSql = """
        SELECT topic, topic_id, partition, next_offset AS next, ends_at AS "end"
        FROM control.request_replay_logs WHERE replay = $1 ORDER BY topic, partition
        """;

    const string AdvanceSql = """
        UPDATE control.request_replay_logs l SET next_offset = g.next
        FROM unnest($3, $4, $5) AS g(topic_id, partition, next), control.request_replays r
        WHERE l.replay = $1 AND l.topic_id = g.topic_id AND l.partition = g.partition AND l.next_offset < g.next
            AND r.name = $1 AND r.owner = $2
        """;

    const string DiscardOldSql = """
        UPDATE control.request_replays SET state = 'discarding'
        WHERE requested_at < clock_timestamp() - $1 AND state <> 'discarding'
        """;

    const string DeleteOutcomesSql = """
        DELETE FROM control.replayed_requests
        WHERE ctid = ANY(ARRAY(SELECT ctid FROM control.replayed_requests WHERE replay = $1 LIMIT 5000))
        """;

    /// <summary>
    /// Claims the oldest available replay, skipping those whose retry delay hasn't passed. If this process already owns
    /// the replay, the job didn't crash the process, so that attempt doesn't count.
    /// </summary>
    static readonly string ClaimSql = $"""
        UPDATE control.request_replays SET {Lease.Acquire("$1", "$2")},
            tries = CASE WHEN owner = $1 THEN tries - $3 ELSE tries END
        WHERE name = (
            SELECT name FROM control.request_replays
            WHERE state IN ('requested', 'running') AND (owner = $1 OR {Lease.IsExpired})
            ORDER BY requested_at, name LIMIT 1 FOR UPDATE SKIP LOCKED)
        RETURNING name
        """;

    /// <summary>1 if this process has started a record since it claimed the replay, otherwise 0.</summary>
    int _ownAttempts;

    public string Owner => owner;

    /// <returns>The name of the replay that has waited longest, or null if none is waiting.</returns>
    public async Task<string?> ClaimAsync(CancellationToken cancellationToken)
    {
        var name = await database
            .Command(ClaimSql, owner, leaseDuration, _ownAttempts)
            .FirstOrDefaultAsync<string>(cancellationToken);
        if (name is not null)
            _ownAttempts = 0;
        return name;
    }

    /// <returns>False if this process no longer owns the replay.</returns>
    public async Task<bool> RenewAsync(string name, CancellationToken cancellationToken) =>
        await UpdateOwnedAsync(name, Lease.Renew("$3"), [leaseDuration], cancellationToken) == 1;

    /// <summary>Releases a replay and subtracts this process's attempt, so that only crashes are counted.</summary>
    /// <param name="delay">No process claims the replay before this has passed.</param>
    /// <param name="note">Why the replay hasn't started. A running replay keeps its note.</param>
    public Task ReleaseAsync(string name, TimeSpan delay, string? note, CancellationToken cancellationToken) =>
        UpdateOwnedAsync(
            name,
            $"""
            {Lease.ReleaseAfter("$3")}, tries = tries - $4,
            note = CASE WHEN state = 'requested' THEN coalesce($5, note) ELSE note END
            """,
            [delay, _ownAttempts, note],
            cancellationToken
        );

    /// <param name="note">The reason why the replay is incomplete.</param>
    public Task SetNoteAsync(string name, string note, CancellationToken cancellationToken) =>
        UpdateOwnedAsync(name, "note = $3", [note], cancellationToken);

    public Task RejectAsync(string name, string reason, CancellationToken cancellationToken) =>
        UpdateOwnedAsync(
            name,
            "owner = NULL, state = 'refused', note = $3, finished_at = clock_timestamp()",
            [reason],
            cancellationToken
        );

    /// <param name="note">The reason why the replay is incomplete. Null keeps the current note.</param>
    public Task FinishAsync(string name, string? note, CancellationToken cancellationToken) =>
        UpdateOwnedAsync(
            name,
            "owner = NULL, state = 'done', trying = NULL, note = coalesce($3, note), finished_at = clock_timestamp()",
            [note],
            cancellationToken
        );

    public async Task BeginAsync(
        string name,
        IReadOnlyList<JobReplayRange> ranges,
        string? note,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (await session.Command(BeginSql, name, owner, note ?? (object)DBNull.Value).RunAsync(cancellationToken) == 0)
            throw new JobReplayLostException(name);
        await session
            .Command(
                InsertRangesSql,
                name,
                ranges.Column(r => r.Topic),
                ranges.Column(r => r.TopicId),
                ranges.Column(r => r.Partition),
                ranges.Column(r => r.Next),
                ranges.Column(r => r.End)
            )
            .RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    public Task<List<JobReplayRange>> GetRangesAsync(string name, CancellationToken cancellationToken) =>
        database.Command(RangesSql, name).ToListAsync<JobReplayRange>(cancellationToken);

    /// <summary>Saves the position of the record that is about to run.</summary>
    /// <returns>How many processes have started this record, including this one.</returns>
    /// <exception cref="JobReplayLostException"/>
    public async Task<int> RecordAttemptAsync(string name, string position, CancellationToken cancellationToken)
    {
        var command = database.Command(RecordAttemptSql, name, owner, position);
        if (await command.ToListAsync<int>(cancellationToken) is not [var attempts])
            throw new JobReplayLostException(name);
        _ownAttempts = 1;
        return attempts;
    }

    /// <summary>Saves the replay's progress. All records before these positions were replayed or skipped.</summary>
    public Task AdvanceAsync(
        string name,
        IReadOnlyCollection<JobReplayRange> positions,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                AdvanceSql,
                name,
                owner,
                positions.Column(p => p.TopicId),
                positions.Column(p => p.Partition),
                positions.Column(p => p.Next)
            )
            .RunAsync(cancellationToken);

    /// <summary>Deletes the replays that were discarded or are older than <paramref name="age"/>.</summary>
    /// <returns>Their names.</returns>
    public async Task<IReadOnlyList<string>> RemoveAsync(TimeSpan age, CancellationToken cancellationToken)
    {
        await database.Command(DiscardOldSql, age).RunAsync(cancellationToken);
        var names = await database
            .Command("SELECT name FROM control.request_replays WHERE state = 'discarding'")
            .ToListAsync<string>(cancellationToken);
        foreach (var name in names)
        {
            while (await database.Command(DeleteOutcomesSql, name).RunAsync(cancellationToken) > 0) { }
            // No outcome can have been added since: writers lock the replay's row and require it to be running.
            await database
                .Command("DELETE FROM control.request_replays WHERE name = $1", name)
                .RunAsync(cancellationToken);
        }
        return names;
    }

    /// <param name="values">The SQL parameters, starting at $3.</param>
    Task<int> UpdateOwnedAsync(string name, string setClause, object?[] values, CancellationToken cancellationToken) =>
        database
            .Command(
                $"""
                UPDATE control.request_replays SET {setClause}
                WHERE name = $1 AND owner = $2 AND state IN ('requested', 'running')
                """,
                (object?[])[name, owner, .. values]
            )
            .RunAsync(cancellationToken);
}
