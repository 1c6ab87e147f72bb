using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.Events.Rows;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Transforms;

/// <summary>The database's part of one pass of a repair over the live rows.</summary>
sealed class RepairStore(NpgsqlDataSource database, Replay replay)
{
    const int PageRows = 5000,
        PageOffsets = 100_000,
        PageBytes = 16 << 20;

    /// <summary>A pass that another one has replaced, or whose replay was discarded, can write nothing more.</summary>
    const string IsCurrent = "revision = $1 AND repair_id = $2 AND state = 'requested'";

    const string Begin = $"""
        UPDATE control.replays r SET repair_id = $2, repair_checked = 0, repair_changed = 0, error = NULL,
            repair_ends = (SELECT coalesce(jsonb_agg(o), '[]') FROM (SELECT topic_id, partition, first_offset, next_offset
                FROM pipeline.offsets) AS o)
        WHERE revision = $1 AND state = 'requested' AND repair_version IS NULL
        """;

    const string Partitions = $"""
        SELECT topic_id, partition, o.first_offset, ends.next_offset FROM control.replays r, {RepairSql.Ends}
            JOIN pipeline.offsets o USING (topic_id, partition)
        WHERE {IsCurrent}
        """;

    const string Page = $"""
        SELECT {RepairRow.Columns} FROM pipeline.events e WHERE {RepairRow.IsCovered} AND "offset" >= $6 AND "offset" < $7
            AND log_id = (SELECT log_id FROM pipeline.offsets WHERE topic_id = $4 AND partition = $5)
        ORDER BY "offset" LIMIT $8
        """;

    static readonly RowLayout Changes = new(
        "control.repair_changes",
        """
        "offset" bigint, logged_at timestamptz, occurred_at timestamptz, received_at timestamptz, event_id uuid,
        partition integer, revision text, topic_id text, tenant text, user_id text, project_id text, task_id text,
        new_project_id text, new_task_id text, fields text[], value bytea
        """
    );

    readonly Guid _id = Guid.NewGuid();

    /// <summary>Notes the end offsets, and deletes the changes of an interrupted pass.</summary>
    public async Task<List<StoredPartition>> BeginAsync(CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (await session.Command(Begin, replay.Revision, _id).RunAsync(cancellationToken) == 0)
            return [];
        var delete = session.Command("DELETE FROM control.repair_changes WHERE revision = $1", replay.Revision);
        delete.CommandTimeout = 0;
        await delete.RunAsync(cancellationToken);
        var partitions = await session
            .Command(Partitions, replay.Revision, _id)
            .ToListAsync<StoredPartition>(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return partitions;
    }

    /// <returns>The version of the tombstones, or null while an erasure is in progress.</returns>
    public Task<long?> ReadErasureVersionAsync(CancellationToken cancellationToken) =>
        database
            .Command($"{Tombstones.ReadVersion} WHERE NOT {ErasureRequests.AnyPendingInPostgres}")
            .FirstOrDefaultAsync<long?>(cancellationToken);

    /// <returns>The next rows that the repair covers, and the offset to continue at.</returns>
    public async Task<(List<RepairRow> Rows, long Next)> ReadAsync(
        StoredPartition partition,
        long from,
        CancellationToken cancellationToken
    )
    {
        var (repair, to) = (replay.Repair!, Math.Min(partition.NextOffset, from + PageOffsets));
        await using var select = database.Command(
            Page,
            repair.From,
            repair.To,
            repair.Tenant,
            partition.TopicId,
            partition.Partition,
            from,
            to,
            PageRows
        );
        await using var reader = await select.ExecuteReaderAsync(cancellationToken);
        var (rows, bytes) = (new List<RepairRow>(), 0);
        while (await reader.ReadAsync(cancellationToken))
        {
            rows.Add(RepairRow.Read(reader));
            if ((bytes += rows[^1].Value.Length) > PageBytes || rows.Count == PageRows)
                return (rows, rows[^1].Offset + 1);
        }
        return (rows, to);
    }

    /// <param name="erasureVersion">From before the rows were read.</param>
    /// <returns>False if an erasure was requested since then, so that the rows must be read again.</returns>
    /// <exception cref="ReplayRejectedException">The pass is no longer needed.</exception>
    public async Task<bool> TryWriteAsync(
        StoredPartition partition,
        int checkedCount,
        List<EventChange> changes,
        long erasureVersion,
        CancellationToken cancellationToken
    )
    {
        const string Count =
            $"UPDATE control.replays SET repair_checked = repair_checked + $3, repair_changed = repair_changed + $4 WHERE {IsCurrent}";
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (
            await session.Command($"{Tombstones.ReadVersion} FOR SHARE").SingleAsync<long>(cancellationToken)
            != erasureVersion
        )
            return false;
        await new RowBuffer().CopyAsync(
            session,
            Changes,
            changes,
            (buffer, change) => Write(buffer, partition, change),
            cancellationToken
        );
        if (
            await session.Command(Count, replay.Revision, _id, checkedCount, changes.Count).RunAsync(cancellationToken)
            == 0
        )
            throw new ReplayRejectedException("The repair was discarded.");
        await transaction.CommitAsync(cancellationToken);
        return true;
    }

    void Write(RowBuffer buffer, StoredPartition partition, EventChange change)
    {
        var row = change.Row;
        buffer.WriteBigInt(row.Offset);
        foreach (var time in (ReadOnlySpan<DateTime>)[row.LoggedAt, row.OccurredAt, row.ReceivedAt])
            buffer.WriteTimestamp(time.ToUnixUs());
        buffer.WriteUuid(row.EventId);
        buffer.WriteInt(partition.Partition);
        foreach (
            var text in (ReadOnlySpan<string?>)
                [
                    replay.Revision,
                    partition.TopicId,
                    row.Tenant,
                    row.UserId,
                    row.ProjectId,
                    row.TaskId,
                    change.NewProjectId,
                    change.NewTaskId,
                ]
        )
            buffer.WriteText(text);
        buffer.WriteArray(change.Fields);
        buffer.WriteBytesOrNull(change.Value);
    }

    /// <summary>Lets the replay start.</summary>
    public Task FinishAsync(string version, CancellationToken cancellationToken) =>
        database
            .Command(
                $"UPDATE control.replays SET repair_version = $3, error = NULL WHERE {IsCurrent}",
                replay.Revision,
                _id,
                version
            )
            .RunAsync(cancellationToken);

    public Task RejectAsync(string reason, CancellationToken cancellationToken) =>
        database
            .Command(
                $"UPDATE control.replays SET state = 'refused', error = $3 WHERE {IsCurrent}",
                replay.Revision,
                _id,
                reason
            )
            .RunAsync(cancellationToken);
}
