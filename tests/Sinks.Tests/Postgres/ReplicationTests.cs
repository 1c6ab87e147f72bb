using Npgsql;
using Pipeline.Features;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres;

/// <summary>PostgreSQL rejects UPDATE and DELETE on a published table that has no replica identity.</summary>
public sealed class ReplicationTests
{
    const string Tables = """
        SELECT n.nspname || '.' || c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p') AND c.relpersistence = 'p' AND (n.nspname = 'control' OR n.nspname ~ '^rev_')
        """;

    /// <summary>Queries the subscriber's progress. Tables are copied two at a time.</summary>
    const string ProgressSql =
        "SELECT concat((SELECT string_agg(srsubstate::text, '') FROM pg_subscription_rel), (SELECT max(latest_end_lsn) FROM pg_stat_subscription))";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_kind_of_write_reaches_a_subscriber_to_all_tables()
    {
        await using var server = await OwnPostgres.StartAsync("wal_level=logical");
        await using var store = await Store.MigratedAsync(server.Uri());
        await using var copy = await Store.MigratedAsync(server.Uri());
        var tables = await store.Database.RowsAsync($"{Tables} AND NOT c.relispartition ORDER BY 1", r =>
            r.GetString(0)
        );
        await copy.ExecuteAsync($"TRUNCATE {string.Join(", ", tables)}");
        // The subscriber must find the rows that the publisher deletes, and a manually created partition has no replica
        // identity.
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
                () => copy.Database.ValueAsync<string>(ProgressSql)
            );
            foreach (var table in tables)
            {
                var rows =
                    $"SELECT concat(count(*), ' ', md5(string_agg(t::text, '' ORDER BY t::text))) FROM {table} AS t";
                var written = await store.Database.ValueAsync<string>(rows);
                await Until.DoneAsync(
                    $"{table} is the same on the subscriber",
                    async () => await copy.Database.ValueAsync<string>(rows) == written,
                    same => same,
                    () => copy.Database.ValueAsync<string>(ProgressSql)
                );
            }
        }
        finally
        {
            // Run each statement separately. Without its slot, the subscription can be dropped whatever the publisher's
            // state.
            foreach (var end in (string[])["DISABLE", "SET (slot_name = NONE)"])
                await copy.ExecuteAsync($"ALTER SUBSCRIPTION everything {end}");
            await copy.ExecuteAsync("DROP SUBSCRIPTION everything");
            await Until.TrueAsync("the slot is free", TimeSpan.FromSeconds(60), async () =>
                await store.CountAsync("pg_replication_slots WHERE active") == 0
            );
        }
    }

    [Fact]
    public async Task Every_table_has_a_replica_identity_including_weekly_tables_from_before_that_migration()
    {
        await using var store = await Store.MigratedAsync();
        await store.CreateRevisionBeforeAsync("rev_2", "0011");
        foreach (var schema in (string[])["rev_2", "rev_1"])
        {
            await store.ExecuteAsync(
                $"SET search_path = {schema}; SELECT ensure_week('2024-01-01Z'); RESET search_path"
            );
            await new Migrations(store.Pool).ApplyAsync(Cancellation);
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
    /// Inserts, updates and deletes rows through batches, the daily rollup, an operator's acceptance and an erasure.
    /// </summary>
    static async Task WriteOfEveryKindAsync(Store store)
    {
        var writer = await store.AcquireWriterAsync();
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
                Cancellation
            );
            await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
            await new DailyRollup(session).RunPassAsync(
                new DateTime(2024, 1, 5 + batch, 0, 0, 0, DateTimeKind.Utc),
                Cancellation
            );
        }
        await store.ExecuteAsync(
            "INSERT INTO control.acceptances VALUES ('events-postgres', 'efficiency.events', 0, 'new_log')"
        );
        await store.ExecuteAsync("UPDATE control.acceptances SET used_at = now()");
        await new ErasureRequests(store.Pool).CreateAsync("default", "u0", null, null, Cancellation);
        var request = Assert.Single(
            await new ErasureRequests(store.Pool).PendingAsync(ErasureRequests.Postgres, Cancellation)
        );
        var deleted = await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(request, Cancellation);
        Assert.Equal(12, deleted["events"]);
    }

    static string Completed(int i) =>
        $$$"""
            {"event_type":"annotation","timestamp":"2024-01-01T00:00:00Z","user_id":"u{{{i % 2}}}","project_id":"p",
             "data":{"type":"complete","annotationType":"box","duration":1000,"success":true,"objectId":"o{{{i % 3}}}"}}
            """;
}
