using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Rows;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Replays.History;

/// <summary>
/// Copies the whole live state of every object and task that has an event before the cutoff, and makes it count as it
/// does in the live revision, on later days too. All others keep the replay's state: the rows behind their live state
/// still exist, because a first event is the earliest and a last change the latest.
/// </summary>
/// <param name="session">In a transaction that excludes the revision's writers.</param>
/// <param name="before">The cutoff.</param>
sealed class EarlierObjects(NpgsqlConnection session, string revision, string live, DateTime before)
{
    /// <summary>How many states are in memory at a time.</summary>
    const int ChunkSize = 5000;

    const string ObjectTimes = """
        (o.created).occurred_at, (o.completed).occurred_at, (o.deleted).occurred_at, (o.saved).occurred_at, o.changed_at
        """;

    const string TaskTimes = "o.submitted_at, o.item_at, o.modified_at";

    readonly RowBuffer _buffer = new();
    readonly long _beforeUs = before.ToUnixUs();

    public async Task CopyAsync(CancellationToken cancellationToken)
    {
        await CopyAsync(ObjectTable.Instance, "objects", ObjectTimes, "", cancellationToken);
        // After an erasure, a task can count submissions whose rows were dropped, yet have no time before the cutoff.
        var withoutRows = $"""
            UNION ALL SELECT key, true, true FROM {live}.tasks l JOIN {revision}.tasks r USING (key) WHERE l.submits > r.submits
                AND NOT EXISTS (SELECT FROM ({RepairSql.ChangedTasks.In(revision)}) AS c
                    WHERE (c.task_id, c.project_id, c.tenant) = (split_part(l.task_id, chr(1), 1), l.project_id, l.tenant))
            """;
        await CopyAsync(TaskTable.Instance, "tasks", TaskTimes, withoutRows, cancellationToken);
    }

    async Task CopyAsync<TState>(
        SubjectTable<TState> table,
        string name,
        string times,
        string others,
        CancellationToken cancellationToken
    )
        where TState : class
    {
        var cutoff = EarlierRows.Literal(before);
        string Times(string of) =>
            $"SELECT o.key, least({times}) < {cutoff} AS is_earlier, greatest({times}) >= {cutoff} AS is_later FROM {of}.{name} o";
        await RunAsync(
            $"""
            CREATE TEMPORARY TABLE earlier_{name} ON COMMIT DROP AS
            SELECT key, bool_or(is_later) AS is_later FROM ({Times(live)} UNION ALL {Times(
                revision
            )} {others}) AS states GROUP BY key HAVING bool_or(is_earlier);
            CREATE UNIQUE INDEX ON earlier_{name} (key); ANALYZE earlier_{name}
            """,
            cancellationToken
        );
        var logId = await session
            .Command($"SELECT coalesce(min(log_id), 0) FROM {revision}.offsets")
            .SingleAsync<int>(cancellationToken);
        // Only those with events on both sides of the cutoff contribute to later days.
        for (var keys = await NextAsync(name, Guid.Empty, cancellationToken); keys.Length > 0; )
        {
            await CreditAsync(table, keys, logId, cancellationToken);
            keys = await NextAsync(name, keys[^1], cancellationToken);
        }
        await RunAsync(
            $"""
            DELETE FROM {revision}.{name} o USING earlier_{name} e WHERE o.key = e.key;
            INSERT INTO {revision}.{name} SELECT o.* FROM {live}.{name} o JOIN earlier_{name} e ON e.key = o.key
            """,
            cancellationToken
        );
    }

    Task<Guid[]> NextAsync(string name, Guid after, CancellationToken cancellationToken) =>
        session
            .Command(
                $"SELECT array(SELECT key FROM earlier_{name} WHERE is_later AND key > $1 ORDER BY key LIMIT {ChunkSize})",
                after
            )
            .SingleAsync<Guid[]>(cancellationToken);

    /// <summary>Subtracts what the replay's states contribute, and adds what the live states contribute.</summary>
    async Task CreditAsync<TState>(
        SubjectTable<TState> table,
        Guid[] keys,
        int logId,
        CancellationToken cancellationToken
    )
        where TState : class
    {
        var buckets = new ActivityBuckets();
        foreach (var (from, sign) in ((string, int)[])[(live, 1), (revision, -1)])
        {
            await RunAsync($"SET LOCAL search_path = {from}, pg_catalog", cancellationToken);
            foreach (var (key, state) in await SubjectStatements.FindAsync(table, session, keys, cancellationToken))
                table.AddCounts(state, key, buckets, sign);
        }
        // The rows of earlier days are copied from the live revision.
        buckets.RemoveUnoccupied(k => k.BucketUs < _beforeUs);
        await ActivityStatement.AppendAsync(session, _buffer, logId, buckets, cancellationToken);
    }

    Task RunAsync(string sql, CancellationToken cancellationToken) =>
        Migrations.RunAsync(session, sql, cancellationToken);
}
