using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Backups;

/// <summary>
/// A temporary folder for one pipeline's backups, with helpers that run the backup and restore commands.
/// </summary>
sealed class BackupFolder(PipelineUnderTest pipeline) : IDisposable
{
    public string Name { get; } = Directory.CreateTempSubdirectory("pipeline-backups-").FullName;

    public string List => Path.Combine(Name, "erasures.json");

    /// <returns>The path of the backup file.</returns>
    public async Task<string> BackUpAsync(params (string Name, string Value)[] settings)
    {
        TestServers.NeedsPostgresClient();
        var (code, output) = await pipeline.CommandAsync("Cli", ["backup", Name], settings);
        Assert.True(code == 0, output);
        return Directory.GetFiles(Name, "*.dump").Order(StringComparer.Ordinal).Last();
    }

    /// <returns>The command's JSON output.</returns>
    public async Task<JsonNode> RestoreAsync(string file, params (string Name, string Value)[] settings)
    {
        var (code, output) = await pipeline.CommandAsync("Cli", ["restore", file, "--json"], settings);
        Assert.True(code == 0, output);
        // Each line of output starts with a timestamp.
        var lines = output.Split('\n').Select(l => l.TrimStart().Split(' ', 2)[^1]);
        return JsonNode.Parse(string.Concat(lines))![0]!;
    }

    /// <summary>Simulates replacing a lost server with one that has an empty database of the same name.</summary>
    public async Task LoseDatabaseAsync()
    {
        var revisions = await pipeline.Database.ValueAsync<string>(
            "SELECT string_agg(nspname, ', ') FROM pg_namespace WHERE nspname LIKE 'rev%'"
        );
        await pipeline.Database.RowsAsync($"DROP SCHEMA control, pipeline, {revisions} CASCADE", _ => 0);
    }

    public void Dispose() => Directory.Delete(Name, recursive: true);
}
