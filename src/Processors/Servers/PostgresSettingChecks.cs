using Pipeline.Operations.Health;

namespace Pipeline.Processors.Servers;

/// <summary>Checks the settings that <see cref="SessionSettings"/> can't set.</summary>
static class PostgresSettingChecks
{
    const string Corruption = "a power failure can corrupt the database",
        Bloat = "tables grow and queries slow down",
        SlowPlans = "queries and batches can be much slower";

    /// <summary>
    /// Returns the hosts' role as a literal if a Grafana role can log in and take advisory locks. Such a role may use the
    /// schema <c>pipeline</c>, but not <c>control</c>.
    /// </summary>
    const string ExposedLocksSql = """
        SELECT quote_literal(current_user) FROM pg_roles
        WHERE rolcanlogin AND has_function_privilege(oid, 'pg_advisory_lock(bigint)', 'EXECUTE')
            AND has_schema_privilege(oid, to_regnamespace('pipeline'), 'USAGE')
            AND NOT has_schema_privilege(oid, to_regnamespace('control'), 'USAGE')
        LIMIT 1
        """;

    static readonly Check[] Checks =
    [
        new(
            "server_encoding",
            "UTF8",
            "events and jobs with characters that it lacks become dead letters",
            Fix: "create a database with ENCODING 'UTF8', move the data with pipeline backup and restore, and redrive the dead letters"
        ),
        new("session_replication_role", "origin", "deleted replays can leave rows behind"),
        new("fsync", "on", Corruption, IsNote: true),
        new("full_page_writes", "on", Corruption, IsNote: true),
        new("autovacuum", "on", Bloat, IsNote: true),
        new("track_counts", "on", Bloat, IsNote: true),
        new("temp_file_limit", "-1", "large exports, replays and migrations can fail", IsNote: true),
        new("enable_seqscan", "on", SlowPlans, IsNote: true),
        new("enable_indexscan", "on", SlowPlans, IsNote: true),
        new("enable_nestloop", "on", SlowPlans, IsNote: true),
        new("enable_partition_pruning", "on", SlowPlans, IsNote: true),
    ];

    /// <summary>Returns the problems that no single setting reveals, with the SQL that detects each.</summary>
    static (string Sql, SettingProblem Problem)[] GetConditions(NpgsqlConnection connection) =>
        [
            (
                "NOT has_database_privilege(current_database(), 'TEMPORARY')",
                new(
                    "the user may not create temporary tables, so replays, undos and the retention of event ids fail",
                    $"run GRANT TEMPORARY ON DATABASE \"{connection.Database}\" TO \"{connection.UserName}\""
                )
            ),
            (
                """
                EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'SyncRep'
                    AND (state_change < now() - interval '5 s' OR NOT EXISTS (SELECT FROM pg_stat_replication)))
                """,
                new(
                    "commits are waiting for a synchronous standby, so events wait in Kafka",
                    "check the standby in pg_stat_replication, or remove it from synchronous_standby_names"
                )
            ),
            (
                """
                NOT pg_has_role(session_user, 'USAGE')
                    AND NOT (pg_has_role('pg_read_all_stats', 'USAGE') AND pg_has_role('pg_signal_backend', 'USAGE'))
                """,
                new(
                    "sessions switch to a role that may not end them, so a frozen processor can block its partitions",
                    "log in as that role, or grant it pg_read_all_stats and pg_signal_backend",
                    IsNote: true
                )
            ),
        ];

    public static async Task<IReadOnlyList<SettingProblem>> RunAsync(
        NpgsqlConnection connection,
        CancellationToken cancellationToken
    )
    {
        var rows = await connection
            .Command(
                "SELECT name, current_setting(name) FROM pg_settings WHERE name = ANY ($1)",
                Checks.Select(c => c.Name).ToList()
            )
            .ToListAsync<(string Name, string Value)>(cancellationToken);
        List<SettingProblem> problems =
        [
            .. from check in Checks
            join row in rows on check.Name equals row.Name
            where row.Value != check.Expected
            select new SettingProblem(
                $"{check.Name} is {row.Value}, so {check.Effect}",
                check.Fix ?? $"set {check.Name} = {check.Expected}",
                check.IsNote
            ),
        ];
        foreach (var (sql, problem) in GetConditions(connection))
            if (await connection.Command($"SELECT {sql}").SingleAsync<bool>(cancellationToken))
                problems.Add(problem);
        if (await connection.Command(ExposedLocksSql).FirstOrDefaultAsync<string>(cancellationToken) is { } role)
            problems.Add(DescribeExposedLocks(connection.Database, role));
        return problems;
    }

    static SettingProblem DescribeExposedLocks(string database, string role) =>
        new(
            "a Grafana role may take advisory locks, so anyone who can query its data source can stop the storing of events",
            $"run this as a superuser in the database {database}, and repeat it for any other role that needs such locks: "
                + "DO $$ DECLARE f regprocedure; BEGIN FOR f IN SELECT oid FROM pg_proc WHERE proname ~ '^pg_(try_)?advisory_(xact_)?lock' "
                + $"LOOP EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC; GRANT ALL ON FUNCTION %s TO %I', f, f, {role}); END LOOP; END $$;",
            IsNote: true
        );

    sealed record Check(string Name, string Expected, string Effect, bool IsNote = false, string? Fix = null);
}
