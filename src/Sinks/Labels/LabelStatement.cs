using Pipeline.Contracts.Labels;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Labels;

/// <summary>Stores a batch's new labels.</summary>
static class LabelStatement
{
    const string CopySql = """
        COPY labels (occurred_at, received_at, "offset", event_id, role, is_partial, tenant, project_id, task_id,
            user_id, submission_id, task_hash, answers, tool, has_header)
        FROM STDIN (FORMAT binary)
        """;

    const short ColumnCount = 15;

    const string SelectStoredSql = "SELECT event_id, tenant FROM labels WHERE event_id = ANY ($1)";

    const string CountSql = """
        INSERT INTO label_members AS m (log_id, added, tenant, project_id, user_id)
        SELECT $1, * FROM unnest($2::int[], $3::text[], $4::text[], $5::text[])
        ON CONFLICT (tenant, project_id, user_id, log_id) DO UPDATE SET added = m.added + excluded.added
        """;

    /// <returns>The statement that counts the labels, which must run in the same transaction.</returns>
    public static async Task<NpgsqlBatchCommand> WriteAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        int logId,
        List<EventRow> rows,
        CancellationToken cancellationToken
    )
    {
        const string savepoint = "labels";
        var session = transaction.Connection!;
        await transaction.SaveAsync(savepoint, cancellationToken);
        try
        {
            await CopyAsync(session, buffer, rows, cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            // A label outlives its ledger entry, so a very late duplicate can look new. No other batch can add these
            // ids in the meantime, because this one holds their ledger entries.
            await transaction.RollbackAsync(savepoint, cancellationToken);
            var stored = await session
                .Command(SelectStoredSql, rows.Select(row => row.EventId).ToArray())
                .ToListAsync<(Guid, string)>(cancellationToken);
            rows = [.. rows.ExceptBy(stored, row => (row.EventId, row.Tenant))];
            await CopyAsync(session, buffer, rows, cancellationToken);
        }
        var members = rows.CountBy(row => (row.Tenant, row.ProjectId, row.UserId)).ToArray();
        return SqlCommands.BatchCommand(
            CountSql,
            logId,
            Array.ConvertAll(members, member => member.Value),
            Array.ConvertAll(members, member => member.Key.Tenant),
            Array.ConvertAll(members, member => member.Key.ProjectId),
            Array.ConvertAll(members, member => member.Key.UserId)
        );
    }

    static async Task CopyAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        List<EventRow> rows,
        CancellationToken cancellationToken
    )
    {
        await buffer.StartAsync(session, CopySql, cancellationToken);
        foreach (var row in rows)
        {
            var label = row.Label!;
            buffer.BeginRow(ColumnCount);
            buffer.WriteTimestamp(row.OccurredAtUs);
            buffer.WriteTimestamp(row.ReceivedAtUs);
            buffer.WriteBigInt(row.Offset);
            buffer.WriteUuid(row.EventId);
            buffer.WriteSmallInt((short)label.Role);
            buffer.WriteBoolean(label.IsPartial);
            buffer.WriteText(row.Tenant);
            buffer.WriteText(row.ProjectId);
            buffer.WriteText(label.TaskId);
            buffer.WriteText(row.UserId);
            buffer.WriteText(label.SubmissionId);
            buffer.WriteText(label.TaskHash);
            buffer.WriteBytes(LabelWriter.ToUtf8(label.Answers));
            buffer.WriteText(row.Tool);
            buffer.WriteBoolean(row.HasHeader);
            await buffer.EndRowAsync(cancellationToken);
        }
        await buffer.CompleteAsync(cancellationToken);
    }
}
