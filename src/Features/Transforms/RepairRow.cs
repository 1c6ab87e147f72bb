using Pipeline.Analysis.Transforms;

namespace Pipeline.Features.Transforms;

/// <summary>A stored event that a repair may change.</summary>
/// <param name="Tool">The event's own tool, or its batch's.</param>
sealed record RepairRow(
    long Offset,
    Guid EventId,
    DateTime LoggedAt,
    DateTime OccurredAt,
    DateTime ReceivedAt,
    string Tenant,
    string UserId,
    string ProjectId,
    string? Tool,
    byte[] Value
)
{
    /// <summary>The columns of <c>pipeline.events e</c> that <see cref="Read"/> expects.</summary>
    public const string Columns =
        """e."offset", e.event_id, e.logged_at, e.occurred_at, e.received_at, e.tenant, e.user_id, e.project_id, e.tool, e.value""";

    /// <summary>A condition for the events of a range (<c>$1</c>, <c>$2</c>) and a tenant (<c>$3</c>, or null).</summary>
    public const string IsCovered = $"""
        e.occurred_at >= $1 AND e.occurred_at < $2 AND e.logged_at >= $1 - {EventSql.MaxSkew}
            AND (e.tenant = $3::text) IS NOT FALSE AND NOT {EventSql.IsImported}
        """;

    /// <summary>Set by <see cref="ToInput"/>.</summary>
    public string? TaskId { get; private set; }

    /// <summary>Whether <see cref="ToInput"/> added the batch's tool.</summary>
    public bool HasBatchTool { get; private set; }

    public static RepairRow Read(NpgsqlDataReader row) =>
        new(
            row.GetInt64(0),
            row.GetGuid(1),
            row.GetDateTime(2),
            row.GetDateTime(3),
            row.GetDateTime(4),
            row.GetString(5),
            row.GetString(6),
            row.GetString(7),
            row.IsDBNull(8) ? null : row.GetString(8),
            row.GetFieldValue<byte[]>(9)
        );

    /// <summary>Returns the event as Pipeline has read it: normalized, and with its id and its batch's tool.</summary>
    public TransformInput ToInput(bool withMeta)
    {
        ParsedEvent parsed = default;
        var meta = withMeta ? TransformInput.EncodeMeta(Encoding.UTF8.GetBytes(UserId), [], ReceivedAt) : null;
        if (EventParser.Parse(Value, ref parsed).Exists)
            return new(Value, meta);
        var text = parsed.Rewritten ?? Value;
        TaskId = Sinks.Postgres.AnnotationTasks.TaskReference.ReadTaskId(parsed, text, Encoding.UTF8.GetString);
        HasBatchTool = Tool is not null && parsed.Tool.Kind != JsonTokenType.String;
        var added =
            (parsed.EventIdToken.Kind == JsonTokenType.String ? "" : $",\"event_id\":\"{EventId}\"")
            + (HasBatchTool ? $",\"tool\":{JsonSerializer.Serialize(Tool)}" : "");
        // They come last, so that they replace fields that are null.
        return new(
            added.Length == 0
                ? text
                : [.. text.AsSpan(..text.LastIndexOf((byte)'}')), .. Encoding.UTF8.GetBytes(added), (byte)'}'],
            meta
        );
    }
}
