using Npgsql;
using Pipeline.Features;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres;

/// <summary>PostgreSQL refuses UPDATE and DELETE on a published table that has no replica identity.</summary>
public sealed class ReplicationTests
{
    const string Tables = """
        SELECT n.nspname || '.' || c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p') AND c.relpersistence = 'p' AND (n.nspname = 'control' OR n.nspname ~ '^rev_')
        """;

    /// <summary>How far the subscriber is: tables are copied two at a time.</summary>
    const string Copied =
        "SELECT concat((SELECT string_agg(srsubstate::text, '') FROM pg_subscription_rel), (SELECT max(latest_end_lsn) FROM pg_stat_subscription))";

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Whatever_is_written_reaches_a_subscriber_to_all_tables()
    {
        await using var server = await OwnPostgres.StartAsync("wal_level=logical");
        await using var store = await Store.MigratedAsync(server.Uri());
        await using var copy = await Store.MigratedAsync(server.Uri());
        var tables = await store.Database.RowsAsync($"{Tables} AND NOT c.relispartition ORDER BY 1", r =>
            r.GetString(0)
        );
        await copy.ExecuteAsync($"TRUNCATE {string.Join(", ", tables)}");
        // A row that is deleted there has to be found here; a partition that is made by hand does not say by what.
        await copy.ExecuteAsync(
            """
            CREATE TABLE rev_1.events_all PARTITION OF rev_1.events DEFAULT;
            ALTER TABLE rev_1.events_all REPLICA IDENTITY USING INDEX events_all_log_id_offset_logged_at_idx
            """
        );
        await store.ExecuteAsync(
            "CREATE PUBLICATION everything FOR ALL TABLES WITH (publish_via_partition_root = true)"
        );
        var source = await store.Database.ValueAsync<string>("SELECT current_database()::text");
        await store.ExecuteAsync("SELECT pg_create_logical_replication_slot('everything', 'pgoutput')");
        await copy.ExecuteAsync(
            $"""
            CREATE SUBSCRIPTION everything CONNECTION 'host=127.0.0.1 port={server.Port} user=postgres dbname={source}'
            PUBLICATION everything
            WITH (create_slot = false, slot_name = 'everything')
            """
        );
        try
        {
            await WriteOfEveryKindAsync(store);
            // An empty table is equal before it is copied, and dropping the subscription during a copy can fail.
            await Until.DoneAsync(
                "every table is copied",
                () => copy.CountAsync("pg_subscription_rel WHERE srsubstate <> 'r'"),
                copying => copying == 0,
                () => copy.Database.ValueAsync<string>(Copied)
            );
            foreach (var table in tables)
            {
                var rows =
                    $"SELECT concat(count(*), ' ', md5(string_agg(t::text, '' ORDER BY t::text))) FROM {table} AS t";
                var written = await store.Database.ValueAsync<string>(rows);
                await Until.DoneAsync(
                    $"{table} is the same there",
                    async () => await copy.Database.ValueAsync<string>(rows) == written,
                    same => same,
                    () => copy.Database.ValueAsync<string>(Copied)
                );
            }
        }
        finally
        {
            // By itself each of them: without its slot the subscription goes whatever the publisher says.
            foreach (var end in (string[])["DISABLE", "SET (slot_name = NONE)"])
                await copy.ExecuteAsync($"ALTER SUBSCRIPTION everything {end}");
            await copy.ExecuteAsync("DROP SUBSCRIPTION everything");
            await Until.TrueAsync("the slot is free", TimeSpan.FromSeconds(60), async () =>
                await store.CountAsync("pg_replication_slots WHERE active") == 0
            );
        }
    }

    [Fact]
    public async Task Every_table_says_which_row_is_meant_also_where_its_weeks_are_older_than_that()
    {
        await using var store = await Store.MigratedAsync();
        await store.RevisionBeforeAsync("rev_2", "0011");
        foreach (var schema in (string[])["rev_2", "rev_1"])
        {
            await store.ExecuteAsync(
                $"SET search_path = {schema}; SELECT ensure_week('2024-01-01Z'); RESET search_path"
            );
            await new Migrations(store.Pool).ApplyAsync(Stop);
        }
        Assert.Equal(2, await store.CountAsync($"({Tables} AND c.relname = 'events_20240101') AS weeks"));
        Assert.Empty(
            await store.Database.RowsAsync(
                $"""
                {Tables} AND c.relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid
                    AND (i.indisreplident OR c.relreplident = 'd' AND i.indisprimary))
                """,
                r => r.GetString(0)
            )
        );
    }

    /// <summary>
    /// Rows are added, changed and deleted by batches, an erasure, the days, an operator and retention.
    /// </summary>
    static async Task WriteOfEveryKindAsync(Store store)
    {
        var writer = await store.OwnerAsync();
        for (var batch = 0; batch < 3; batch++)
        {
            await writer.WriteAsync(
                Batch(
                    10 * batch,
                    10 * (batch + 1),
                    Enumerable
                        .Range(10 * batch, 8)
                        .Select(i =>
                            Row(
                                i,
                                user: $"u{i % 2}",
                                objectId: $"o{i % 3}",
                                action: Contracts.Events.EventAction.Complete,
                                value: Completed(i)
                            )
                        )
                ),
                Stop
            );
            await using var session = await store.Sessions.OpenConnectionAsync(Stop);
            await new DailyRollup(session).RunPassAsync(
                new DateTime(2024, 1, 5 + batch, 0, 0, 0, DateTimeKind.Utc),
                Stop
            );
        }
        await store.ExecuteAsync(
            "INSERT INTO control.acceptances VALUES ('events-postgres', 'efficiency.events', 0, 'new_log')"
        );
        await store.ExecuteAsync("UPDATE control.acceptances SET used_at = now()");
        await new ErasureRequests(store.Pool).CreateAsync("default", "u0", null, null, Stop);
        var asked = Assert.Single(await new ErasureRequests(store.Pool).PendingAsync(ErasureRequests.Postgres, Stop));
        var deleted = await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(asked, Stop);
        Assert.Equal(12, deleted["events"]);
    }

    static string Completed(int i) =>
        $$$"""
            {"event_type":"annotation","timestamp":"2024-01-01T00:00:00Z","user_id":"u{{{i % 2}}}","project_id":"p",
             "data":{"type":"complete","annotationType":"box","duration":1000,"success":true,"objectId":"o{{{i % 3}}}"}}
            """;
}
