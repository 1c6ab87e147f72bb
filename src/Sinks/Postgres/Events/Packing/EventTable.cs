using Npgsql;

namespace Pipeline.Sinks.Postgres.Events.Packing;

/// <summary>Copies a batch's new events into table <c>events</c>.</summary>
static class EventTable
{
    /// <summary>
    /// An SQL condition that is true if events may be packed. Packing is off with logical replication, because
    /// subscribers read the table and not the view that unpacks it. It also needs a UTF-8 database to store events as
    /// text.
    /// </summary>
    public const string MayPack = "getdatabaseencoding() = 'UTF8' AND NOT EXISTS (SELECT FROM pg_publication)";

    const string Copy = """
        COPY events ("offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id,
            project_id, tool, header, attempt_sent_at_ms, grown_us, value, packed, task_id, begun_at, is_change)
        FROM STDIN (FORMAT binary)
        """;

    const short Columns = 19;

    /// <param name="halfway">A failpoint that is called after half of the rows. Null in production.</param>
    public static async Task CopyAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        int logId,
        List<EventRow> rows,
        CountingRules rules,
        bool mayPack,
        Action? halfway,
        CancellationToken cancellationToken
    )
    {
        if (rows.Count == 0)
            return;
        var packed = new byte[EventPacker.BufferBytes];
        await buffer.StartAsync(session, Copy, cancellationToken);
        for (var i = 0; i < rows.Count; i++)
        {
            if (halfway is not null && i == rows.Count / 2)
            {
                await buffer.FlushAsync(cancellationToken);
                halfway();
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
        buffer.Row(Columns);
        buffer.BigInt(row.Offset);
        buffer.Time(row.LoggedAtUs);
        buffer.Time(row.OccurredAtUs);
        buffer.Time(row.ReceivedAtUs);
        buffer.Uuid(row.EventId);
        buffer.Int(logId);
        buffer.SmallInt((short)row.Type);
        buffer.Text(row.Tenant);
        buffer.Text(row.UserId);
        buffer.Text(row.ProjectId);
        buffer.Text(row.Tool);
        if (row.HasHeader)
            buffer.Bytes(row.Header);
        else
            buffer.Null();
        buffer.BigInt(row.AttemptSentAtMs);
        buffer.BigInt(row.GrownUs);
    }

    /// <param name="packed">Empty if the event is stored as it is.</param>
    static void WriteContent(CopyBuffer buffer, EventRow row, ReadOnlySpan<byte> packed, CountingRules rules)
    {
        if (packed.IsEmpty)
        {
            buffer.Bytes(row.Value);
            buffer.Null();
        }
        else
        {
            buffer.Null();
            buffer.Bytes(packed);
        }
        var taskId = packed.IsEmpty ? null : row.AnnotationTaskId;
        buffer.Text(taskId);
        buffer.TimeOrNull(taskId is not null && row.TakesTime ? rules.BeginUs(row) : null);
        buffer.Boolean(taskId is null ? null : row.IsChange);
    }
}
