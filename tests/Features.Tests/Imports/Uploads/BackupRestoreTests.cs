using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

/// <summary>A restore repeats the undos that came after its backup.</summary>
[Slow]
public sealed class BackupRestoreTests : IDisposable
{
    const string Unchanged = "bo,parks,2025-11-04,1\n",
        Eight = Hours + "ada,streets,2025-11-03,8\n" + Unchanged,
        Six = Hours + "ada,streets,2025-11-03,6\n" + Unchanged,
        Entries = "imports/entries";

    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-backups-").FullName;

    /// <summary>Each case has its own tenant, so that they share one backup and one restore.</summary>
    [Fact]
    public async Task Work_that_was_taken_back_after_the_backup_stays_out_and_later_imports_count_once()
    {
        TestServers.NeedsPostgresClient();
        await using var stores = await PipelineUnderTest.CreateAsync(2);
        var processors = stores.LaunchProcessors();
        Assert.Equal(0, (await stores.CommandAsync("Processors", ["--migrate"])).ExitCode);
        await stores.Database.RowsAsync(
            "INSERT INTO control.keys (id, hash, name, role, made_by) VALUES ($1, $2, 'admin', 'admin', 'a test')",
            _ => 0,
            TeamHosts.Keys["admin"].Id,
            TeamHosts.Keys["admin"].Hash
        );
        var ingest = await stores.StartIngestAsync(("Pipeline__Auth__Mode", "Keys"));
        Team Tenant(string name) => new(stores, ingest.Url, name);
        var (replaced, late, corrected, reverted, labels) = (
            Tenant("replaced"),
            Tenant("late"),
            Tenant("corrected"),
            Tenant("reverted"),
            Tenant("labels")
        );

        var first = await replaced.ImportAsync(Eight);
        await corrected.ImportAsync(Eight);
        var sheet = await reverted.ImportAsync(Eight);
        var (earlier, correction) = (await CorrectAsync(reverted, 8.5), await CorrectAsync(reverted, 3));
        await labels.OkAsync("PUT", "label-sources/table");
        var labeled = await labels.ImportAsync("worker,task,label\nada,1,cat\nbo,1,dog", "default_project_id=p");
        await labels.ImportAsync("worker,task,label\nbo,1,dog", "default_project_id=p");
        await RunAsync(stores, "backup", _folder);

        await replaced.ImportAsync(Six, $"replace={first}");
        await late.UndoAsync(await late.ImportAsync(Eight));
        await CorrectAsync(corrected, 5);
        await reverted.UndoAsync(correction);
        await labels.UndoAsync(labeled);
        await processors.StopAsync(TimeSpan.FromSeconds(60));
        string[] restore = ["restore", Directory.GetFiles(_folder, "*.dump").Single(), "--replace"];
        var (exitCode, output) = await stores.CommandAsync("Cli", restore);
        Assert.True(exitCode == 1 && output.Contains("newer than the list", StringComparison.Ordinal), output);
        await RunAsync(stores, "backup", _folder, "--erasures");
        var list = await File.ReadAllTextAsync(Path.Combine(_folder, "erasures.json"));
        Assert.DoesNotMatch("\"(ada|bo)\"|streets|Training", list);

        await RunAsync(stores, restore);
        Assert.Equal(0, await replaced.HoursAsync());
        stores.LaunchProcessors();
        await stores.WaitUntilStoredAsync();

        Assert.Equal(
            (7, 0, 6, 9.5),
            (
                await replaced.HoursAsync(),
                await late.HoursAsync(),
                await corrected.HoursAsync(),
                await reverted.HoursAsync()
            )
        );
        Assert.Equal("undone", Fields(Assert.Single(await replaced.ListAsync("imports")), "state"));
        Assert.Equal("imported", Fields(await reverted.OkAsync("GET", $"imports/{earlier}"), "state"));
        Assert.Empty(await reverted.ListAsync("imports/uncounted"));
        foreach (var table in (string[])["labels", "label_members"])
            Assert.Equal(
                "bo",
                await stores.Database.ValueAsync<string>($"SELECT string_agg(user_id, ' ') FROM pipeline.{table}")
            );

        await replaced.ImportAsync(Six, $"replace={first}");
        await replaced.ImportAsync(Six);
        await late.ImportAsync(Eight);
        Assert.Equal((7, 9), (await replaced.HoursAsync(), await late.HoursAsync()));
        await reverted.UndoAsync(earlier);
        Assert.Equal(9, await reverted.HoursAsync());
        await reverted.UndoAsync(sheet);
        Assert.Equal(0, await reverted.HoursAsync());
    }

    static async Task<string> CorrectAsync(Team team, double hours)
    {
        var row = Assert.Single(await team.ListAsync($"{Entries}?{November}&project_id=streets"));
        return $"{(await team.OkAsync("POST", Entries, Entry(hours, ("replaces", row["id"]))))["id"]}";
    }

    static async Task RunAsync(PipelineUnderTest stores, params string[] arguments)
    {
        var (exitCode, output) = await stores.CommandAsync("Cli", arguments);
        Assert.True(exitCode == 0, output);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
