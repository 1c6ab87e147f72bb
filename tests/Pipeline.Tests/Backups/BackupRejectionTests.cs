using System.Runtime.InteropServices;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Backups;

/// <summary>Backup and restore report wrong arguments and missing or damaged files, and change nothing.</summary>
[Slow]
public sealed class BackupRejectionTests
{
    [Fact]
    public async Task Restore_rejects_a_bad_backup_a_bad_erasure_list_and_a_database_that_is_not_empty()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        using var folder = new BackupFolder(pipeline);
        await AssertRejectedAsync(pipeline, "has no Pipeline schema", "backup", folder.Name);
        Assert.Empty(Directory.GetFiles(folder.Name));
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        // The rows that a host creates when it starts on an empty database don't prevent a restore.
        var file = await folder.BackUpAsync();
        await folder.RestoreAsync(file);

        await pipeline.Database.RowsAsync(
            "INSERT INTO control.names (tenant, kind, id, name) VALUES ('default', 'user', 'ann', 'Ann')",
            _ => 0
        );
        await AssertRejectedAsync(pipeline, "is not empty: it has rows in control.names", "restore", file);
        Assert.Equal(1, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.names"));
        await folder.LoseDatabaseAsync();

        var list = await File.ReadAllTextAsync(folder.List);
        await File.WriteAllTextAsync(
            folder.List,
            list.Replace("\"database\": \"", "\"database\": \"0", StringComparison.Ordinal)
        );
        await AssertRejectedAsync(pipeline, "list of another database", "restore", file);
        await File.WriteAllTextAsync(folder.List, list[..^10]);
        await AssertRejectedAsync(pipeline, "is not a valid erasure list", "restore", file);
        File.Delete(folder.List);
        await AssertRejectedAsync(pipeline, "does not exist. Restoring without it", "restore", file);

        var bytes = await File.ReadAllBytesAsync(file);
        bytes[^(bytes.Length / 3)] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
        await AssertRejectedAsync(pipeline, "is damaged", "restore", file, "--without-erasures");
        await File.WriteAllBytesAsync(file, bytes[..(bytes.Length / 2)]);
        File.Delete(file + ".sha256");
        await AssertRejectedAsync(pipeline, "pg_restore failed", "restore", file, "--without-erasures");
        await File.WriteAllTextAsync(file, "SELECT 1;");
        await AssertRejectedAsync(pipeline, "is not a backup", "restore", file, "--without-erasures");
        await AssertRejectedAsync(pipeline, "does not exist", "restore", file + "x");
        await AssertRejectedAsync(
            pipeline,
            "pipeline backup did not write it",
            "restore",
            Repository.Fixture("format-1/postgres.dump"),
            "--without-erasures"
        );
    }

    [Fact]
    public async Task Replace_overwrites_only_the_database_that_the_backup_was_taken_from()
    {
        const string AddName = "INSERT INTO control.names (tenant, kind, id, name) VALUES ('default', 'user', $1, $1)",
            Names = "SELECT string_agg(id, ',' ORDER BY id) FROM control.names";
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        using var folder = new BackupFolder(pipeline);
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        await pipeline.Database.RowsAsync(AddName, _ => 0, "before");
        var file = await folder.BackUpAsync();
        await pipeline.Database.RowsAsync(AddName, _ => 0, "later");

        await pipeline.Database.RowsAsync(
            "INSERT INTO control.erasures (erasure_id, tenant, user_hash, requested_at, finished_at) "
                + "VALUES (gen_random_uuid(), 'default', sha256('eve'), now(), now())",
            _ => 0
        );
        await AssertRejectedAsync(pipeline, "newer than the list", "restore", file, "--replace");
        Assert.Equal("before,later", await pipeline.Database.ValueAsync<string>(Names));
        Assert.Equal(0, (await pipeline.CommandAsync("Cli", ["backup", folder.Name, "--erasures"])).ExitCode);

        var (exitCode, output) = await pipeline.CommandAsync("Cli", ["restore", file, "--replace"]);
        Assert.True(exitCode == 0, output);
        Assert.Equal(1, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.erasures"));
        Assert.Equal("before", await pipeline.Database.ValueAsync<string>(Names));

        await folder.LoseDatabaseAsync();
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        await pipeline.Database.RowsAsync(AddName, _ => 0, "other");
        await AssertRejectedAsync(pipeline, "is not empty", "restore", file, "--replace");
        Assert.Equal("other", await pipeline.Database.ValueAsync<string>(Names));
    }

    [Fact]
    public async Task Backup_fails_and_leaves_no_partial_file_without_pg_dump_a_folder_or_a_server()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        using var folder = new BackupFolder(pipeline);
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        var file = Path.GetTempFileName();
        await AssertRejectedAsync(pipeline, file, "backup", file);
        File.Delete(file);
        // This PATH contains only .NET, so pg_dump isn't found.
        var path = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
        var (code, output) = await pipeline.CommandAsync("Cli", ["backup", folder.Name], ("PATH", path));
        Assert.Equal(1, code);
        Assert.Contains("postgresql-client", output, StringComparison.Ordinal);
        Assert.Equal([folder.List], Directory.GetFiles(folder.Name));
        (code, output) = await pipeline.CommandAsync("Cli", ["backup"]);
        Assert.Equal(2, code);
        (code, output) = await pipeline.CommandAsync(
            "Cli",
            [
                "backup",
                folder.Name,
                "--Pipeline:Postgres:ConnectionString=postgres://pipeline:secret@127.0.0.1:1/pipeline",
            ]
        );
        Assert.Equal(3, code);
        Assert.DoesNotContain("secret", output, StringComparison.Ordinal);
    }

    static async Task AssertRejectedAsync(PipelineUnderTest pipeline, string message, params string[] args)
    {
        var (code, output) = await pipeline.CommandAsync("Cli", args);
        Assert.True(
            code == 1 && output.Contains(message, StringComparison.Ordinal),
            $"{code}, not \"{message}\":\n{output}"
        );
    }
}
