using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres.Schema;

public sealed class MigrationsTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task Migrations_are_applied_once()
    {
        await using var store = await Store.EmptyAsync();
        var applied = await new Migrations(store.Pool).ApplyAsync(Cancellation);
        Assert.Contains(applied, a => a.StartsWith("control/0001", StringComparison.Ordinal));
        Assert.Contains(applied, a => a.StartsWith("rev_1/0001", StringComparison.Ordinal));
        Assert.Empty(await new Migrations(store.Pool).ApplyAsync(Cancellation));
        Assert.Equal("rev_1", await store.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Ten_concurrent_hosts_apply_the_migrations_once()
    {
        await using var store = await Store.EmptyAsync();
        var applied = await Task.WhenAll(
            Enumerable.Range(0, 10).Select(_ => new Migrations(store.Pool).ApplyAsync(Cancellation))
        );
        Assert.Single(applied, a => a.Count > 0);
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_file_that_changed_after_it_was_applied_is_rejected()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var schema in (string[])["control", "rev_1"])
        {
            await store.ExecuteAsync("UPDATE control.migrations SET sha256 = 'x' || sha256 WHERE schema = $1", schema);
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                new Migrations(store.Pool).ApplyAsync(Cancellation)
            );
            Assert.Contains(
                $"changed after it was applied to schema {schema}",
                error.Message,
                StringComparison.Ordinal
            );
            await store.ExecuteAsync(
                "UPDATE control.migrations SET sha256 = substr(sha256, 2) WHERE schema = $1",
                schema
            );
        }
        Assert.Empty(await new Migrations(store.Pool).ApplyAsync(Cancellation));
    }

    [Theory]
    [InlineData("""{"filter":["data.env.stage=test"]}""", "{test}", "{} {test}")]
    [InlineData("""{"filter":["data.a.userId!=4","data.note=x.user_id=5"]}""", "{4,x.user_id=5}", "{4} {x.user_id=5}")]
    [InlineData("""{"filter":{"data.assignee":4,"data.my_user_id":"bo"}}""", "{4,bo}", "{4} {bo}")]
    [InlineData("""{"share":"user_id=Zo\u00eb","filter":"data.by=bo"}""", "{bo,Zoë}", "{Zoë} {bo}")]
    [InlineData("""{"user_id":"eve","filter":null}""", "{eve}", "{eve} {}")]
    [InlineData("""{"user_id":"Zoe\u0308"}""", "{Zoë}", "{Zoë} {}")]
    public async Task An_upgrade_separates_the_users_of_a_saved_schedule_from_its_other_values(
        string input,
        string before,
        string after
    )
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            """
            ALTER TABLE control.erasures DROP only_id_fields; ALTER TABLE control.stored_schedules DROP other_values;
            DELETE FROM control.migrations WHERE name LIKE '%narrow_erasures.sql'
            """
        );
        await store.ExecuteAsync(
            "INSERT INTO control.stored_schedules VALUES ('t', 's', $1::json, $2::text[])",
            $$"""{"input":{{input}}}""",
            before
        );

        await new Migrations(store.Pool).ApplyAsync(Cancellation);

        const string Select = "SELECT concat_ws(' ', user_ids, other_values) FROM control.stored_schedules";
        Assert.Equal(after, await store.Database.ValueAsync<string>(Select));
    }

    [Fact]
    public async Task A_newer_database_is_rejected()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var schema in (string[])["control", "rev_1"])
        {
            await store.ExecuteAsync(
                "INSERT INTO control.migrations VALUES ($1, 9999, '9999_future.sql', 'x')",
                schema
            );
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                new Migrations(store.Pool).ApplyAsync(Cancellation)
            );
            Assert.Contains("newer than the program", error.Message, StringComparison.Ordinal);
            await store.ExecuteAsync("DELETE FROM control.migrations WHERE version = 9999");
        }
    }

    [Fact]
    public async Task Views_of_another_version_are_recreated()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync("UPDATE control.migrations SET sha256 = 'older' WHERE schema = 'pipeline'");
        await store.ExecuteAsync("DROP VIEW pipeline.conservation");
        Assert.Equal(["pipeline/Views.sql"], await new Migrations(store.Pool).ApplyAsync(Cancellation));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Recreated_views_keep_their_privileges()
    {
        await using var store = await Store.MigratedAsync();
        var role = $"reports_{Guid.NewGuid():N}";
        await store.ExecuteAsync($"CREATE ROLE {role}");
        try
        {
            await store.ExecuteAsync($"ALTER DEFAULT PRIVILEGES IN SCHEMA pipeline GRANT DELETE ON TABLES TO {role}");
            await store.ExecuteAsync(
                $"""
                GRANT SELECT ON pipeline.user_stats, pipeline.objects TO {role} WITH GRANT OPTION;
                GRANT SELECT (tenant) ON pipeline.events TO {role};
                GRANT SELECT ON pipeline.tasks TO PUBLIC
                """
            );
            var before = await PrivilegesAsync(store);
            Assert.Equal(4, before.Count);
            // Pretend that an earlier release created the views.
            await store.ExecuteAsync("UPDATE control.migrations SET sha256 = 'other' WHERE schema = 'pipeline'");
            Assert.Contains("pipeline/Views.sql", await new Migrations(store.Pool).ApplyAsync(Cancellation));
            Assert.Equal(before, await PrivilegesAsync(store));
        }
        finally
        {
            await store.ExecuteAsync($"DROP OWNED BY {role}");
            await store.ExecuteAsync($"DROP ROLE {role}");
        }
    }

    /// <summary>The privileges of roles other than the owner.</summary>
    static Task<List<string>> PrivilegesAsync(Store store) =>
        store.Database.RowsAsync(
            """
            SELECT concat_ws(' ', relname, attname, grantee::regrole, privilege_type, is_grantable) FROM (
                SELECT c.relname, c.relowner, NULL AS attname, a.* FROM pg_class c, aclexplode(c.relacl) AS a
                WHERE c.relnamespace = 'pipeline'::regnamespace
                UNION ALL
                SELECT c.relname, c.relowner, t.attname, a.*
                FROM pg_class c JOIN pg_attribute t ON t.attrelid = c.oid, aclexplode(t.attacl) AS a
                WHERE c.relnamespace = 'pipeline'::regnamespace
            ) AS given WHERE grantee <> relowner AND grantee IS DISTINCT FROM to_regrole('pipeline_grafana') ORDER BY 1
            """,
            r => r.GetString(0)
        );

    /// <summary>Before each tenant had its own bucket, all points were in one. Erasures need to know that.</summary>
    [Theory]
    [InlineData("default", false)]
    [InlineData("acme", true)]
    public async Task An_upgrade_records_whether_other_tenants_have_points_in_the_default_bucket(
        string tenant,
        bool recorded
    )
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            "DROP TABLE control.panel_roles, control.point_buckets CASCADE; DELETE FROM control.migrations WHERE schema = 'control' AND version = 37"
        );
        await store.ExecuteAsync(
            "INSERT INTO rev_1.outcomes (consumer, topic_id, partition, tenant, outcome, n) VALUES ('events-postgres', 't', 0, $1, 'stored', 1)",
            tenant
        );
        Assert.Contains("control/0037_tenants.sql", await new Migrations(store.Pool).ApplyAsync(Cancellation));
        Assert.Equal(recorded, await new PointBuckets(store.Pool).SharedUntilAsync(Cancellation) is not null);
    }

    [Fact]
    public async Task A_long_report_blocks_only_the_migration()
    {
        await using var store = await Store.MigratedAsync();
        await store.CreateRevisionBeforeAsync("rev_2", "0011");
        var blocked = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var report = await store.Sessions.OpenConnectionAsync(Cancellation);
        await using var reading = await report.BeginTransactionAsync(Cancellation);
        await using (var read = new Npgsql.NpgsqlCommand("SELECT count(*) FROM rev_2.activity", report))
            await read.ExecuteScalarAsync(Cancellation);
        var migrations = new Migrations(store.Pool, h => blocked.TrySetResult(h), TimeSpan.FromMilliseconds(100));
        var applying = migrations.ApplyAsync(Cancellation);
        var blocker = await blocked.Task.WaitAsync(TimeSpan.FromSeconds(60), Cancellation);
        Assert.Contains($"session {report.ProcessID}", blocker, StringComparison.Ordinal);
        // These queries would queue behind a migration that kept waiting for the report.
        for (var i = 0; i < 20; i++)
            await store.CountAsync("rev_2.activity");
        Assert.False(applying.IsCompleted);
        await reading.CommitAsync(Cancellation);
        Assert.Contains("rev_2/0011_replica_identity.sql", await applying);
    }

    [Fact]
    public async Task A_migration_locks_the_views_before_the_tables_as_queries_do()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            "DROP INDEX rev_1.members_user; DELETE FROM control.migrations WHERE schema = 'rev_1' AND version = 38"
        );
        await using var writer = await store.Sessions.OpenConnectionAsync(Cancellation);
        await using var writing = await writer.BeginTransactionAsync(Cancellation);
        await using (var block = new Npgsql.NpgsqlCommand("LOCK rev_1.members IN ROW EXCLUSIVE MODE", writer))
            await block.ExecuteNonQueryAsync(Cancellation);
        var applying = new Migrations(store.Pool, lockTimeout: TimeSpan.FromMinutes(5)).ApplyAsync(Cancellation);
        const string ViewLocks = """
            pg_locks WHERE relation = 'pipeline.activity'::regclass AND mode = 'AccessExclusiveLock'
                AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
            """;

        await Until.DoneAsync("the view is locked", () => store.CountAsync(ViewLocks), locks => locks == 1);
        await writing.CommitAsync(Cancellation);
        Assert.Contains("rev_1/0038_members_by_user.sql", await applying);
    }

    [Fact]
    public async Task Other_revisions_are_migrated_too()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync("CREATE SCHEMA rev_2");
        Assert.Contains(await new Migrations(store.Pool).ApplyAsync(Cancellation), a =>
            a.StartsWith("rev_2/", StringComparison.Ordinal)
        );
        Assert.Equal(0, await store.CountAsync("rev_2.offsets"));
        Assert.Empty(await new Migrations(store.Pool).ApplyAsync(Cancellation));
    }

    [Fact]
    public async Task People_whose_rolled_up_work_still_counts_become_members_again()
    {
        await using var store = await Store.MigratedAsync();
        await store.CreateRevisionBeforeAsync("rev_2", "0059");
        var otherSums = string.Join(", ", Enumerable.Repeat(0, 21));
        await store.ExecuteAsync(
            $"""
            INSERT INTO rev_2.activity_days SELECT '2024-01-01Z', NULL, events, {otherSums}, 'default', id, 'p'
            FROM (VALUES ('member', 1), ('lost', 1), ('no events', 0), ('undone', 1)) AS v (id, events);
            INSERT INTO rev_2.members (tenant, project_id, user_id) VALUES ('default', 'p', 'member');
            INSERT INTO rev_2.changed_days VALUES ('2024-01-01Z', 'default', 'undone', 'p')
            """
        );
        await new Migrations(store.Pool).ApplyAsync(Cancellation);

        Assert.Equal(
            ["lost", "member"],
            await store.Database.RowsAsync("SELECT user_id FROM rev_2.members ORDER BY 1", row => row.GetString(0))
        );
    }

    [Fact]
    public async Task Objects_and_tasks_from_before_subject_keys_are_found_by_key()
    {
        await using var store = await Store.MigratedAsync();
        await store.CreateRevisionBeforeAsync("rev_2", "0006");
        var (subject, id) = (new SubjectKey("tenant", "pé", "😀"), Guid.NewGuid());
        await store.ExecuteAsync(
            """
            INSERT INTO rev_2.objects (tenant, project_id, object_id, completed_at, completed_by, completed_event, completed_tool, completed_type, completed_source, changed_at)
            VALUES ($1, $2, $3, '2024-01-01Z', 'u', $4, 'tool', 'box', 2, '2024-01-02Z')
            """,
            subject.Tenant,
            subject.ProjectId,
            subject.Id,
            id
        );
        await store.ExecuteAsync(
            "INSERT INTO rev_2.tasks (tenant, project_id, task_id, submitted_at, submitted_by, submitted_event, submitted_tool, submits) VALUES ($1, $2, $3, '2024-01-01Z', 'u', $4, '', 3)",
            subject.Tenant,
            subject.ProjectId,
            subject.Id,
            id
        );
        Assert.Contains("rev_2/0006_narrow_rows.sql", await new Migrations(store.Pool).ApplyAsync(Cancellation));

        await using var session = await store.Pool.OpenConnectionAsync(Cancellation);
        await using (var path = new Npgsql.NpgsqlCommand("SET search_path = rev_2, pg_catalog", session))
            await path.ExecuteNonQueryAsync(Cancellation);
        var known = Assert
            .Single(await SubjectStatements.ReadForUpdateAsync(ObjectTable.Instance, session, [subject], Cancellation))
            .Value;
        var at = new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds() * 1000;
        Assert.Equal(new FirstEvent(at, "u", id, "tool", "box", (Contracts.Events.ObjectSource)2), known.Completed);
        Assert.Equal(
            (null, null, null, at + (24L * 3600 * 1_000_000)),
            (known.Created, known.Deleted, known.Saved, known.ChangedUs)
        );
        var task = Assert
            .Single(await SubjectStatements.ReadForUpdateAsync(TaskTable.Instance, session, [subject], Cancellation))
            .Value;
        Assert.Equal((new FirstEvent(at, "u", id, "", ""), 3), (task.Submitted, task.SubmitCount));
    }
}
