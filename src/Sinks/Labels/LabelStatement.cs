using Pipeline.Contracts.Labels;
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
            SELECT * FROM unnest(@occurredAt, @receivedAt, @offsets, @eventIds, @roles, @isPartial, @tenants,
                @projectIds, @taskIds, @userIds, @submissionIds, @taskHashes, @answers::json[], @tools, @hasHeader)
            ON CONFLICT DO NOTHING RETURNING tenant, project_id, user_id)
        INSERT INTO label_members AS m (added, log_id, tenant, project_id, user_id)
        SELECT count(*), @logId, tenant, project_id, user_id FROM added GROUP BY tenant, project_id, user_id
        ON CONFLICT (tenant, project_id, user_id, log_id) DO UPDATE SET added = m.added + excluded.added
        """;

    public static NpgsqlBatchCommand Insert(int logId, List<EventRow> rows)
    {
        T[] Column<T>(Func<EventRow, T> selector) => [.. rows.Select(selector)];
        return NamedSqlCommands.BatchCommand(
            Sql,
            new
            {
                logId,
                occurredAt = Column(r => EventStatements.ToDateTime(r.OccurredAtUs)),
                receivedAt = Column(r => EventStatements.ToDateTime(r.ReceivedAtUs)),
                offsets = Column(r => r.Offset),
                eventIds = Column(r => r.EventId),
                roles = Column(r => (short)r.Label!.Role),
                isPartial = Column(r => r.Label!.IsPartial),
                tenants = Column(r => r.Tenant),
                projectIds = Column(r => r.ProjectId),
                taskIds = Column(r => r.Label!.TaskId),
                userIds = Column(r => r.UserId),
                submissionIds = Column(r => r.Label!.SubmissionId),
                taskHashes = Column(r => r.Label!.TaskHash),
                answers = Column(r => LabelWriter.ToJson(r.Label!.Answers).ToJsonString()),
                tools = Column(r => r.Tool),
                hasHeader = Column(r => r.HasHeader),
            }
        );
    }
}
