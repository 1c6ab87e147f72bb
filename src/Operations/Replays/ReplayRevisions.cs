using NpgsqlTypes;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Replays;

/// <summary>The offsets of one partition that a partial replay reads: [StartsAt, EndsAt).</summary>
sealed record PartitionRange(string TopicId, int Partition, long StartsAt, long EndsAt);

/// <summary>What a replay reads and recomputes.</summary>
/// <param name="Ranges">For a partial replay; null for everything.</param>
/// <param name="RowsFrom">When the scope was determined, retention had dropped the rows logged before this.</param>
/// <param name="RestatedFrom">The first day to recompute, if rows of earlier days were dropped.</param>
sealed record ReplayScope(
    IReadOnlyCollection<PartitionRange>? Ranges,
    DateTime? RowsFrom,
    DateTime? RestatedFrom = null
);

/// <summary>
/// Creates the revisions of requested replays and removes those of discarded ones. Each step is a transaction, so a
/// crash leaves it either done or still to do.
/// </summary>
/// <param name="session">Unpooled, because it holds the lock that admits one process.</param>
sealed class ReplayRevisions(NpgsqlConnection session)
{
    /// <summary>How long a removal waits for the revision's readers.</summary>
    const int LockTimeoutMs = 1000;

    /// <summary>
    /// Copies the ids of erased events, at an offset that no record has. They have no live rows any more, and a later
    /// copy in Kafka must not count.
    /// </summary>
    const string CopyErasedIds = $$"""
        INSERT INTO {0}.event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
        SELECT event_id, -1, logged_at, 0, tenant, '' FROM {1}.event_ledger l WHERE {{RedactedEvents.IsErased}}
            AND EXISTS (SELECT FROM control.erasures)
        ON CONFLICT (event_id, tenant) DO UPDATE SET digest = ''
        """;

    /// <summary>An undo may have freed the ids of labels while <see cref="EarlierDays.CopyIds"/> copied them.</summary>
    const string DeleteUndoneIds = """
        DELETE FROM {0}.event_ledger c USING control.undone_events u
        WHERE (c.event_id, c.tenant) = (u.event_id, u.tenant) AND NOT EXISTS (
            SELECT FROM {1}.event_ledger l WHERE (l.event_id, l.tenant, l.logged_at) = (c.event_id, c.tenant, c.logged_at))
        """;

    const string AddPartitions = """
        INSERT INTO control.replay_logs (revision, topic_id, partition) SELECT $1, topic_id, partition
        FROM pipeline.offsets WHERE closed_at IS NULL AND topic = ANY ($2)
        """;

    /// <summary>A topic that the replay leaves out gets empty ranges.</summary>
    const string AddRanges = """
        INSERT INTO control.replay_logs (revision, topic_id, partition, starts_at, ends_at)
        SELECT $1, s.topic_id, s.partition, s.starts_at,
            CASE WHEN o.topic = ANY (coalesce($6, ARRAY[o.topic])) THEN s.ends_at ELSE s.starts_at END
        FROM unnest($2, $3, $4, $5) AS s (topic_id, partition, starts_at, ends_at) JOIN pipeline.offsets o
            ON o.consumer = 'events-postgres' AND o.topic_id = s.topic_id AND o.partition = s.partition
        """;

    const string Start = """
        UPDATE control.replays SET state = 'running', error = NULL, started_at = clock_timestamp() WHERE revision = $1
            AND state = 'requested'
        """;

    /// <param name="topics">The topics that are consumed.</param>
    /// <returns>
    /// False if it must be tried again, for example because an erasure in progress would miss the new revision.
    /// </returns>
    public async Task<bool> PrepareAsync(
        Replay replay,
        string[] topics,
        ReplayScope scope,
        CancellationToken cancellationToken
    )
    {
        await using (await session.BeginTransactionAsync(cancellationToken))
            if (await IsErasingAsync(cancellationToken))
                return false;
        // 1. Create the tables. After a crash they are recreated.
        await Migrations.AddRevisionAsync(session, replay.Revision, cancellationToken);
        if (scope.RestatedFrom is not null)
        {
            var live = await RevisionSql.LiveAsync(session, cancellationToken);
            await Migrations.RunAsync(session, EarlierDays.CopyIds.In(replay.Revision, live), cancellationToken);
        }
        // 2. Add what they need before the first event, and start the replay.
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (await IsErasingAsync(cancellationToken))
            return false;
        // If a week was dropped meanwhile, the scope no longer says which days are complete.
        if (
            await session.Command(RevisionSql.RowsFrom).FirstOrDefaultAsync<DateTime?>(cancellationToken)
            != scope.RowsFrom
        )
            return false;
        await FillAsync(replay, topics, scope.Ranges, cancellationToken);
        if (scope.RestatedFrom is { } restatedFrom)
            await session.Command(EarlierDays.Add, replay.Revision, restatedFrom).RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return true;
    }

    /// <summary>Until the transaction ends, no erasure can be requested and no week of rows can be dropped.</summary>
    async Task<bool> IsErasingAsync(CancellationToken cancellationToken)
    {
        await Migrations.RunAsync(session, "SELECT FROM control.tombstone_state FOR UPDATE", cancellationToken);
        return await session
            .Command($"SELECT {ErasureRequests.AnyPendingInPostgres}")
            .SingleAsync<bool>(cancellationToken);
    }

    async Task FillAsync(
        Replay replay,
        string[] topics,
        IReadOnlyCollection<PartitionRange>? ranges,
        CancellationToken cancellationToken
    )
    {
        var live = await RevisionSql.LiveAsync(session, cancellationToken);
        await Migrations.RunAsync(session, DeleteUndoneIds.In(replay.Revision, live), cancellationToken);
        await Migrations.RunAsync(session, CopyErasedIds.In(replay.Revision, live), cancellationToken);
        await Migrations.RunAsync(session, RepairSql.Prepare.In(replay.Revision, live), cancellationToken);
        if (!replay.IsPartial)
            await AnonymousSteps.CopyAsync(session, replay.Revision, live, cancellationToken);
        if (replay.LongestDuration is { } longest)
            await Migrations.RunAsync(
                session,
                $"INSERT INTO {replay.Revision}.own_counting (duration_max_ms) VALUES ({(int)longest.TotalMilliseconds})",
                cancellationToken
            );
        var addPartitions = ranges is null
            ? session.Command(AddPartitions, replay.Revision, topics)
            : session.Command(
                AddRanges,
                (replay.Revision, NpgsqlDbType.Text),
                (ranges.Select(r => r.TopicId).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Text),
                (ranges.Select(r => r.Partition).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Integer),
                (ranges.Select(r => r.StartsAt).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Bigint),
                (ranges.Select(r => r.EndsAt).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Bigint),
                ((object?)replay.Topics?.ToArray() ?? DBNull.Value, NpgsqlDbType.Array | NpgsqlDbType.Text)
            );
        await addPartitions.RunAsync(cancellationToken);
        await session.Command(Start, replay.Revision).RunAsync(cancellationToken);
    }

    public Task RejectAsync(Replay replay, string reason, CancellationToken cancellationToken) =>
        session
            .Command(
                "UPDATE control.replays SET state = 'refused', error = $2 WHERE revision = $1 AND state = 'requested'",
                replay.Revision,
                reason
            )
            .RunAsync(cancellationToken);

    /// <summary>Deletes the changes of a repair that is live or rejected.</summary>
    public Task DeleteChangesAsync(Replay replay, CancellationToken cancellationToken) =>
        // The row of the replay is locked last and briefly, because a rollback needs it.
        Migrations.RunAsync(
            session,
            """
            DELETE FROM control.repair_changes WHERE revision = '{0}'
                AND EXISTS (SELECT FROM control.replays WHERE revision = '{0}' AND repair_ends IS NOT NULL);
            UPDATE control.replays SET repair_ends = NULL WHERE revision = '{0}' AND repair_ends IS NOT NULL
            """.In(replay.Revision),
            cancellationToken
        );

    /// <summary>
    /// Removes a discarded revision and its rows in schema control. It has no writers: its epochs were raised, and its
    /// partitions can't be acquired any more.
    /// </summary>
    /// <returns>False while it has readers.</returns>
    public async Task<bool> TryRemoveAsync(Replay replay, DataCatalog catalog, CancellationToken cancellationToken)
    {
        const string IsDiscarding =
            "SELECT true FROM control.replays WHERE revision = $1 AND state = 'discarding' FOR UPDATE";
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        try
        {
            await Migrations.LockAsync(session, cancellationToken);
            // If it was promoted since its state was read, it is live and stays.
            if (!await session.Command(IsDiscarding, replay.Revision).FirstOrDefaultAsync<bool>(cancellationToken))
                return false;
            var deletes =
                from table in catalog.Tables
                where table.RevisionColumn is not null
                select $"DELETE FROM {table.FullName} WHERE {table.RevisionColumn} = '{replay.Revision}'";
            await Migrations.RunAsync(
                session,
                $"""
                SET LOCAL lock_timeout = {LockTimeoutMs}; DROP SCHEMA IF EXISTS {replay.Revision} CASCADE;
                DELETE FROM control.migrations WHERE schema = '{replay.Revision}';
                {string.Join("; ", deletes)}
                """,
                cancellationToken
            );
            await transaction.CommitAsync(cancellationToken);
            return true;
        }
        catch (PostgresException e) when (RevisionSql.IsLockConflict(e))
        {
            return false;
        }
    }
}
