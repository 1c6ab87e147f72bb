using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>
/// Runs ANALYZE on the task tables when they grow too fast for autovacuum. Without statistics, PostgreSQL may choose an
/// index on the project, and scan the whole project to find each task.
/// </summary>
static class TaskTableStatistics
{
    /// <summary>The tables that have grown fourfold since they were last analyzed.</summary>
    const string SelectOutdated = """
        SELECT relname::text FROM pg_class
        WHERE relnamespace = current_schema()::text::regnamespace
            AND relname::text = ANY ($1)
            AND pg_relation_size(oid) / current_setting('block_size')::int > 4 * greatest(relpages, 2)
        """;

    static readonly string[] TaskTables =
    [
        .. DataCatalog
            .DeclaredIn(typeof(SinkTables))
            .Where(t => t.Replay?.Sql == ReplayRule.CopyWithTask.Sql)
            .Select(t => t.Name),
    ];

    /// <param name="session">A connection without an open transaction, whose search_path is the revision.</param>
    public static async Task RefreshAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        foreach (
            var table in await session
                .Command(SelectOutdated, (object)TaskTables)
                .ToListAsync<string>(cancellationToken)
        )
            await session.Command($"ANALYZE (SKIP_LOCKED) {table}").RunAsync(cancellationToken);
    }
}
