using NpgsqlTypes;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Reads and writes tables <c>task_steps</c> and <c>task_marks</c>, which hold the event data that a task's history is
/// built from. Adding an event twice has no effect.
/// </summary>
static class TaskStepRows
{
    const string InsertStepsSql = """
        INSERT INTO task_steps (tenant, project_id, task_id, user_id, tool, event_id, occurred_at, action, assignee, submission_id, resets, received_at)
        SELECT * FROM unnest(@tenants::text[], @projectIds::text[], @taskIds::text[], @userIds::text[], @tools::text[],
            @eventIds::uuid[], @occurredAt::timestamptz[], @actions::smallint[], @assignees::text[],
            @submissionIds::text[], @resets::boolean[], @receivedAt::timestamptz[]) ON CONFLICT DO NOTHING
        """;

    /// <summary>
    /// An SQL expression for an erased person's pseudonym within one task. {0} is a random salt that is never stored.
    /// </summary>
    public const string PseudonymSql = "md5({0}::text || chr(1) || project_id || chr(1) || task_id)";

    /// <summary>Inserts an erased person's marks, under the key that <see cref="TaskPerson"/> uses.</summary>
    static readonly string InsertErasedSql = $"""
        INSERT INTO task_marks (tenant, user_id, project_id, task_id, bucket, begun, changed)
        SELECT tenant, chr(1) || {string.Format(
            System.Globalization.CultureInfo.InvariantCulture,
            PseudonymSql,
            "$6"
        )}::uuid, project_id, task_id, bucket, '{"{}"}', array_agg(us)
        FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[], $5::int[]) AS e (tenant, project_id, task_id, bucket, us) GROUP BY 1, 2, 3, 4, 5
        ON CONFLICT (tenant, user_id, project_id, bucket, task_id) DO UPDATE SET changed = task_marks.changed || excluded.changed
        """;

    const string TaskFilter =
        "(tenant, project_id, task_id) IN (SELECT * FROM unnest($1::text[], $2::text[], $3::text[]))";

    /// <summary>Inserts a step for each event that has a task action.</summary>
    public static async Task AddAsync(
        NpgsqlConnection session,
        IEnumerable<FollowedEvent> events,
        CancellationToken cancellationToken
    )
    {
        var steps = events.Where(e => e.Action != TaskAction.None).ToList();
        if (steps.Count == 0)
            return;
        await using var command = session.NamedCommand(
            InsertStepsSql,
            new
            {
                tenants = TextArray(steps.Select(s => s.Task.Tenant)),
                projectIds = TextArray(steps.Select(s => s.Task.ProjectId)),
                taskIds = TextArray(steps.Select(s => s.Task.TaskId)),
                userIds = TextArray(steps.Select(s => s.UserId)),
                tools = TextArray(steps.Select(s => s.Tool)),
                eventIds = (steps.Select(s => s.EventId).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Uuid),
                occurredAt = TimestampArray(steps.Select(s => s.OccurredAtUs)),
                actions = (steps.Select(s => (short)s.Action).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Smallint),
                assignees = TextArray(steps.Select(s => s.Assignee)),
                submissionIds = TextArray(steps.Select(s => s.SubmissionId)),
                resets = (steps.Select(s => s.Resets).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Boolean),
                receivedAt = TimestampArray(steps.Select(s => s.ReceivedAtUs)),
            }
        );
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Records an erased person's object changes under a pseudonym.</summary>
    public static async Task AddErasedChangesAsync(
        NpgsqlConnection session,
        IReadOnlyCollection<(AnnotationTaskKey Task, long Us)> changes,
        Guid salt,
        CancellationToken cancellationToken
    )
    {
        if (changes.Count == 0)
            return;
        await using var command = session.Command(
            InsertErasedSql,
            [
                .. KeyArrays(changes.Select(c => c.Task)),
                TimestampArray(changes.Select(c => ActivityBuckets.GetBucketStart(c.Us))),
                (
                    changes.Select(c => (int)(c.Us - ActivityBuckets.GetBucketStart(c.Us))).ToArray(),
                    NpgsqlDbType.Array | NpgsqlDbType.Integer
                ),
                (salt.ToString(), NpgsqlDbType.Text),
            ]
        );
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Reads the histories of these tasks. Tasks without steps are left out.</summary>
    public static async Task<Dictionary<AnnotationTaskKey, TaskGenerations>> ReadAsync(
        NpgsqlConnection session,
        IReadOnlyCollection<AnnotationTaskKey> tasks,
        CancellationToken cancellationToken
    )
    {
        var steps = new Dictionary<AnnotationTaskKey, List<TaskStep>>();
        var changes = new Dictionary<AnnotationTaskKey, List<(long, string)>>();
        await using (
            var command = session.Command(
                $"SELECT tenant, project_id, task_id, occurred_at, event_id, action, user_id, who, assignee, tool, submission_id, resets, received_at FROM task_steps WHERE {TaskFilter}",
                KeyArrays(tasks)
            )
        )
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
            while (await reader.ReadAsync(cancellationToken))
                GetOrAdd(steps, ReadKey(reader)).Add(ReadStep(reader));
        await using (
            var command = session.Command(
                $"SELECT tenant, project_id, task_id, bucket, changed, user_id FROM task_marks WHERE {TaskFilter} AND changed <> '{{}}'",
                KeyArrays(tasks)
            )
        )
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
            while (await reader.ReadAsync(cancellationToken))
            {
                var (bucket, user) = (reader.GetDateTime(3).ToUnixUs(), reader.GetString(5));
                GetOrAdd(changes, ReadKey(reader))
                    .AddRange(reader.GetFieldValue<int[]>(4).Select(us => (bucket + us, user)));
            }
        return steps.ToDictionary(
            s => s.Key,
            s => new TaskGenerations(s.Value, changes.GetValueOrDefault(s.Key) ?? [])
        );
    }

    static List<T> GetOrAdd<T>(Dictionary<AnnotationTaskKey, List<T>> lists, AnnotationTaskKey key) =>
        lists.TryGetValue(key, out var list) ? list : lists[key] = [];

    public static AnnotationTaskKey ReadKey(NpgsqlDataReader reader) =>
        new(reader.GetString(0), reader.GetString(1), reader.GetString(2));

    static TaskStep ReadStep(NpgsqlDataReader reader) =>
        new(
            reader.GetDateTime(3).ToUnixUs(),
            reader.GetGuid(4),
            (TaskAction)reader.GetInt16(5),
            TaskPerson.Create(ReadStringOrNull(reader, 6), reader.IsDBNull(7) ? null : reader.GetGuid(7)),
            ReadStringOrNull(reader, 8),
            reader.GetString(9)
        )
        {
            SubmissionId = ReadStringOrNull(reader, 10),
            Resets = reader.GetBoolean(11),
            ReceivedAtUs = reader.IsDBNull(12) ? null : reader.GetDateTime(12).ToUnixUs(),
        };

    static string? ReadStringOrNull(NpgsqlDataReader reader, int column) =>
        reader.IsDBNull(column) ? null : reader.GetString(column);

    /// <summary>Returns arrays of the tenants, projects and task ids, for the parameters $1 to $3.</summary>
    public static (object, NpgsqlDbType)[] KeyArrays(IEnumerable<AnnotationTaskKey> tasks)
    {
        var keys = tasks.ToList();
        return
        [
            TextArray(keys.Select(k => k.Tenant)),
            TextArray(keys.Select(k => k.ProjectId)),
            TextArray(keys.Select(k => k.TaskId)),
        ];
    }

    public static (object, NpgsqlDbType) TextArray(IEnumerable<string?> texts) =>
        (texts.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Text);

    public static (object, NpgsqlDbType) IntArray(IEnumerable<int> numbers) =>
        (numbers.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Integer);

    public static (object, NpgsqlDbType) TimestampArray(IEnumerable<long> us) =>
        (us.Select(UnixTime.FromUs).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.TimestampTz);

    public static (object, NpgsqlDbType) TimestampArray(IEnumerable<long?> us) =>
        (
            us.Select(t => t is { } time ? UnixTime.FromUs(time) : (DateTime?)null).ToArray(),
            NpgsqlDbType.Array | NpgsqlDbType.TimestampTz
        );
}
