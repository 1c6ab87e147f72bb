using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Features;
using Pipeline.Features.People.Invitations;
using Pipeline.Hosting.Access;
using Pipeline.Operations.Audit;
using Pipeline.Operations.Backups;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Keys;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Backups;

/// <summary>Backups and restores while the database is in use.</summary>
public sealed class BackupTests : IDisposable
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-backups-").FullName;

    public BackupTests() => TestServers.NeedsPostgresClient();

    string File => Path.Combine(_folder, "a.dump");

    string List => Path.Combine(_folder, ErasureList.FileName);

    [Fact]
    public async Task A_starting_host_can_migrate_while_a_backup_runs()
    {
        await using var store = await Store.MigratedAsync();
        var reports = new List<string>();
        // The dump blocks on this table after it has locked the tables in control.
        await using var held = await store.Database.LockAsync("rev_1.events");
        var backup = new Backup(
            store.Pool,
            Settings(store),
            AllFeatures.Catalog,
            reports.Add,
            TimeSpan.FromSeconds(1)
        ).WriteAsync(File, Cancellation);
        await Until.DoneAsync(
            "the dump waits",
            () =>
                store.Database.ValueAsync<bool>(
                    "SELECT EXISTS (SELECT FROM pg_locks l JOIN pg_stat_activity a USING (pid) WHERE NOT l.granted AND a.application_name LIKE 'pipeline-backup-%')"
                ),
            waits => waits
        );
        await using (var host = await store.Pool.OpenConnectionAsync(Cancellation))
        await using (var transaction = await host.BeginTransactionAsync(Cancellation))
        {
            await Migrations.LockAsync(host, Cancellation);
            await Migrations.RunAsync(host, "ALTER TABLE control.names ADD COLUMN later int", Cancellation);
            await transaction.CommitAsync(Cancellation);
        }
        await held.DisposeAsync();
        Assert.Equal("rev_1", await backup);
        Assert.Contains("will restart", Assert.Single(reports), StringComparison.Ordinal);
        Assert.Equal([File, File + ".sha256"], Directory.GetFiles(_folder).Order());
    }

    [Fact]
    public async Task Hosts_ignore_an_unfinished_restore_and_the_same_command_finishes_it()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.EmptyAsync();
        await BackUpAsync(store);
        var list = await System.IO.File.ReadAllTextAsync(List, Cancellation);
        await System.IO.File.WriteAllTextAsync(
            List,
            list.Replace(
                "\"erasures\": []",
                $$"""
                "erasures": [{"erasure_id":"{{Guid.NewGuid()}}","tenant":"t","user_id":"u","user_hash":"\\x00","requested_at":"never"}]
                """,
                StringComparison.Ordinal
            ),
            Cancellation
        );
        await Assert.ThrowsAsync<PostgresException>(() => RestoreAsync(other));
        var error = await Assert.ThrowsAsync<UnfinishedRestoreException>(() =>
            new Migrations(other.Pool).ApplyAsync(Cancellation)
        );
        Assert.Equal(StoreFault.Transient, PostgresFaults.Classify(error));

        // Ingest keeps running, and what it accepted in the meantime is kept.
        await other.ExecuteAsync(
            "INSERT INTO control.waiting_batches (received_at, tenant, body) VALUES (now(), 't', '{}')"
        );
        await System.IO.File.WriteAllTextAsync(List, list, Cancellation);
        // A different backup with the same file name. Dumps of the same data from the same second would be identical.
        await store.ExecuteAsync(
            "INSERT INTO control.waiting_batches (received_at, tenant, body) VALUES (now(), 'later', '{}')"
        );
        var later = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "later")).FullName, "a.dump");
        await new Backup(store.Pool, Settings(store), AllFeatures.Catalog, _ => { }).WriteAsync(later, Cancellation);
        var another = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(other, later));
        Assert.Contains("an unfinished restore of another backup, a.dump", another.Message, StringComparison.Ordinal);
        Assert.Equal("rev_1", (await RestoreAsync(other)).Revision);
        Assert.Empty(await new Migrations(other.Pool).ApplyAsync(Cancellation));
        Assert.Equal(1, await other.CountAsync("control.waiting_batches"));
        another = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(other));
        Assert.Contains("rows in control.waiting_batches", another.Message, StringComparison.Ordinal);
        await other.AssertConservedAsync();
    }

    /// <summary>
    /// Traffic rules and erasures ended after the backup, and later points may exist only in InfluxDB.
    /// </summary>
    [Fact]
    public async Task Outdated_state_in_a_backup_drops_no_events_or_points_and_restores_no_erased_user()
    {
        await using var store = await Store.MigratedAsync();
        // A host has started on the target and rejected clients whose keys are in the backup.
        await using var other = await Store.MigratedAsync();
        await Audit(other).RecordFailedLoginsAsync("127.0.0.1", "wrong_key", 7, Cancellation);
        await store.ExecuteAsync(
            """
            INSERT INTO control.switches (kind, consumer, user_id, made_by, expires_at) VALUES
                ('drop', NULL, 'ann', 'one', now() + interval '1 day'), ('pause', 'events-influx', NULL, 'one', now() + interval '1 day');
            INSERT INTO control.replayed_requests (replay, tenant, request_id, algorithm, outcome, users) VALUES ('r', 't', '1', 'a', 'answered', '{bob}');
            INSERT INTO control.point_rewrites (revision) VALUES ('rev_1')
            """
        );
        await BackUpAsync(store);
        var key = await store.Database.ValueAsync<byte[]>("SELECT key FROM control.tombstone_state");
        foreach (var user in (string[])["ann", "bob"])
            await store.ExecuteAsync(
                "INSERT INTO control.erasures (erasure_id, tenant, user_hash, requested_at, finished_at) VALUES (gen_random_uuid(), 't', $1, now(), now())",
                Tombstones.Hash(key, "t", user)
            );
        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);

        var restoring = new NewAuditEntry("a test", NewAuditEntry.Command, "restore", "");
        await new BackupRestorer(other.Sessions, Settings(other), AllFeatures.Catalog)
        {
            RecordAudit = session => Audit(other).RecordAsync(session, restoring, Cancellation),
        }.RunAsync(File, List, Cancellation);
        Assert.Equal("restore", Assert.Single(await Audit(other).ListAsync(9, null, null, Cancellation)).Path);
        Assert.Equal(
            ("ann bob", "pause", true),
            (
                await other.Database.ValueAsync<string>(
                    "SELECT string_agg(user_id, ' ' ORDER BY user_id) FROM control.erasures WHERE finished_at IS NULL"
                ),
                await other.Database.ValueAsync<string>("SELECT kind FROM control.switches WHERE ended_at IS NULL"),
                await other.Database.ValueAsync<bool>("SELECT written_from = requested_at FROM control.point_rewrites")
            )
        );
    }

    [Fact]
    public async Task Labels_without_events_are_restored_unless_their_author_was_erased()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.EmptyAsync();
        await store.ExecuteAsync(
            """
            INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset)
            VALUES ('events-postgres', 'id', 0, 'topic', 0, 0);
            INSERT INTO rev_1.labels
            SELECT now(), now(), 0, gen_random_uuid(), 0, false, 't', 'p', '1', id, NULL, NULL, '[]'
            FROM unnest('{ann,bob}'::text[]) AS id;
            INSERT INTO rev_1.label_members SELECT 1, 1, tenant, project_id, user_id FROM rev_1.labels
            """
        );
        await BackUpAsync(store);
        await store.ExecuteAsync(
            "INSERT INTO control.erasures (erasure_id, tenant, user_hash, requested_at, finished_at) VALUES (gen_random_uuid(), 't', $1, now(), now())",
            Tombstones.Hash(
                await store.Database.ValueAsync<byte[]>("SELECT key FROM control.tombstone_state"),
                "t",
                "ann"
            )
        );
        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);

        await RestoreAsync(other);

        foreach (var table in (string[])["labels", "label_members"])
            Assert.Equal(
                "bob",
                await other.Database.ValueAsync<string>($"SELECT string_agg(user_id, ' ') FROM pipeline.{table}")
            );
    }

    [Fact]
    public async Task The_keys_of_erased_users_without_events_stay_revoked_after_a_restore()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.MigratedAsync();
        // A command's entry in the audit log doesn't make the target a used database.
        await using (var session = await other.Pool.OpenConnectionAsync(Cancellation))
        await using (var transaction = await session.BeginTransactionAsync(Cancellation))
        {
            await Audit(other)
                .RecordAsync(session, new NewAuditEntry("a test", NewAuditEntry.Command, "backup", ""), Cancellation);
            await transaction.CommitAsync(Cancellation);
        }
        await store.ExecuteAsync(
            """
            INSERT INTO control.keys (id, tenant, user_id, name, hash, role, made_by)
            SELECT *, 'A name', '', 'reader', 'admin' FROM (VALUES
                ('erased', 't', 'ann'), ('all tenants', NULL, 'bob'), ('other tenant', 'u', 'ann'),
                ('other user', 't', 'eve')) AS k
            """
        );
        var (_, link) = await new InvitationStore(store.Pool, Audit(store)).CreateAsync(
            NewInvitation.ForAnnotator("eve"),
            new("lead", default, "t"),
            days: 7,
            Cancellation
        );
        await BackUpAsync(store);
        var requests = new ErasureRequests(store.Pool);
        foreach (var user in (string[])["ann", "bob"])
            await requests.CreateAsync("t", user, null, null, Cancellation);
        foreach (var request in await requests.PendingAsync(ErasureRequests.Postgres, Cancellation))
        {
            var deleted = await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(
                request,
                Cancellation
            );
            await requests.RecordAttemptAsync(request.Id, ErasureRequests.Postgres, deleted, null, true, Cancellation);
        }
        Assert.Equal(0, await store.CountAsync("control.erasures WHERE user_id IS NOT NULL"));
        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);

        await RestoreAsync(other);

        var active = await new KeyStore(other.Pool).ReadAsync(Cancellation);
        Assert.Equal(["other tenant", "other user"], active.Select(key => key.Id).Order());
        Assert.Equal(2, await other.CountAsync("control.keys WHERE user_id = '' AND name = ''"));
        // An invitation link works only once, even across a restore.
        Assert.NotNull(await new InvitationStore(store.Pool, Audit(store)).RedeemAsync(link, "/", Cancellation));
        Assert.Null(await new InvitationStore(other.Pool, Audit(other)).RedeemAsync(link, "/", Cancellation));
    }

    [Fact]
    public async Task Keys_that_ended_after_the_backup_are_never_valid_again_even_if_the_restore_is_interrupted()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.EmptyAsync();
        await store.ExecuteAsync(
            """
            CREATE TABLE control.sample ();
            INSERT INTO control.keys (id, hash, name, role, made_by)
            SELECT unnest('{kept,revoked,rotated,overlapping,later}'::text[]), 'a secret', 'A name', 'lead', 'admin'
            """
        );
        await BackUpAsync(store, WithSample);
        var keys = new KeyStore(store.Pool);
        var admin = new Caller("admin", Rights.All, null);
        await keys.RevokeAsync("revoked", Cancellation);
        await keys.RotateAsync("rotated", ("new", [1]), TimeSpan.Zero, admin, Cancellation);
        await keys.RotateAsync("overlapping", ("newer", [2]), TimeSpan.FromDays(1), admin, Cancellation);
        var replace = new BackupRestorer(store.Sessions, Settings(store), WithSample) { Replaces = true };
        var outdated = await Assert.ThrowsAsync<BackupException>(() => replace.RunAsync(File, List, Cancellation));
        Assert.Contains("newer than the list", outdated.Message, StringComparison.Ordinal);
        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);
        Assert.DoesNotMatch("A name|hash|admin", await System.IO.File.ReadAllTextAsync(List, Cancellation));
        async Task<IEnumerable<string>> ActiveAsync() =>
            (await new KeyStore(other.Pool).ReadAsync(Cancellation))
                .Select(key => key.ExpiresAt is null ? key.Id : $"{key.Id} ends")
                .Order();

        // The undeclared table stops the restore after it has loaded the keys.
        await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(other));
        Assert.Equal(["kept", "later", "overlapping ends"], await ActiveAsync());

        await keys.RevokeAsync("later", Cancellation);
        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);
        // The list keeps what a restored database lacks.
        await ErasureList.WriteAsync(other.Pool, _folder, Cancellation);
        await other.ExecuteAsync("DROP TABLE control.sample");
        await RestoreAsync(other);
        Assert.Equal(["kept", "overlapping ends"], await ActiveAsync());
    }

    /// <summary>The users appear only in other people's events and in schedules.</summary>
    [Fact]
    public async Task A_restore_repeats_each_erasure_by_the_rule_of_the_release_that_listed_it()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.EmptyAsync();
        await store.Database.InsertCustomEventAsync(
            "t",
            "ann",
            "p",
            """{"name":"n","a":{"by":"old"},"b":{"by":"new","userId":"new"}}"""
        );
        await store.Database.RebuildBlocksAsync();
        foreach (var value in (string[])["older", "new"])
        {
            var json = $$$"""
                {"cron":"*/5 * * * *","input":{"name":"n","filter":["data.by={{{value}}}"],"silent_for":"1h"}}
                """;
            var schedule = StoredSchedule.Read("t", value, JsonElement.Parse(json));
            await new ScheduleRegistry(store.Pool).SaveAsync(schedule, json, Cancellation);
        }
        await BackUpAsync(store);
        await new ErasureRequests(store.Pool).CreateAsync("t", "new", null, null, Cancellation);
        await store.ExecuteAsync("UPDATE control.erasures SET user_id = NULL, finished_at = now()");
        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);
        var written = JsonNode.Parse(await System.IO.File.ReadAllTextAsync(List, Cancellation))!;
        var key = await store.Database.ValueAsync<byte[]>("SELECT key FROM control.tombstone_state");
        var erasures = written["erasures"]!.DeepClone().AsArray();
        foreach (var user in (string[])["old", "older"])
            erasures.Add(
                new JsonObject
                {
                    ["erasure_id"] = Guid.NewGuid(),
                    ["tenant"] = "t",
                    ["user_hash"] = $"\\x{Convert.ToHexStringLower(Tombstones.Hash(key, "t", user))}",
                    ["requested_at"] = erasures[0]!["requested_at"]!.DeepClone(),
                    ["finished_at"] = erasures[0]!["finished_at"]!.DeepClone(),
                }
            );
        var list = new JsonObject { ["database"] = written["database"]!.DeepClone(), ["erasures"] = erasures };
        await System.IO.File.WriteAllTextAsync(List, list.ToJsonString(), Cancellation);

        await RestoreAsync(other);

        Assert.Equal(
            (
                """{"user_id":{"0":"ann"},"project_id":{"0":"p"},"data.a":{"0":null},"data.b":{"0":null},"data.b.by":{"0":"new"}}""",
                "new"
            ),
            (
                await other.Database.ValueAsync<string>("SELECT rare::text FROM rev_1.event_blocks"),
                await other.Database.ValueAsync<string>("SELECT string_agg(name, ' ') FROM control.stored_schedules")
            )
        );
    }

    [Fact]
    public async Task The_list_has_the_undone_events_of_a_release_that_could_not_restore_a_row()
    {
        await using var store = await Store.MigratedAsync();
        var id = Guid.NewGuid();
        await store.ExecuteAsync("ALTER TABLE control.undone_events DROP is_restored");
        await store.ExecuteAsync("INSERT INTO control.undone_events VALUES ($1, 'epoch', now(), 't')", id);

        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);

        var undone = Assert.Single((await ErasureList.ReadAsync(List, null, Cancellation)).UndoneEvents);
        Assert.Equal((id, false), (Assert.Single(undone.ReadIds()), undone.IsRestored));
    }

    [Fact]
    [Release]
    public async Task A_million_undone_events_take_22_MB_in_the_list_and_are_all_restored()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.EmptyAsync();
        await BackUpAsync(store);
        await store.ExecuteAsync(
            """
            INSERT INTO control.undos (undo_id, tenant, source, state, received_until)
            VALUES (gen_random_uuid(), 't', 'table', 'done', now());
            """
        );
        for (var slice = 0; slice < 20; slice++)
            await store.ExecuteAsync(
                """
                INSERT INTO control.undone_events (event_id, tenant, received_from, received_until)
                SELECT gen_random_uuid(), 't', 'epoch', received_until - $1 * interval '1 s'
                FROM control.undos, generate_series(1, 50000)
                """,
                slice
            );

        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);
        var clock = Stopwatch.StartNew();
        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);
        CurrentTest.Log($"updating the list took {clock.Elapsed}");
        await RestoreAsync(other);

        Assert.InRange(new FileInfo(List).Length, 16_000_000, 22_000_000);
        const string Digest = "SELECT sum(hashtext(t::text)) FROM control.undone_events t";
        Assert.Equal(await store.Database.ValueAsync<long>(Digest), await other.Database.ValueAsync<long>(Digest));
    }

    /// <summary>The live revision is the second one, and a third is being written.</summary>
    [Fact]
    public async Task Replays_are_not_backed_up_and_their_numbers_are_not_reused()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.EmptyAsync();
        foreach (var revision in (string[])["rev_2", "rev_3"])
        {
            await using var connection = await store.Pool.OpenConnectionAsync(Cancellation);
            await Migrations.AddRevisionAsync(connection, revision, Cancellation);
            await store.ExecuteAsync(
                "INSERT INTO control.replays (name, revision, state) SELECT r, r, 'running' FROM (SELECT 'rev_' || nextval('control.revision_numbers') AS r) AS next"
            );
        }
        await store.ExecuteAsync("UPDATE control.live SET revision = 'rev_2'");
        await store.ExecuteAsync("INSERT INTO control.retention (revision) VALUES ('rev_2'), ('rev_3')");
        await BackUpAsync(store);

        Assert.Equal("rev_2", (await RestoreAsync(other)).Revision);
        Assert.Equal(
            (0, 4, "rev_2"),
            (
                await other.Database.ValueAsync<long>("SELECT count(*) FROM control.replays"),
                await other.Database.ValueAsync<long>("SELECT nextval('control.revision_numbers')"),
                await other.Database.ValueAsync<string>(
                    "SELECT string_agg(nspname, ' ') FROM pg_namespace WHERE nspname LIKE 'rev%'"
                )
            )
        );
        Assert.Equal(0, await other.CountAsync("pipeline.conservation"));
        Assert.Equal("rev_2", await other.Database.ValueAsync<string>("SELECT revision FROM control.retention"));
    }

    [Fact]
    public async Task Heartbeats_are_not_backed_up_and_do_not_block_a_restore()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.MigratedAsync();
        foreach (var database in (Store[])[store, other])
            await database.ExecuteAsync("INSERT INTO control.instances VALUES (gen_random_uuid(), now(), '{}')");
        await BackUpAsync(store);

        await RestoreAsync(other);

        Assert.Equal(0, await other.CountAsync("control.instances"));
    }

    [Fact]
    public async Task The_baseline_is_restored_and_snapshots_do_not_block_a_restore()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.MigratedAsync();
        foreach (var database in (Store[])[store, other])
        {
            await database.ExecuteAsync("INSERT INTO control.snapshots VALUES (now(), '1', 'p', '{}')");
            await database.ExecuteAsync("INSERT INTO control.tuning_steps VALUES (now(), 'p', '{}')");
        }
        await store.ExecuteAsync("INSERT INTO control.baseline VALUES (true, now(), '[]')");
        await BackUpAsync(store);

        await RestoreAsync(other);

        Assert.Equal((0, 1), (await other.CountAsync("control.snapshots"), await other.CountAsync("control.baseline")));
    }

    [Fact]
    public async Task Database_settings_change_no_value_during_a_backup_or_a_restore()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.EmptyAsync();
        await store.ExecuteAsync("CREATE TABLE control.sample AS SELECT ARRAY['Łukasz', NULL] AS names");
        foreach (var database in (Store[])[store, other])
        foreach (var setting in (string[])["client_encoding = LATIN1", "array_nulls = off"])
            await database.ExecuteAsync($"ALTER DATABASE {Settings(database).Database} SET {setting}");
        await BackUpAsync(store, WithSample);

        await new BackupRestorer(other.Sessions, Settings(other), WithSample).RunAsync(File, List, Cancellation);

        Assert.Equal(1, await other.CountAsync("control.sample WHERE names[1] = 'Łukasz' AND names[2] IS NULL"));
    }

    [Fact]
    public async Task An_undeclared_table_stops_a_backup_and_a_restore_until_it_is_moved()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await Store.EmptyAsync();
        await store.ExecuteAsync("CREATE TABLE control.sample AS SELECT 'ann' AS user_id");

        Assert.Contains(
            "control.sample",
            (await Assert.ThrowsAsync<BackupException>(() => BackUpAsync(store))).Message
        );
        Assert.False(System.IO.File.Exists(File));

        await BackUpAsync(store, WithSample);
        Assert.Contains(
            "control.sample",
            (await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(other))).Message
        );
        Assert.Equal(0, await other.CountAsync("control.live"));

        await other.ExecuteAsync("ALTER TABLE control.sample SET SCHEMA public");
        await RestoreAsync(other);
        Assert.Equal((1, 1), (await other.CountAsync("control.live"), await other.CountAsync("public.sample")));
    }

    [Fact]
    public async Task The_tables_of_a_later_release_do_not_stop_a_backup()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            "CREATE TABLE control.later (); INSERT INTO control.migrations VALUES ('control', 9000, 'later', '')"
        );

        await BackUpAsync(store);

        Assert.True(System.IO.File.Exists(File));
    }

    static DataCatalog WithSample =>
        new([.. AllFeatures.Catalog.Tables, new("control.sample", TableKind.Fact, "")], []);

    async Task BackUpAsync(Store store, DataCatalog? catalog = null)
    {
        await new Backup(store.Pool, Settings(store), catalog ?? AllFeatures.Catalog, _ => { }).WriteAsync(
            File,
            Cancellation
        );
        await ErasureList.WriteAsync(store.Pool, _folder, Cancellation);
    }

    Task<RestoreResult> RestoreAsync(Store store, string? file = null) =>
        new BackupRestorer(store.Sessions, Settings(store), AllFeatures.Catalog).RunAsync(
            file ?? File,
            List,
            Cancellation
        );

    static AuditLog Audit(Store store) => new(store.Pool, new AuditKeys(new AuditOptions()));

    static NpgsqlConnectionStringBuilder Settings(Store store) =>
        new PostgresOptions { ConnectionString = store.Database.Uri }.Build("pipeline-backup");

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
