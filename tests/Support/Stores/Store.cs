using Npgsql;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Support;

/// <summary>One test's migrated database, with event writers that own its partitions.</summary>
public sealed class Store : IAsyncDisposable
{
    static int _instances;

    readonly List<EventWriter> _writers = [];

    Store(TestDatabase database)
    {
        Database = database;
        var settings = new PostgresOptions
        {
            ConnectionString = database.Uri,
            ConnectTimeout = TimeSpan.FromSeconds(30),
        }.Build("pipeline-under-test");
        settings.MaxPoolSize = 12;
        Pool = TestDatabase.CreateDataSource(settings);
        settings.Pooling = false;
        Sessions = TestDatabase.CreateDataSource(settings);
    }

    public TestDatabase Database { get; }

    public NpgsqlDataSource Pool { get; }

    /// <summary>Unpooled connections, as in the consumer, where each partition owner has one session.</summary>
    public NpgsqlDataSource Sessions { get; }

    internal WorkSessions Work => new(Sessions, SchemaReady.Completed);

    /// <param name="server">A server other than the shared one.</param>
    public static Task<Store> EmptyAsync(string? server = null) => CreateStoreAsync(server, "");

    static async Task<Store> CreateStoreAsync(string? server, string options) =>
        new(
            await TestDatabase.CreateAsync(
                $"sinks_{Environment.ProcessId}_{Interlocked.Increment(ref _instances)}",
                server,
                options
            )
        );

    public static async Task<Store> MigratedAsync(string? server = null)
    {
        if (server is null)
            return await CreateStoreAsync(null, await MigratedTemplate.OptionsAsync());
        var store = await EmptyAsync(server);
        await new Migrations(store.Pool).ApplyAsync(TestContext.Current.CancellationToken);
        return store;
    }

    /// <summary>
    /// Creates a revision as an older version would have, with only the migrations before <paramref name="file"/>.
    /// </summary>
    public async Task CreateRevisionBeforeAsync(string revision, string file)
    {
        const string folder = "Pipeline.Sinks.Postgres.Schema.Revision.";
        await ExecuteAsync($"CREATE SCHEMA {revision}");
        var files = typeof(Migrations)
            .Assembly.GetManifestResourceNames()
            .Order(StringComparer.Ordinal)
            .Where(n => n.StartsWith(folder, StringComparison.Ordinal));
        foreach (var resource in files.TakeWhile(n => string.CompareOrdinal(n, folder + file) < 0))
        {
            using var reader = new StreamReader(typeof(Migrations).Assembly.GetManifestResourceStream(resource)!);
            var sql = await reader.ReadToEndAsync();
            await ExecuteAsync($"BEGIN; SET LOCAL search_path = {revision}, pg_catalog; {sql}; COMMIT");
            await ExecuteAsync(
                """
                INSERT INTO control.migrations
                SELECT $1, version, name, sha256 FROM control.migrations WHERE schema = 'rev_1' AND name = $2
                """,
                revision,
                resource[folder.Length..]
            );
        }
    }

    internal static ConsumerPartition PartitionOf(int partition = 0, string topicId = "topic-id") =>
        new("events-postgres", "efficiency.events", topicId, partition);

    internal EventWriter Writer(string owner = "one", Action<WriteFailpoint>? armed = null, bool acceptNewLogs = false)
    {
        var writer = new EventWriter(
            new PostgresEventStore(
                Sessions,
                new PartitionOwnership(new OwnershipRules(owner, acceptNewLogs, "topic-tenant")),
                armed
            )
        );
        _writers.Add(writer);
        return writer;
    }

    internal async Task<EventWriter> AcquireWriterAsync(
        int partition = 0,
        string owner = "one",
        long start = 0,
        long end = 1_000_000,
        Action<WriteFailpoint>? armed = null
    )
    {
        var writer = Writer(owner, armed);
        await writer.AcquireAsync(
            PartitionOf(partition),
            new PartitionExtent(start, end),
            TestContext.Current.CancellationToken
        );
        return writer;
    }

    public Task<long> CountAsync(string from) => Database.ValueAsync<long>($"SELECT count(*) FROM {from}");

    public Task ExecuteAsync(string sql, params object[] values) => Database.RowsAsync(sql, _ => 0, values);

    /// <summary>
    /// Asserts the conservation invariant, and that events, ledger, dead letters and activity agree with it.
    /// </summary>
    public async Task AssertConservedAsync()
    {
        Assert.Equal(0, await CountAsync("pipeline.conservation WHERE difference <> 0"));
        var outcomes = await Database.OutcomesAsync();
        Assert.Equal(outcomes.Stored, await CountAsync("pipeline.events"));
        Assert.Equal(outcomes.Stored, await CountAsync("pipeline.event_ledger"));
        Assert.Equal(
            outcomes.DeadLettered,
            await Database.ValueAsync<long>("SELECT coalesce(sum(attempts), 0)::bigint FROM pipeline.dead_letters")
        );
        Assert.Equal(
            outcomes.Stored,
            await Database.ValueAsync<long>("SELECT coalesce(sum(events), 0)::bigint FROM pipeline.activity")
        );
        Assert.Equal(
            0,
            await CountAsync(
                "(SELECT tenant, event_id FROM pipeline.events EXCEPT SELECT tenant, event_id FROM pipeline.event_ledger) AS unknown"
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var writer in _writers)
            await writer.DisposeAsync();
        await Sessions.DisposeAsync();
        await Pool.DisposeAsync();
        await Database.DisposeAsync();
    }
}
