using Npgsql;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Support;

/// <summary>Does the background work on the live revision's column blocks, for tests without processors.</summary>
static class StoredBlocks
{
    /// <summary>A reader with a cache of its own.</summary>
    public static EventQueryReader CreateReader(NpgsqlDataSource pool) => new(pool, new(new PostgresOptions()));

    /// <summary>Leaves the events as the upgrade does: in no block.</summary>
    public static async Task UnbuildBlocksAsync(this TestDatabase database)
    {
        await using var session = await OpenLiveAsync(database);
        await session
            .Command(
                """
                DELETE FROM event_blocks; DELETE FROM unbuilt_events;
                INSERT INTO unbuilt_events SELECT max("offset") + 1, max(logged_at), log_id FROM events GROUP BY log_id
                """
            )
            .RunAsync(default);
    }

    public static async Task BuildBlocksAsync(
        this TestDatabase database,
        int eventsPerStep = 5000,
        int steps = int.MaxValue
    )
    {
        await using var session = await OpenLiveAsync(database);
        var backfill = new BlockBackfill(session, eventsPerStep);
        while (steps-- > 0 && await backfill.RunStepAsync(default)) { }
    }

    /// <summary>Waits until running processors have built the blocks of an earlier release's events.</summary>
    public static async Task WaitForBlocksAsync(this TestDatabase database) =>
        await Until.DoneAsync(
            "all blocks are built",
            () =>
                database.ValueAsync<bool>(
                    "SELECT unbuilt_before IS NULL FROM pipeline.internal_event_gaps('-infinity')"
                ),
            isBuilt => isBuilt
        );

    /// <summary>For events that a test has inserted or changed in SQL.</summary>
    public static async Task RebuildBlocksAsync(this TestDatabase database)
    {
        await database.UnbuildBlocksAsync();
        await database.BuildBlocksAsync();
    }

    public static async Task MergeBlocksAsync(this TestDatabase database, bool isBusy = false)
    {
        await using var session = await OpenLiveAsync(database);
        await new BlockMerger(session).RunAsync(isBusy, default);
    }

    /// <summary>Stores a custom event of 1 January 2024 in SQL. It needs <see cref="RebuildBlocksAsync"/>.</summary>
    public static async Task InsertCustomEventAsync(
        this TestDatabase database,
        string tenant,
        string user,
        string project,
        string data
    )
    {
        await using var session = await OpenLiveAsync(database);
        await session.Command("SELECT ensure_week('2024-01-01T12:00Z')").RunAsync(default);
        await session
            .Command(
                """
                INSERT INTO events ("offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id, project_id, value)
                SELECT (SELECT count(*) FROM events), at, at, at, md5($2 || $3 || $4)::uuid, 0, 9, $1, $2, $3,
                    convert_to(json_build_object('event_type', 'custom', 'timestamp', at, 'user_id', $2, 'project_id', $3, 'data', $4::json)::text, 'UTF8')
                FROM (SELECT timestamptz '2024-01-01T12:00Z') AS t (at)
                """,
                tenant,
                user,
                project,
                data
            )
            .RunAsync(default);
    }

    public static async Task<NpgsqlConnection> OpenLiveAsync(this TestDatabase database)
    {
        var session = await database.OpenAsync();
        await session
            .Command("SELECT set_config('search_path', revision || ', pg_catalog', false) FROM control.live")
            .RunAsync(default);
        return session;
    }
}
