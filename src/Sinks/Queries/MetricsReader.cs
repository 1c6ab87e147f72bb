using System.Data;
using System.Diagnostics;
using Pipeline.Sinks.Postgres.Days;
using WorkByPartAndBucket = System.Collections.Generic.Dictionary<(string, int), Pipeline.Metrics.WorkSums>;

namespace Pipeline.Sinks.Queries;

/// <summary>Reads metrics from the aggregates. The cost depends on the hours worked, not the event count.</summary>
sealed class MetricsReader(NpgsqlDataSource database)
{
    const string TaskSnapshotSql = """
        SELECT complete_from, complete_to, EXISTS (SELECT FROM pipeline.all_task_states) AS has_tasks FROM pipeline.followed
        """;

    /// <summary>How long the task snapshot is cached. Every query needs it, and it changes slowly.</summary>
    static readonly TimeSpan CacheDuration = TimeSpan.FromSeconds(1);

    /// <param name="HasTasks">Whether any annotation task exists. If not, queries skip the task tables.</param>
    sealed record TaskSnapshot(DateTime? CompleteFrom, DateTime? CompleteTo, bool HasTasks)
    {
        public long ReadAt { get; } = Stopwatch.GetTimestamp();

        public TaskCompleteness Completeness => new(CompleteFrom, CompleteTo);
    }

    volatile TaskSnapshot? _taskSnapshot;

    public async Task<TaskCompleteness> ReadTaskCompletenessAsync(CancellationToken cancellationToken) =>
        (await ReadTaskSnapshotAsync(cancellationToken)).Completeness;

    /// <summary>Returns whether the query's user has stored events. With no user, checks the project.</summary>
    public async Task<bool> IsKnownAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(MetricsSql.SelectIsKnown(query));
        return (bool)(await batch.ExecuteScalarAsync(cancellationToken))!;
    }

    /// <summary>Returns whether the query's user and project have events before its window.</summary>
    public Task<bool> HasEarlierEventsAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        return sql.Command(
                database,
                $"SELECT EXISTS (SELECT FROM {sql.Activity(TimeLimits.Beginning, query.Edges[0])})"
            )
            .SingleAsync<bool>(cancellationToken);
    }

    public async Task<MetricsResult> ReadAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var tasks = await ReadTaskSnapshotAsync(cancellationToken);
        await using var batch = database.CreateBatch();
        AddStatements(batch, query, withTasks: tasks.HasTasks || !query.IncludesAllSums);
        return await ExecuteAsync(batch, query, cancellationToken) with { Tasks = tasks.Completeness };
    }

    /// <summary>Reads only the working time.</summary>
    /// <returns>Null if the query excludes it.</returns>
    public async Task<Dictionary<(string, int), TimeSums>?> ReadTimeAsync(
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        if (!query.IncludesTime)
            return null;
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(MetricsSql.SelectSlots(query));
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        return await ReadTimeAsync(reader, query, cancellationToken);
    }

    /// <summary>Adds the query's statements. The replay diff rewrites them before they are executed.</summary>
    internal static void AddStatements(NpgsqlBatch batch, MetricsQuery query, bool withTasks)
    {
        batch.BatchCommands.Add(MetricsSql.SelectIsKnown(query));
        if (query.IncludesTime)
            batch.BatchCommands.Add(MetricsSql.SelectSlots(query));
        if (query.IncludesAllSums)
            batch.BatchCommands.Add(MetricsSql.SelectWork(query));
        foreach (var statement in withTasks ? TaskMetricsSql.Statements(query) : [])
            batch.BatchCommands.Add(statement);
    }

    internal static async Task<MetricsResult> ExecuteAsync(
        NpgsqlBatch batch,
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        var isKnown = (await reader.ToListAsync<bool>(cancellationToken)).Single();
        var time = query.IncludesTime ? await ReadTimeAsync(reader, query, cancellationToken) : null;
        var work = new WorkByPartAndBucket();
        do await AddWorkAsync(reader, work, cancellationToken);
        while (await reader.NextResultAsync(cancellationToken));
        return new MetricsResult(isKnown, work, time);
    }

    /// <returns>An empty array for NULL.</returns>
    static byte[] GetBytes(NpgsqlDataReader reader, int column) =>
        reader.IsDBNull(column) ? [] : reader.GetFieldValue<byte[]>(column);

    async Task<TaskSnapshot> ReadTaskSnapshotAsync(CancellationToken cancellationToken) =>
        _taskSnapshot is { } cached && Stopwatch.GetElapsedTime(cached.ReadAt) < CacheDuration
            ? cached
            : _taskSnapshot = await database.Command(TaskSnapshotSql).SingleAsync<TaskSnapshot>(cancellationToken);

    /// <summary>Computes working time from the slot rows, and then advances to the next result set.</summary>
    static async Task<Dictionary<(string, int), TimeSums>> ReadTimeAsync(
        NpgsqlDataReader reader,
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        var time = new UserTimeAccumulator(query);
        var (user, start, isWork) = (
            reader.GetOrdinal("user_id"),
            reader.GetOrdinal("start"),
            reader.GetOrdinal("is_work")
        );
        var (slots, work, other) = (
            reader.GetOrdinal("slots"),
            reader.GetOrdinal("work_slots"),
            reader.GetOrdinal("other_slots")
        );
        while (await reader.ReadAsync(cancellationToken))
            if (reader.IsDBNull(isWork))
                time.AddDay(
                    reader.GetString(user),
                    reader.GetDateTime(start),
                    GetBytes(reader, work),
                    GetBytes(reader, other)
                );
            else
                time.Add(
                    reader.GetString(user),
                    reader.GetDateTime(start),
                    reader.GetBoolean(isWork),
                    GetBytes(reader, slots)
                );
        await reader.NextResultAsync(cancellationToken);
        return time.Finish();
    }

    /// <summary>Adds each column after <c>part</c> and <c>bucket</c> to the sum with the same name.</summary>
    static async Task AddWorkAsync(
        NpgsqlDataReader reader,
        WorkByPartAndBucket work,
        CancellationToken cancellationToken
    )
    {
        var columns = Enumerable.Range(2, reader.FieldCount - 2).Select(i => CreateColumnReader(reader, i)).ToArray();
        while (await reader.ReadAsync(cancellationToken))
        {
            var key = (reader.GetString("part"), reader.GetInt32("bucket"));
            if (!work.TryGetValue(key, out var sums))
                work[key] = sums = new WorkSums();
            foreach (var addTo in columns)
                addTo(sums);
        }
    }

    static Action<WorkSums> CreateColumnReader(NpgsqlDataReader reader, int column)
    {
        var name = reader.GetName(column);
        if (Array.Find(SumColumn.Work, c => c.Name == name) is { } sum)
            return sums => sum.Add(sums, reader.GetInt64(column));
        if (Array.Find(SumColumn.Histograms, h => h.Name == name).Get is { } histogram)
            return sums => histogram(sums).Add(GetBytes(reader, column));
        int[] GetSeconds() => reader.IsDBNull(column) ? [] : reader.GetFieldValue<int[]>(column);
        return name switch
        {
            "task_times" => sums => Array.ForEach(GetSeconds(), sums.TaskTimes.Add),
            "review_times" => sums => Array.ForEach(GetSeconds(), sums.ReviewTimes.Add),
            RollupColumns.LastAnnotation => sums => sums.LastAnnotation = reader.GetFieldValue<DateTime?>(column),
            _ => throw new InvalidOperationException($"{nameof(WorkSums)} has no property for the column {name}."),
        };
    }
}
