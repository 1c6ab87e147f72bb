using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Points;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Replays;

/// <summary>The replay can't become the live revision in its current state.</summary>
/// <param name="isTransient">Whether a later attempt can succeed, for example when the replay has caught up.</param>
sealed class PromotionRejectedException(string message, bool isTransient = false) : Exception(message)
{
    public bool IsTransient => isTransient;
}

/// <summary>
/// Swaps a replay with the live revision in one transaction. Readers switch atomically, and consumers continue at the
/// offsets that both have. The replaced revision becomes a replay and keeps receiving events, so a rollback is just
/// another promotion.
/// </summary>
/// <param name="beforeCommit">For tests; null in production.</param>
sealed class Promotion(NpgsqlDataSource database, Action? beforeCommit = null)
{
    /// <summary>How long readers and batches may queue behind a promotion that is waiting for a lock.</summary>
    const int LockTimeoutMs = 500;

    const int AttemptsMax = 10;

    /// <summary>
    /// A partition in which the replay lacks records that it can't read while live batches wait. Also one in which the
    /// replay is still on the topic from before it was recreated, which would stop the live consumer again.
    /// </summary>
    const string Missing = """
        SELECT o.topic || '[' || o.partition || ']' FROM pipeline.offsets o
            LEFT JOIN {0}.offsets m USING (consumer, topic_id, partition)
        WHERE o.next_offset > o.first_offset AND (m.first_offset IS NULL OR m.first_offset > o.first_offset
            OR o.closed_at IS NOT NULL AND m.next_offset < o.next_offset)
            OR o.closed_at IS NULL AND EXISTS (SELECT FROM {0}.offsets e
                WHERE (e.consumer, e.topic, e.partition) = (o.consumer, o.topic, o.partition) AND e.closed_at IS NULL
                AND e.topic_id <> o.topic_id)
        ORDER BY 1 LIMIT 1
        """;

    /// <summary>
    /// Rows that were removed by hand while the replay read them look like gaps to it. A replay that found no more gaps
    /// than the live revision has all events, and may be the only copy of those rows.
    /// </summary>
    const string MissedRemovedRows = """
        SELECT EXISTS (SELECT FROM {1}.weeks w, control.replays r WHERE r.revision = '{0}' AND w.removed_at > r.started_at)
            AND (SELECT coalesce(sum(n), 0) FROM {0}.outcomes WHERE outcome = 'absent')
                > (SELECT coalesce(sum(n), 0) FROM {1}.outcomes WHERE outcome = 'absent')
        """;

    /// <summary>
    /// How many offsets the task follower, which derives task states from stored events, has yet to read.
    /// </summary>
    const string Unfollowed = """
        SELECT coalesce(sum(o.next_offset - coalesce(f.next_offset, o.first_offset)), 0)::bigint FROM {0}.offsets o
            LEFT JOIN {0}.followed_logs f USING (log_id)
        """;

    const long UnfollowedMax = 20_000;

    /// <summary>
    /// Other replays that use the global longest duration keep its value when the promotion changes it.
    /// </summary>
    const string KeepCounting = """
        DO $do$
        DECLARE
            other text;
        BEGIN
            IF EXISTS (SELECT FROM {0}.own_counting) THEN
                FOR other IN SELECT revision FROM control.replays WHERE state = 'running'
                    AND revision NOT IN ('{0}', '{1}') LOOP
                    EXECUTE format('INSERT INTO %I.own_counting (duration_max_ms) SELECT duration_max_ms FROM control.counting ON CONFLICT DO NOTHING', other);
                END LOOP;
            END IF;
        END $do$
        """;

    /// <summary>
    /// The global longest duration is always the live revision's. The replaced revision keeps its own.
    /// </summary>
    const string ExchangeCounting = """
        WITH own AS (DELETE FROM {0}.own_counting RETURNING duration_max_ms), before AS (SELECT duration_max_ms
            FROM control.counting),
            kept AS (INSERT INTO {1}.own_counting (duration_max_ms) SELECT before.duration_max_ms FROM before, own)
        UPDATE control.counting SET duration_max_ms = own.duration_max_ms FROM own
        """;

    /// <summary>
    /// Roles that may use the live revision's functions, which views and panels call, get the same right.
    /// </summary>
    const string CopyRights = """
        DO $do$
        DECLARE
            reader record;
        BEGIN
            FOR reader IN SELECT DISTINCT a.grantee FROM pg_namespace n, aclexplode(n.nspacl) AS a
            WHERE n.nspname = '{1}' AND a.privilege_type = 'USAGE' AND a.grantee <> n.nspowner LOOP
                EXECUTE format('GRANT USAGE ON SCHEMA {0} TO %s',
                    CASE reader.grantee WHEN 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(reader.grantee)) END);
            END LOOP;
        END $do$
        """;

    /// <summary>Returning to a replaced revision is a rollback, unless that revision was itself rolled back.</summary>
    const string Exchange = """
        UPDATE control.live SET revision = '{0}';
        INSERT INTO control.replays (name, revision, state, started_at, replaced_at, is_rolled_back)
        SELECT '{1}', '{1}', 'running', clock_timestamp(), clock_timestamp(),
            replaced_at IS NOT NULL AND NOT is_rolled_back
        FROM control.replays WHERE revision = '{0}'
        ON CONFLICT (revision) DO UPDATE SET state = 'running', replaced_at = excluded.replaced_at,
            is_rolled_back = excluded.is_rolled_back;
        UPDATE control.replays SET state = 'live', replaced_at = NULL, is_rolled_back = false, error = NULL
        WHERE revision = '{0}';
        INSERT INTO control.replay_logs (revision, topic_id, partition, needs_rows)
        SELECT '{1}', topic_id, partition, false FROM {1}.offsets WHERE closed_at IS NULL
        ON CONFLICT (revision, topic_id, partition) DO UPDATE SET needs_rows = false, held_at = NULL, held_until = NULL
        """;

    /// <exception cref="PromotionRejectedException">The replay is partial, isn't running, or is incomplete.</exception>
    /// <exception cref="ReplayBehindException">The replay doesn't catch up in time.</exception>
    public async Task RunAsync(Replay replay, CancellationToken cancellationToken)
    {
        var erasures = await EnsureCompleteAsync(replay, cancellationToken);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                // One hold per attempt, so that the replay advances between attempts.
                await using var hold = new ReplayHold(database, replay.Revision);
                await hold.BeginAsync(cancellationToken);
                await ExchangeAsync(hold, replay, erasures, cancellationToken);
                return;
            }
            catch (Exception e)
                when (attempt < AttemptsMax && (e is ReplayBehindException || RevisionSql.IsLockConflict(e)))
            {
                // A long query or a slow batch was in the way. Everything is rolled back, and live batches continue
                // until the next attempt.
                await Task.Delay(TimeSpan.FromMilliseconds(LockTimeoutMs), TimeProvider.System, cancellationToken);
            }
        }
    }

    /// <returns>How many erasures the replay reflects.</returns>
    async Task<long> EnsureCompleteAsync(Replay replay, CancellationToken cancellationToken)
    {
        var (name, revision) = (replay.Name, replay.Revision);
        if (replay.IsPartial)
            throw new PromotionRejectedException(
                $"Replay {name} has only some of the events, so it can be compared but not promoted. Start a replay without from, to and topic."
            );
        if (replay.State != ReplayState.Running)
            throw new PromotionRejectedException(replay.NotRunningMessage);
        if (replay.IsOutdated)
            throw new PromotionRejectedException(replay.OutdatedMessage);
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        if (await session.Command(Missing.In(revision)).FirstOrDefaultAsync<string>(cancellationToken) is { } partition)
            throw new PromotionRejectedException(
                $"Replay {name} is missing events of {partition}. {replay.Error ?? "Try again when it has read them."}",
                isTransient: replay.Error is null
            );
        var live = await RemovedWeeks.RecordAsync(session, cancellationToken);
        if (await Publications.FindProblemAsync(session, revision, live!, cancellationToken) is { } problem)
            throw new PromotionRejectedException(problem);
        if (await session.Command(MissedRemovedRows.In(revision, live!)).SingleAsync<bool>(cancellationToken))
            throw new PromotionRejectedException(
                $"Raw events were removed by hand after replay {name} started, so it may lack them. Start a new replay."
            );
        if (
            await session
                .Command($"SELECT {EarlierDays.PendingCount.In(revision)}")
                .SingleAsync<long>(cancellationToken) > 0
        )
            throw new PromotionRejectedException(
                $"Replay {name} hasn't yet copied the days whose events have expired. It does that when it has caught up; try again then.",
                isTransient: true
            );
        if (
            await session.Command(Unfollowed.In(revision)).SingleAsync<long>(cancellationToken)
            is > UnfollowedMax
                and var left
        )
            throw new PromotionRejectedException(
                $"Replay {name} is still computing the states of annotation tasks, with {left} offsets to go. Try again later.",
                isTransient: true
            );
        if (
            await session
                .Command($"SELECT EXISTS (SELECT FROM {revision}.unbuilt_events)")
                .SingleAsync<bool>(cancellationToken)
        )
            throw new PromotionRejectedException(
                $"Replay {name} is still preparing its events from before the upgrade for queries. Try again later.",
                isTransient: true
            );
        return await FinishedErasuresAsync(session, cancellationToken);
    }

    async Task ExchangeAsync(ReplayHold hold, Replay replay, long erasures, CancellationToken cancellationToken)
    {
        var revision = replay.Revision;
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        var live = await RevisionSql.LiveAsync(session, cancellationToken);
        Task ExecuteAsync(string sql) => Migrations.RunAsync(session, sql.In(revision, live), cancellationToken);
        // 1. Copy most of what the replay needs from the live revision, while batches continue.
        await ExecuteAsync(LiveCarryOver.DeadLetters);
        await ExecuteAsync(LiveCarryOver.RunningTotals);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        // 2. From here on, no host changes the schema or the views, and no partition gets a new owner.
        await Migrations.LockAsync(session, cancellationToken);
        // New tables have no statistics yet. JIT-compiling a statement for many rows would block live batches for 200
        // ms.
        await ExecuteAsync($"SET LOCAL lock_timeout = {LockTimeoutMs}; SET LOCAL jit = off");
        live = await session
            .Command("SELECT revision FROM control.live FOR UPDATE")
            .SingleAsync<string>(cancellationToken);
        await RevisionViews.GrantAsync(session, revision, cancellationToken);
        await ExecuteAsync(CopyRights);
        // 3. Live batches wait from here on, and the replay catches up to exactly the same offsets.
        await hold.CatchUpAsync(session, live, cancellationToken);
        var (state, isOutdated) = await session
            .Command("SELECT state, is_outdated FROM control.replays WHERE revision = $1", revision)
            .FirstOrDefaultAsync<(string?, bool)>(cancellationToken);
        if (state != "running")
            throw new PromotionRejectedException($"The replay in {revision} was discarded during the promotion.");
        if (isOutdated)
            throw new PromotionRejectedException(replay.OutdatedMessage);
        if (
            await session
                .Command(RepairSql.SelectDeadLettered.In(revision, live))
                .FirstOrDefaultAsync<Guid?>(cancellationToken) is
            { } id
        )
            throw new PromotionRejectedException(
                $"Repair {replay.Name} would turn the stored event {id} into a dead letter. Discard it."
            );
        // If a topic was recreated meanwhile, only the live revision has the last records of the old one.
        if (await session.Command(Missing.In(revision)).FirstOrDefaultAsync<string>(cancellationToken) is { } partition)
            throw new ReplayBehindException($"The replay is missing events of {partition}.");
        // An erasure that is requested from here on finds the same events in both revisions.
        if (await FinishedErasuresAsync(session, cancellationToken) != erasures)
            throw new PromotionRejectedException(
                "A person was erased during the promotion. Try again.",
                isTransient: true
            );
        await ExecuteAsync(LiveCarryOver.Quality);
        // 4. Point the views at the new revision. Readers wait until the commit.
        await RevisionViews.SwitchToRevisionAsync(session, revision, cancellationToken);
        await ExecuteAsync(LiveCarryOver.DeadLetters);
        await ExecuteAsync(LiveCarryOver.Attempts);
        await ExecuteAsync(KeepCounting);
        await ExecuteAsync(ExchangeCounting);
        await ExecuteAsync(Exchange);
        await ExecuteAsync(RepairSql.Promote);
        await ExecuteAsync(PointRewrites.Request);
        // 5. Fence the partition owners of both revisions, so that they look up the live revision again.
        await ExecuteAsync($"{ReplayStore.RaiseEpochs(live)}; {ReplayStore.RaiseEpochs(revision)}");
        beforeCommit?.Invoke();
        await transaction.CommitAsync(cancellationToken);
    }

    /// <exception cref="PromotionRejectedException">
    /// An erasure is in progress, so the revisions aren't comparable.
    /// </exception>
    static async Task<long> FinishedErasuresAsync(NpgsqlConnection session, CancellationToken cancellationToken) =>
        await session
            .Command(
                $"SELECT count(*) FROM control.erasure_steps WHERE store = '{ErasureRequests.Postgres}' HAVING count(*) = count(verified_at)"
            )
            .FirstOrDefaultAsync<long?>(cancellationToken)
        ?? throw new PromotionRejectedException(
            "An erasure is in progress. Promote the replay when it has finished.",
            isTransient: true
        );
}
