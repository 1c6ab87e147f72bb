namespace Pipeline.Sinks.Postgres.AnnotationTasks.Times;

/// <summary>Recomputes days in table <c>task_times</c>, and the totals of their tasks.</summary>
static class TaskTimeRows
{
    const string Columns =
        "tenant, user_id, project_id, day, task_id, generation, annotated_s, reviewed_s, reviewed_buckets";

    const string Select = $"""
        SELECT t.* FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[]) AS k (tenant, user_id, project_id, day)
        CROSS JOIN LATERAL (SELECT ctid::text, {Columns} FROM task_times
            WHERE (tenant, user_id, project_id, day) = (k.tenant, k.user_id, k.project_id, k.day) OFFSET 0) AS t
        """;

    const string Insert = $"""
        INSERT INTO task_times ({Columns}) SELECT * FROM unnest(
            @tenants::text[], @userIds::text[], @projectIds::text[], @days::timestamptz[], @taskIds::text[],
            @generations::int[], @annotatedSeconds::int[], @reviewedSeconds::int[], @reviewedBuckets::bytea[])
        """;

    /// <summary>
    /// Writes only the rows that differ, because a day is recomputed many times while the person works. The caller must
    /// hold the projects' locks.
    /// </summary>
    /// <returns>The resulting number of rows for these days.</returns>
    public static async Task<int> ReplaceAsync(
        NpgsqlConnection session,
        List<PersonDay> days,
        CancellationToken cancellationToken
    )
    {
        var times = await TaskTimeCalculator.CalculateAsync(session, days, cancellationToken);
        var missing = times.ToDictionary(t => (t.Day, t.TaskId, t.Generation));
        var (outdated, tasks) = (new List<string>(), new HashSet<AnnotationTaskKey>());
        await using (var select = session.Command(Select, PersonDay.ToArrays(days)))
        await using (var row = await select.ExecuteReaderAsync(cancellationToken))
            while (await row.ReadAsync(cancellationToken))
            {
                var day = new PersonDay(new(row.GetString(1), row.GetString(2), row.GetString(3)), row.GetDateTime(4));
                var key = (day, TaskId: row.GetString(5), row.GetInt32(6));
                if (missing.TryGetValue(key, out var time) && HasSameValues(row, time))
                {
                    missing.Remove(key);
                    continue;
                }
                outdated.Add(row.GetString(0));
                tasks.Add(GetTaskKey(day, key.TaskId));
            }
        tasks.UnionWith(missing.Values.Select(t => GetTaskKey(t.Day, t.TaskId)));
        if (tasks.Count == 0)
            return times.Count;
        await session
            .Command("DELETE FROM task_times WHERE ctid = ANY ($1::tid[])", (object)outdated.ToArray())
            .RunAsync(cancellationToken);
        await InsertAsync(session, [.. missing.Values], cancellationToken);
        await session.Command(TaskStateRows.UpdateTotalsSql, TaskStepRows.KeyArrays(tasks)).RunAsync(cancellationToken);
        return times.Count;
    }

    static AnnotationTaskKey GetTaskKey(PersonDay day, string taskId) =>
        new(day.Person.Tenant, day.Person.ProjectId, taskId);

    static bool HasSameValues(NpgsqlDataReader row, TaskTime time) =>
        (row.GetInt32(7), row.GetInt32(8)) == (time.AnnotatedSeconds, time.ReviewedSeconds)
        && (row.GetValue(9) as byte[]).AsSpan().SequenceEqual(time.ReviewedBuckets);

    static Task<int> InsertAsync(NpgsqlConnection session, List<TaskTime> times, CancellationToken cancellationToken) =>
        session
            .NamedCommand(
                Insert,
                new
                {
                    tenants = times.Select(t => t.Day.Person.Tenant).ToArray(),
                    userIds = times.Select(t => t.Day.Person.UserId).ToArray(),
                    projectIds = times.Select(t => t.Day.Person.ProjectId).ToArray(),
                    days = times.Select(t => t.Day.Day).ToArray(),
                    taskIds = times.Select(t => t.TaskId).ToArray(),
                    generations = times.Select(t => t.Generation).ToArray(),
                    annotatedSeconds = times.Select(t => t.AnnotatedSeconds).ToArray(),
                    reviewedSeconds = times.Select(t => t.ReviewedSeconds).ToArray(),
                    reviewedBuckets = times.Select(t => t.ReviewedBuckets).ToArray(),
                }
            )
            .RunAsync(cancellationToken);
}
