using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Support;

/// <summary>
/// A database with the schema, from which others of this process are copied: to make the schema anew takes ten times as
/// long.
/// </summary>
public sealed class MigratedTemplate : IAsyncDisposable
{
    static readonly Lazy<Task<TestDatabase>> Made = new(MakeAsync);

    static string? _strategy;

    static string Name => $"migrated_{Environment.ProcessId}";

    /// <summary>What follows a new database's name.</summary>
    public static async Task<string> OptionsAsync()
    {
        await Made.Value;
        return _strategy is null ? $"TEMPLATE {Name}" : $"TEMPLATE {Name} STRATEGY {_strategy}";
    }

    static async Task<TestDatabase> MakeAsync()
    {
        var database = await TestDatabase.CreateAsync(Name);
        var settings = new PostgresOptions
        {
            ConnectionString = database.Uri,
            ConnectTimeout = TimeSpan.FromSeconds(30),
        }.Build("pipeline-under-test");
        // Nobody may be connected while it is copied.
        settings.Pooling = false;
        await using var source = Npgsql.NpgsqlDataSource.Create(settings);
        await new Migrations(source).ApplyAsync(CancellationToken.None);
        // Copying files saves writing every page to the WAL, but takes two checkpoints.
        await using var session = await source.OpenConnectionAsync();
        await using var fsync = session.Command("SHOW fsync");
        if (session.PostgreSqlVersion.Major >= 15)
            _strategy = await fsync.ExecuteScalarAsync() is "off" ? "FILE_COPY" : "WAL_LOG";
        return database;
    }

    public async ValueTask DisposeAsync()
    {
        if (Made.IsValueCreated)
            await (await Made.Value).DisposeAsync();
    }
}
