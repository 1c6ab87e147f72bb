using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Replays.History;

/// <summary>
/// Replaces the replay's rows for earlier days with the live ones, except those of objects and tasks.
/// </summary>
/// <param name="session">In a transaction that excludes the revision's writers.</param>
/// <param name="before">The cutoff.</param>
sealed class EarlierRows(NpgsqlConnection session, DataCatalog catalog, string revision, string live, DateTime before)
{
    /// <summary>
    /// As with objects, tasks that began before the cutoff are copied whole. So are tasks that an erased person worked
    /// on, because those anonymous steps have no rows either, unless that would undo a repair.
    /// </summary>
    const string EarlierTasks = $$"""
        CREATE TEMPORARY TABLE earlier_annotation_tasks ON COMMIT DROP AS
        SELECT task_id, project_id, tenant FROM {1}.task_steps WHERE user_id IS NULL
        UNION SELECT task_id, project_id, tenant FROM {1}.task_marks WHERE user_id < chr(2)
        EXCEPT {{RepairSql.ChangedTasks}}
        UNION SELECT task_id, project_id, tenant FROM {1}.task_steps WHERE occurred_at < {2}
        UNION SELECT task_id, project_id, tenant FROM {1}.task_marks WHERE bucket < {2}
        UNION SELECT task_id, project_id, tenant FROM {0}.task_steps WHERE occurred_at < {2}
        UNION SELECT task_id, project_id, tenant FROM {0}.task_marks WHERE bucket < {2};
        ANALYZE earlier_annotation_tasks
        """;

    /// <summary>
    /// The replay's follower repeats what the live one hasn't read or rolled up yet, which is idempotent. People move
    /// on from one task to the next, so the days after the cutoff are rolled up again.
    /// </summary>
    const string Follow = """
        UPDATE {0}.followed_logs f SET next_offset = least(f.next_offset, coalesce(lf.next_offset, l.first_offset)),
            read_offset = NULL
        FROM {0}.offsets o JOIN {1}.offsets l USING (consumer, topic_id, partition) LEFT JOIN {1}.followed_logs lf
            ON lf.log_id = l.log_id WHERE o.log_id = f.log_id;
        UPDATE {0}.followed SET complete_from = l.complete_from FROM {1}.followed l;
        INSERT INTO {0}.changed_task_days (tenant, user_id, project_id, day)
        SELECT DISTINCT tenant, user_id, project_id, date_trunc('day', bucket + reach, 'UTC') FROM {0}.task_marks
            CROSS JOIN (VALUES (interval '0'), (interval '8 hours')) AS r (reach)
        WHERE bucket >= {2} - interval '8 hours' AND date_trunc('day', bucket + reach, 'UTC') >= {2}
        ON CONFLICT DO NOTHING
        """;

    /// <summary>
    /// Keeps the position of events whose rows were dropped, so that the event trail still finds them.
    /// </summary>
    const string Positions = """
        UPDATE {0}.event_ledger i SET log_id = o.log_id FROM {1}.event_ledger e JOIN {1}.offsets l
            ON l.log_id = e.log_id JOIN {0}.offsets o USING (consumer, topic_id, partition)
        WHERE i.log_id < 0 AND e.event_id = i.event_id AND e.tenant = i.tenant
        """;

    /// <summary>
    /// A conflict with an event whose row was dropped now looks like a duplicate. Its dead letter is the only remaining
    /// copy of what was sent, so it is kept.
    /// </summary>
    const string Conflicts = """
        WITH kept AS (
            INSERT INTO {0}.dead_letters ({3}) SELECT {3} FROM {1}.dead_letters l WHERE consumer = 'events-postgres'
                AND reason = 'conflicting_duplicate'
                AND NOT EXISTS (SELECT FROM {0}.events e JOIN {0}.offsets o USING (log_id) WHERE o.topic_id = l.topic_id
                    AND o.partition = l.partition AND e."offset" = l."offset")
            ON CONFLICT DO NOTHING RETURNING consumer, topic_id, partition, tenant),
        n AS (SELECT consumer, topic_id, partition, tenant, count(*) AS n FROM kept GROUP BY 1, 2, 3, 4),
        fewer AS (UPDATE {0}.outcomes o SET n = o.n - n.n FROM n
            WHERE (o.consumer, o.topic_id, o.partition, o.tenant, o.outcome) = (n.consumer, n.topic_id, n.partition,
                n.tenant, 'duplicate') AND o.n >= n.n RETURNING n.*)
        INSERT INTO {0}.outcomes AS o (consumer, topic_id, partition, tenant, outcome, n)
        SELECT consumer, topic_id, partition, tenant, 'dead_lettered', n FROM fewer
        ON CONFLICT (consumer, topic_id, partition, tenant, outcome) DO UPDATE SET n = o.n + excluded.n
        """;

    /// <summary>
    /// The live revision also counts dead letters that were erased or have expired. The replay gets those that it never
    /// counted itself.
    /// </summary>
    const string RemovedDeadLetters = """
        INSERT INTO {0}.outcomes AS o (consumer, topic_id, partition, tenant, outcome, n)
        SELECT consumer, topic_id, partition, tenant, 'dead_lettered', gone FROM (
            SELECT l.consumer, l.topic_id, l.partition, l.tenant, l.n
                - (SELECT count(*) FROM {1}.dead_letters d WHERE (d.consumer, d.topic_id, d.partition,
                    d.tenant) = (l.consumer, l.topic_id, l.partition, l.tenant))
                - (SELECT coalesce(sum(r.n), 0) FROM {0}.outcomes r WHERE (r.consumer, r.topic_id, r.partition,
                    r.tenant, r.outcome) = (l.consumer, l.topic_id, l.partition, l.tenant, l.outcome))
                + (SELECT count(*) FROM {0}.dead_letters d
                    WHERE (d.consumer, d.topic_id, d.partition, d.tenant) = (l.consumer, l.topic_id, l.partition,
                    l.tenant)
                    AND EXISTS (SELECT FROM {1}.dead_letters k WHERE (k.consumer, k.topic_id, k.partition,
                        k."offset") = (d.consumer, d.topic_id, d.partition, d."offset"))) AS gone
            FROM {1}.outcomes l JOIN {1}.offsets USING (consumer, topic_id, partition)
                JOIN {0}.offsets USING (consumer, topic_id, partition, first_offset, next_offset)
            WHERE l.outcome = 'dead_lettered') AS counted
        WHERE gone > 0
        ON CONFLICT (consumer, topic_id, partition, tenant, outcome) DO UPDATE SET n = o.n + excluded.n
        """;

    /// <summary>
    /// A replay counts an offset without a row as absent, but the live revision knows its outcome. Both are at the same
    /// offsets, so the totals must stay equal: the difference accounts for records that stopped or started being dead
    /// letters.
    /// </summary>
    const string Outcomes = """
        CREATE TEMPORARY TABLE earlier_logs ON COMMIT DROP AS
        SELECT consumer, topic_id, partition, coalesce(l.n, 0) - coalesce(r.n, 0) AS revived
        FROM {0}.offsets JOIN {1}.offsets o USING (consumer, topic_id, partition, first_offset, next_offset)
            LEFT JOIN (SELECT consumer, topic_id, partition, sum(n) AS n FROM {1}.outcomes
                WHERE outcome = 'dead_lettered' GROUP BY 1, 2, 3) AS l USING (consumer, topic_id, partition)
            LEFT JOIN (SELECT consumer, topic_id, partition, sum(n) AS n FROM {0}.outcomes
                WHERE outcome = 'dead_lettered' GROUP BY 1, 2, 3) AS r USING (consumer, topic_id, partition)
        WHERE EXISTS (SELECT FROM {1}.outcomes k WHERE (k.consumer, k.topic_id, k.partition) = (o.consumer, o.topic_id,
            o.partition) AND k.outcome <> 'dead_lettered');
        DELETE FROM {0}.outcomes o USING earlier_logs e WHERE (o.consumer, o.topic_id, o.partition) = (e.consumer,
            e.topic_id, e.partition) AND o.outcome <> 'dead_lettered';
        INSERT INTO {0}.outcomes (consumer, topic_id, partition, tenant, outcome, n)
        SELECT consumer, topic_id, partition, tenant, outcome, n + CASE row_number() OVER (PARTITION BY consumer,
            topic_id, partition ORDER BY outcome = 'stored' DESC, n DESC) WHEN 1 THEN revived ELSE 0 END
        FROM {1}.outcomes JOIN earlier_logs USING (consumer, topic_id, partition) WHERE outcome <> 'dead_lettered'
        """;

    public static string Literal(DateTime time) =>
        string.Create(CultureInfo.InvariantCulture, $"timestamptz '{time:yyyy-MM-dd HH:mm:ss}Z'");

    public async Task CopyAsync(CancellationToken cancellationToken)
    {
        await RunAsync(EarlierTasks, cancellationToken);
        foreach (var table in catalog.Tables)
            await CopyAsync(table, cancellationToken);
        await RunAsync(RepairSql.AfterMerge, cancellationToken);
        foreach (var sql in catalog.Steps<IReplayStep>().SelectMany(step => step.AfterCopy(revision)))
            await RunAsync(sql, cancellationToken);
        await RunAsync(Follow, cancellationToken);
        await RunAsync(Positions, cancellationToken);
        var columns = await ColumnsAsync("dead_letters", [], cancellationToken);
        await RunAsync(Conflicts.Replace("{3}", columns, StringComparison.Ordinal), cancellationToken);
        await RunAsync(RemovedDeadLetters, cancellationToken);
        await RunAsync(Outcomes, cancellationToken);
    }

    async Task CopyAsync(TableDeclaration table, CancellationToken cancellationToken)
    {
        if (table.Replay?.SqlFor(table.NameIn(revision)) is not { } sql)
            return;
        var columns = await ColumnsAsync(table.Name, table.Replay.ExcludedColumns, cancellationToken);
        await RunAsync(
            sql.Replace("{live}", table.NameIn(live), StringComparison.Ordinal)
                .Replace("{columns}", columns, StringComparison.Ordinal)
                .Replace("{cutoff}", Literal(before), StringComparison.Ordinal),
            cancellationToken
        );
    }

    /// <summary>Revisions have the same columns, but not always in the same order.</summary>
    Task<string> ColumnsAsync(string table, string[] except, CancellationToken cancellationToken) =>
        session
            .Command(
                """
                SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
                WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND attname::text <> ALL ($2)
                """,
                $"{revision}.{table}",
                except
            )
            .SingleAsync<string>(cancellationToken);

    Task RunAsync(string sql, CancellationToken cancellationToken) =>
        Migrations.RunAsync(
            session,
            sql.In(revision, live).Replace("{2}", Literal(before), StringComparison.Ordinal),
            cancellationToken
        );
}
