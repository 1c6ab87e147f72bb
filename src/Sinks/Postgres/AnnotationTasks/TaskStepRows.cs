using Npgsql;
using NpgsqlTypes;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Reads and writes tables <c>task_steps</c> and <c>task_marks</c>, which hold the event data that a task's history is
/// built from. Adding an event twice has no effect.
/// </summary>
static class TaskStepRows
{
    const string AddSteps = """
        INSERT INTO task_steps (tenant, project_id, task_id, user_id, tool, event_id, occurred_at, action, assignee, submission_id, resets, received_at)
        SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::text[], $6::uuid[], $7::timestamptz[], $8::smallint[], $9::text[], $10::text[], $11::boolean[], $12::timestamptz[]) ON CONFLICT DO NOTHING
        """;

    /// <summary>
    /// An SQL expression for an erased person's pseudonym within one task. {0} is a random salt that is never stored.
    /// </summary>
    public const string WhoOf = "md5({0}::text || chr(1) || project_id || chr(1) || task_id)";

    /// <summary>Inserts an erased person's marks, under the key that <see cref="TaskPerson"/> uses.</summary>
    static readonly string AddErased = $"""
        INSERT INTO task_marks (tenant, user_id, project_id, task_id, bucket, begun, changed)
        SELECT tenant, chr(1) || {string.Format(
            System.Globalization.CultureInfo.InvariantCulture,
            WhoOf,
            "$6"
        )}::uuid, project_id, task_id, bucket, '{"{}"}', array_agg(us)
        FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[], $5::int[]) AS e (tenant, project_id, task_id, bucket, us) GROUP BY 1, 2, 3, 4, 5
        ON CONFLICT (tenant, user_id, project_id, bucket, task_id) DO UPDATE SET changed = task_marks.changed || excluded.changed
        """;

    const string OfTasks =
        "(tenant, project_id, task_id) IN (SELECT * FROM unnest($1::text[], $2::text[], $3::text[]))";

    /// <summary>Inserts a step for each event that has a task action.</summary>
    public static async Task AddAsync(
        NpgsqlConnection session,
        IEnumerable<FollowedEvent> events,
        CancellationToken stop
    )
    {
        var steps = events.Where(e => e.Action != TaskAction.None).ToList();
        if (steps.Count == 0)
            return;
        await using var add = session.Command(
            AddSteps,
            [
                .. Keys(steps.Select(s => s.Task)),
                Texts(steps.Select(s => s.UserId)),
                Texts(steps.Select(s => s.Tool)),
                (steps.Select(s => s.EventId).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Uuid),
                Times(steps.Select(s => s.OccurredAtUs)),
                (steps.Select(s => (short)s.Action).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Smallint),
                Texts(steps.Select(s => s.Assignee)),
                Texts(steps.Select(s => s.SubmissionId)),
                (steps.Select(s => s.Resets).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Boolean),
                Times(steps.Select(s => s.ReceivedAtUs)),
            ]
        );
        await add.ExecuteNonQueryAsync(stop);
    }

    /// <summary>Records an erased person's object changes under a pseudonym.</summary>
    public static async Task AddErasedChangesAsync(
        NpgsqlConnection session,
        IReadOnlyCollection<(AnnotationTaskKey Task, long Us)> changes,
        Guid salt,
        CancellationToken stop
    )
    {
        if (changes.Count == 0)
            return;
        await using var add = session.Command(
            AddErased,
            [
                .. Keys(changes.Select(c => c.Task)),
                Times(changes.Select(c => ActivityBuckets.BucketOf(c.Us))),
                (
                    changes.Select(c => (int)(c.Us - ActivityBuckets.BucketOf(c.Us))).ToArray(),
                    NpgsqlDbType.Array | NpgsqlDbType.Integer
                ),
                (salt.ToString(), NpgsqlDbType.Text),
            ]
        );
        await add.ExecuteNonQueryAsync(stop);
    }

    /// <summary>Reads the histories of these tasks. Tasks without steps are left out.</summary>
    public static async Task<Dictionary<AnnotationTaskKey, TaskGenerations>> ReadAsync(
        NpgsqlConnection session,
        IReadOnlyCollection<AnnotationTaskKey> tasks,
        CancellationToken stop
    )
    {
        var steps = new Dictionary<AnnotationTaskKey, List<TaskStep>>();
        var changes = new Dictionary<AnnotationTaskKey, List<(long, string)>>();
        await using (
            var read = session.Command(
                $"SELECT tenant, project_id, task_id, occurred_at, event_id, action, user_id, who, assignee, tool, submission_id, resets, received_at FROM task_steps WHERE {OfTasks}",
                Keys(tasks)
            )
        )
        await using (var reader = await read.ExecuteReaderAsync(stop))
            while (await reader.ReadAsync(stop))
                Of(steps, KeyOf(reader)).Add(StepOf(reader));
        await using (
            var read = session.Command(
                $"SELECT tenant, project_id, task_id, bucket, changed, user_id FROM task_marks WHERE {OfTasks} AND changed <> '{{}}'",
                Keys(tasks)
            )
        )
        await using (var reader = await read.ExecuteReaderAsync(stop))
            while (await reader.ReadAsync(stop))
            {
                var (bucket, user) = (Us(reader.GetDateTime(3)), reader.GetString(5));
                Of(changes, KeyOf(reader)).AddRange(reader.GetFieldValue<int[]>(4).Select(us => (bucket + us, user)));
            }
        return steps.ToDictionary(
            s => s.Key,
            s => new TaskGenerations(s.Value, changes.GetValueOrDefault(s.Key) ?? [])
        );
    }

    static List<T> Of<T>(Dictionary<AnnotationTaskKey, List<T>> lists, AnnotationTaskKey key) =>
        lists.TryGetValue(key, out var list) ? list : lists[key] = [];

    public static AnnotationTaskKey KeyOf(NpgsqlDataReader reader) =>
        new(reader.GetString(0), reader.GetString(1), reader.GetString(2));

    static TaskStep StepOf(NpgsqlDataReader reader) =>
        new(
            Us(reader.GetDateTime(3)),
            reader.GetGuid(4),
            (TaskAction)reader.GetInt16(5),
            TaskPerson.Of(TextOrNull(reader, 6), reader.IsDBNull(7) ? null : reader.GetGuid(7)),
            TextOrNull(reader, 8),
            reader.GetString(9)
        )
        {
            SubmissionId = TextOrNull(reader, 10),
            Resets = reader.GetBoolean(11),
            ReceivedAtUs = reader.IsDBNull(12) ? null : Us(reader.GetDateTime(12)),
        };

    static string? TextOrNull(NpgsqlDataReader reader, int column) =>
        reader.IsDBNull(column) ? null : reader.GetString(column);

    public static long Us(DateTime time) => (time - DateTime.UnixEpoch).Ticks / 10;

    /// <summary>Returns arrays of the tenants, projects and task ids, for the parameters $1 to $3.</summary>
    public static (object, NpgsqlDbType)[] Keys(IEnumerable<AnnotationTaskKey> tasks)
    {
        var keys = tasks.ToList();
        return
        [
            Texts(keys.Select(k => k.Tenant)),
            Texts(keys.Select(k => k.ProjectId)),
            Texts(keys.Select(k => k.TaskId)),
        ];
    }

    public static (object, NpgsqlDbType) Texts(IEnumerable<string?> texts) =>
        (texts.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Text);

    public static (object, NpgsqlDbType) Integers(IEnumerable<int> numbers) =>
        (numbers.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Integer);

    public static (object, NpgsqlDbType) Times(IEnumerable<long> us) =>
        (us.Select(EventStatements.Time).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.TimestampTz);

    public static (object, NpgsqlDbType) Times(IEnumerable<long?> us) =>
        (
            us.Select(t => t is { } time ? EventStatements.Time(time) : (DateTime?)null).ToArray(),
            NpgsqlDbType.Array | NpgsqlDbType.TimestampTz
        );
}
