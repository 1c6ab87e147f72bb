using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Support;

/// <summary>
/// A migrated database that is the template for this process's test databases. Running the migrations takes ten times
/// as long as copying it.
/// </summary>
public sealed class MigratedTemplate : IAsyncDisposable
{
    static readonly Lazy<Task<TestDatabase>> Template = new(CreateTemplateAsync);

    static string? _strategy;

    static string Name => $"migrated_{Environment.ProcessId}";

    /// <summary>Returns the options for CREATE DATABASE that copy the template.</summary>
    public static async Task<string> OptionsAsync()
    {
        await Template.Value;
        return _strategy is null ? $"TEMPLATE {Name}" : $"TEMPLATE {Name} STRATEGY {_strategy}";
    }

    static async Task<TestDatabase> CreateTemplateAsync()
    {
        var database = await TestDatabase.CreateAsync(Name);
        var settings = new PostgresOptions
        {
            ConnectionString = database.Uri,
            ConnectTimeout = TimeSpan.FromSeconds(30),
        }.Build("pipeline-under-test");
        // A template can't be copied while it has connections.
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
        if (Template.IsValueCreated)
            await (await Template.Value).DisposeAsync();
    }
}
