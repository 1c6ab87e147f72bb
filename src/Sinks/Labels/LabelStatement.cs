using Npgsql;
using Pipeline.Contracts.Labels;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Labels;

/// <summary>Stores a batch's new labels.</summary>
static class LabelStatement
{
    /// <summary>Ignores conflicts. A label outlives its ledger entry, so a very late duplicate can look new.</summary>
    const string Sql = """
        WITH added AS (
            INSERT INTO labels (occurred_at, received_at, "offset", event_id, role, is_partial, tenant, project_id,
                task_id, user_id, submission_id, task_hash, answers, tool, has_header)
            SELECT * FROM unnest($2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14::json[], $15, $16)
            ON CONFLICT DO NOTHING RETURNING tenant, project_id, user_id)
        INSERT INTO label_members AS m (added, log_id, tenant, project_id, user_id)
        SELECT count(*), $1, tenant, project_id, user_id FROM added GROUP BY tenant, project_id, user_id
        ON CONFLICT (tenant, project_id, user_id, log_id) DO UPDATE SET added = m.added + excluded.added
        """;

    public static NpgsqlBatchCommand Insert(int logId, List<EventRow> rows)
    {
        T[] Column<T>(Func<EventRow, T> selector) => [.. rows.Select(selector)];
        return SqlCommands.BatchCommand(
            Sql,
            logId,
            Column(r => EventStatements.ToDateTime(r.OccurredAtUs)),
            Column(r => EventStatements.ToDateTime(r.ReceivedAtUs)),
            Column(r => r.Offset),
            Column(r => r.EventId),
            Column(r => (short)r.Label!.Role),
            Column(r => r.Label!.IsPartial),
            Column(r => r.Tenant),
            Column(r => r.ProjectId),
            Column(r => r.Label!.TaskId),
            Column(r => r.UserId),
            Column(r => r.Label!.SubmissionId),
            Column(r => r.Label!.TaskHash),
            Column(r => LabelWriter.ToJson(r.Label!.Answers).ToJsonString()),
            Column(r => r.Tool),
            Column(r => r.HasHeader)
        );
    }
}
