namespace Pipeline.Features.Progress.AnnotationTasks;

/// <summary>Reads how tasks move through a project.</summary>
sealed class ThroughputReader(NpgsqlDataSource database)
{
    /// <summary>Moves before the window get bucket -1, because the tasks in a state are the sum of all moves.</summary>
    const string MovesSql = """
        SELECT width_bucket(at, $3) - 1 AS bucket, before, state, count(*) FROM pipeline.task_moves
        WHERE tenant = $1 AND project_id = $2 AND at < $4 GROUP BY 1, 2, 3
        """;

    /// <summary>A separate statement, so that both read only an index.</summary>
    const string AcceptedAgainSql = """
        SELECT width_bucket(at, $3) - 1 AS bucket, count(*) FROM pipeline.task_moves
        WHERE tenant = $1 AND project_id = $2 AND at >= $5 AND at < $4 AND accepted_again GROUP BY 1
        """;

    /// <summary>
    /// Several submissions of a task can have the same time, so the first is found by its number. Most tasks have only
    /// row 0 and don't need the subquery.
    /// </summary>
    const string SubmissionsSql = """
        SELECT width_bucket(at, $3) - 1 AS bucket, count(*), count(*) FILTER (WHERE n = 0 OR NOT EXISTS (
            SELECT FROM pipeline.task_outcomes f
            WHERE (f.tenant, f.project_id, f.task_id, f.generation) = (o.tenant, o.project_id, o.task_id, o.generation)
                AND f.n < o.n AND f.outcome IS DISTINCT FROM 0)) AS first_count
        FROM pipeline.task_outcomes o
        WHERE tenant = $1 AND project_id = $2 AND at >= $5 AND at < $4 AND outcome IS DISTINCT FROM 0 GROUP BY 1
        """;

    /// <summary>
    /// An imported spreadsheet has one time for a submission and its review, so that wait is unknown.
    /// </summary>
    const string ReviewsSql = """
        SELECT width_bucket(judged_at, $3) - 1 AS bucket, count(*),
            array_agg(extract(epoch FROM judged_at - at)::int) FILTER (WHERE judged_at > at + interval '1 ms') AS waits
        FROM pipeline.task_outcomes
        WHERE tenant = $1 AND project_id = $2 AND judged_at >= $5 AND judged_at < $4 GROUP BY 1
        """;

    /// <summary>If a project never reports creating a task, the number of tasks to do is unknown.</summary>
    static readonly string ReportsCreationSql =
        $"SELECT EXISTS (SELECT FROM pipeline.task_steps WHERE tenant = $1 AND project_id = $2 AND action = {(int)TaskAction.Create})";

    public async Task<List<ThroughputBucket>> ReadAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var edges = query.Edges.ToArray();
        await using var batch = database.CreateBatch();
        foreach (var sql in (string[])[MovesSql, AcceptedAgainSql, SubmissionsSql, ReviewsSql, ReportsCreationSql])
            batch.BatchCommands.Add(
                SqlCommands.BatchCommand(sql, query.Tenant, query.ProjectId!, edges, edges[^1], edges[0])
            );
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        var moves = (await reader.ToListAsync<Moves>(cancellationToken)).ToLookup(row => row.Bucket);
        var acceptedAgain = (await reader.ToListAsync<(int Bucket, long Count)>(cancellationToken)).ToDictionary();
        var submissions = (await reader.ToListAsync<Submissions>(cancellationToken)).ToDictionary(row => row.Bucket);
        var reviews = (await reader.ToListAsync<Reviews>(cancellationToken)).ToDictionary(row => row.Bucket);
        var reportsCreation = (await reader.ToListAsync<bool>(cancellationToken)).Single();

        long NetChange(int bucket, TaskPhase state) =>
            moves[bucket].Sum(m => (m.State == state ? m.Count : 0) - (m.Before == state ? m.Count : 0));
        long Entered(int bucket, TaskPhase state) =>
            moves[bucket].Where(m => m.State == state && m.Before != state).Sum(m => m.Count);

        var left = Enum.GetValues<TaskPhase>().ToDictionary(state => state, state => NetChange(-1, state));
        var buckets = new List<ThroughputBucket>();
        for (var i = 0; i < edges.Length - 1; i++)
        {
            foreach (var state in Enum.GetValues<TaskPhase>())
                left[state] += NetChange(i, state);
            var waits = new SecondSums();
            foreach (var seconds in reviews.GetValueOrDefault(i)?.Waits ?? [])
                waits.Add(seconds);
            buckets.Add(
                new ThroughputBucket(
                    edges[i],
                    edges[i + 1],
                    submissions.GetValueOrDefault(i)?.FirstCount ?? 0,
                    submissions.GetValueOrDefault(i)?.Count ?? 0,
                    Entered(i, TaskPhase.Accepted) - acceptedAgain.GetValueOrDefault(i),
                    Entered(i, TaskPhase.Returned),
                    Entered(i, TaskPhase.Skipped),
                    reviews.GetValueOrDefault(i)?.Count ?? 0,
                    waits,
                    new TasksLeft(
                        reportsCreation ? left[TaskPhase.ToDo] : null,
                        left[TaskPhase.InWork],
                        left[TaskPhase.Submitted],
                        left[TaskPhase.Accepted],
                        left[TaskPhase.Returned],
                        left[TaskPhase.Skipped]
                    )
                )
            );
        }
        return buckets;
    }

    sealed record Moves(int Bucket, TaskPhase? Before, TaskPhase State, long Count);

    sealed record Submissions(int Bucket, long Count, long FirstCount);

    sealed record Reviews(int Bucket, long Count, int[]? Waits);
}
