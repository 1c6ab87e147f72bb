namespace Pipeline.Sinks.Postgres.Events.Packing;

/// <summary>Copies a batch's new events into table <c>events</c>.</summary>
/// <remarks>
/// If the event names an annotation task, a packed row also has <c>task_id</c>, <c>begun_at</c> and <c>is_change</c>,
/// so that the task follower need not parse it.
/// </remarks>
static class EventTable
{
    /// <summary>
    /// An SQL condition that is true if events may be packed. Packing is off with logical replication, because
    /// subscribers read the table and not the view that unpacks it. It also needs a UTF-8 database to store events as
    /// text.
    /// </summary>
    public const string MayPackSql = "getdatabaseencoding() = 'UTF8' AND NOT EXISTS (SELECT FROM pg_publication)";

    const string CopySql = """
        COPY events ("offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id,
            project_id, tool, header, attempt_sent_at_ms, grown_us, value, packed, task_id, begun_at, is_change)
        FROM STDIN (FORMAT binary)
        """;

    const short ColumnCount = 19;

    /// <param name="onHalfway">A failpoint that is called after half of the rows. Null in production.</param>
    public static async Task CopyAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        int logId,
        List<EventRow> rows,
        CountingRules rules,
        bool mayPack,
        Action? onHalfway,
        CancellationToken cancellationToken
    )
    {
        if (rows.Count == 0)
            return;
        var packed = new byte[EventPacker.BufferBytes];
        await buffer.StartAsync(session, CopySql, cancellationToken);
        for (var i = 0; i < rows.Count; i++)
        {
            if (onHalfway is not null && i == rows.Count / 2)
            {
                await buffer.FlushAsync(cancellationToken);
                onHalfway();
            }
            WriteAttributes(buffer, logId, rows[i]);
            WriteContent(
                buffer,
                rows[i],
                packed.AsSpan(0, mayPack && !rows[i].IsLabel ? EventPacker.Pack(rows[i], packed) : 0),
                rules
            );
            await buffer.EndRowAsync(cancellationToken);
        }
        await buffer.CompleteAsync(cancellationToken);
    }

    static void WriteAttributes(CopyBuffer buffer, int logId, EventRow row)
    {
        buffer.BeginRow(ColumnCount);
        buffer.WriteBigInt(row.Offset);
        buffer.WriteTimestamp(row.LoggedAtUs);
        buffer.WriteTimestamp(row.OccurredAtUs);
        buffer.WriteTimestamp(row.ReceivedAtUs);
        buffer.WriteUuid(row.EventId);
        buffer.WriteInt(logId);
        buffer.WriteSmallInt((short)row.Type);
        buffer.WriteText(row.Tenant);
        buffer.WriteText(row.UserId);
        buffer.WriteText(row.ProjectId);
        buffer.WriteText(row.Tool);
        if (row.HasHeader)
            buffer.WriteBytes(row.Header);
        else
            buffer.WriteNull();
        buffer.WriteBigInt(row.AttemptSentAtMs);
        buffer.WriteBigInt(row.IncreaseUs);
    }

    /// <param name="packed">Empty if the event is stored as it is.</param>
    static void WriteContent(CopyBuffer buffer, EventRow row, ReadOnlySpan<byte> packed, CountingRules rules)
    {
        if (packed.IsEmpty)
        {
            buffer.WriteBytes(row.Value);
            buffer.WriteNull();
        }
        else
        {
            buffer.WriteNull();
            buffer.WriteBytes(packed);
        }
        var taskId = packed.IsEmpty ? null : row.AnnotationTaskId;
        buffer.WriteText(taskId);
        buffer.WriteTimestampOrNull(taskId is not null && row.CountsAsActiveTime ? rules.GetStartUs(row) : null);
        buffer.WriteBoolean(taskId is null ? null : row.ChangesObject);
    }
}
