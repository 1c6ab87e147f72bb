using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Subjects;

namespace Pipeline.Sinks.Redaction;

/// <summary>An event that was read from the table <c>events</c>.</summary>
/// <param name="Task">The event's annotation task fields, if any.</param>
sealed record StoredEvent(int LogId, EventRow Row, TaskReference? Task)
{
    /// <summary>The object or task that the event is about, if any.</summary>
    public (bool IsTask, SubjectKey Key)? Subject =>
        ObjectState.IsAffectedBy(Row) ? (false, new SubjectKey(Row.Tenant, Row.ProjectId, Row.ObjectId!))
        : TaskSubjectState.IsAffectedBy(Row) ? (true, TaskSubjectState.GetKey(Row))
        : null;
}

/// <summary>Reads and parses the event rows of the revision in the session's search_path.</summary>
static class StoredEvents
{
    /// <summary>The columns that <see cref="Read"/> expects first. The value follows them.</summary>
    public const string MetadataColumns =
        "e.log_id, e.\"offset\", e.event_id, e.occurred_at, e.received_at, e.logged_at, e.tenant, e.tool, e.user_id, e.project_id, e.grown_us";

    const string Columns = $"{MetadataColumns}, e.value";

    /// <summary>
    /// Selects all of the user's events with a table scan. An index on the user would slow down every write, and
    /// erasures are rare.
    /// </summary>
    public static NpgsqlCommand SelectByUser(NpgsqlConnection session, ErasureRequest request) =>
        session.Command(
            $"SELECT {Columns} FROM unpacked_events e WHERE e.tenant = $1 AND e.user_id = $2",
            request.Tenant,
            request.UserId
        );

    /// <summary>Selects the annotation and task events of all users in these projects.</summary>
    public static NpgsqlCommand SelectByProjects(NpgsqlConnection session, string tenant, string[] projects) =>
        session.Command(
            $"SELECT {Columns} FROM unpacked_events e WHERE e.tenant = $1 AND e.project_id = ANY ($2) AND e.event_type IN (1, 2)",
            tenant,
            projects
        );

    /// <summary>
    /// Starting at these offsets, selects the user's events, and all annotation and task events in the projects.
    /// </summary>
    public static NpgsqlCommand SelectFromOffsets(
        NpgsqlConnection session,
        ErasureRequest request,
        IReadOnlyDictionary<int, long> nextOffsets,
        string[] projects
    ) =>
        session.Command(
            $"""
            SELECT {Columns} FROM unnest($1::int[], $2::bigint[]) AS h (log_id, head) JOIN unpacked_events e
                ON e.log_id = h.log_id AND e."offset" >= h.head
            WHERE e.tenant = $3 AND (e.user_id = $4 OR e.project_id = ANY ($5) AND e.event_type IN (1, 2))
            """,
            nextOffsets.Keys.ToArray(),
            nextOffsets.Values.ToArray(),
            request.Tenant,
            request.UserId,
            projects
        );

    public static async IAsyncEnumerable<StoredEvent> ReadAsync(
        NpgsqlCommand command,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await using var _ = command;
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            if (Read(reader, out var fault) is { } stored)
                yield return stored;
            else
                throw new InvalidOperationException(
                    $"This version can't parse the stored event at offset {reader.GetInt64(1)} of log_id {reader.GetInt32(0)}: {fault.Code}."
                );
    }

    /// <returns>Null if this version can't parse the event.</returns>
    public static StoredEvent? Read(NpgsqlDataReader reader, out EventFault fault)
    {
        ParsedEvent parsed = default;
        if (Parse(reader, version: null, ref parsed, out fault) is not { } row)
            return null;
        var task = TaskReference.Read(parsed, parsed.Text(row.Value));
        row.DropValue();
        return new StoredEvent(reader.GetInt32(0), row, task);
    }

    /// <summary>Keeps the event's bytes and data. The column <c>header</c> must follow the value.</summary>
    /// <returns>Null if this version can't parse the event.</returns>
    public static EventRow? ReadWithData(NpgsqlDataReader reader)
    {
        ParsedEvent parsed = default;
        var version =
            !reader.IsDBNull(12) && IngestHeader.TryParse(reader.GetFieldValue<byte[]>(12), out var header)
                ? header!.Version
                : null;
        var row = Parse(reader, version, ref parsed, out _);
        row?.LogId = reader.GetInt32(0);
        return row;
    }

    static EventRow? Parse(NpgsqlDataReader reader, string? version, ref ParsedEvent parsed, out EventFault fault)
    {
        var value = reader.GetFieldValue<byte[]>(11);
        fault = EventParser.Parse(value, ref parsed);
        if (fault.Exists)
            return null;
        return EventRowFactory.Create(
            parsed,
            value,
            new EventContext(
                reader.GetInt64(1),
                reader.GetGuid(2),
                reader.GetDateTime(3).ToUnixUs(),
                reader.GetDateTime(4).ToUnixUs(),
                reader.GetDateTime(5).ToUnixUs(),
                reader.GetString(6),
                reader.IsDBNull(7) ? null : reader.GetString(7),
                default
            )
            {
                UserId = reader.GetString(8),
                ProjectId = reader.GetString(9),
                Version = version,
                IncreaseUs = reader.IsDBNull(10) ? null : reader.GetInt64(10),
            },
            Encoding.UTF8.GetString
        );
    }
}
