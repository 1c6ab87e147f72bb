using Npgsql;
using Pipeline.Cli.Hosts;
using Pipeline.Features;
using Pipeline.Operations.Audit;
using Pipeline.Operations.Backups;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline backup</c> and <c>pipeline restore</c>: back up and restore the database.</summary>
static class BackupCommands
{
    const string Extension = ".dump";

    static readonly Argument<string> Destination = new("FOLDER|FILE.dump")
    {
        Description = "The file to write, or a folder in which to create a file with a timestamp in its name",
    };

    static readonly Argument<string> Source = new("FILE.dump") { Description = "A file written by pipeline backup" };

    static readonly Option<bool> ErasuresOnly = new("--erasures")
    {
        Description =
            $"Only update the list of erasures, revoked keys and undos, {ErasureList.FileName}. Schedule this to run every few minutes",
    };

    static readonly Option<string> ErasuresFile = new("--erasures")
    {
        Description = $"The list of erasures. Default: {ErasureList.FileName} in the backup's folder",
    };

    static readonly Option<bool> WithoutErasures = new("--without-erasures")
    {
        Description =
            "Restore without the list of erasures. This brings back the users, keys and imports that were erased, revoked or undone after the backup",
    };

    static readonly Option<bool> Replace = new("--replace")
    {
        Description =
            "Restore into the database that the backup was taken from, and delete its current data. Stop both hosts and make a new backup first",
    };

    public static Command CreateBackup(HostSettings settings)
    {
        var backup = new Command(
            "backup",
            "Backs up the PostgreSQL database to a file while Pipeline keeps running. Uses the hosts' settings. Example: pipeline backup /var/backups/pipeline"
        )
        {
            Arguments = { Destination },
            Options = { ErasuresOnly, Listing.Json },
        };
        backup.SetAction(
            (parsed, cancellationToken) =>
                settings.WithDatabaseAsync("pipeline-backup", database =>
                    BackupAsync(parsed, database, cancellationToken)
                )
        );
        return backup;
    }

    public static Command CreateRestore(HostSettings settings)
    {
        var restore = new Command(
            "restore",
            "Restores a backup into an empty database. Uses the hosts' settings. Example: pipeline restore /var/backups/pipeline/pipeline-20260301T020000Z.dump"
        )
        {
            Arguments = { Source },
            Options = { ErasuresFile, WithoutErasures, Replace, Listing.Json },
        };
        restore.SetAction(
            (parsed, cancellationToken) =>
                settings.WithDatabaseAsync("pipeline-restore", database =>
                    RestoreAsync(parsed, database, cancellationToken)
                )
        );
        return restore;
    }

    static async Task<int> BackupAsync(ParseResult parsed, HostDatabase hostDb, CancellationToken cancellationToken)
    {
        var destination = Path.GetFullPath(parsed.GetValue(Destination)!);
        var isFile = !Directory.Exists(destination) && destination.EndsWith(Extension, StringComparison.Ordinal);
        var folder = isFile ? Path.GetDirectoryName(destination)! : destination;
        PrivateFolder.Create(folder);
        var database = hostDb.Source;
        // Write the erasure list first, to fail early if the folder belongs to another database. The list is written
        // again after the dump.
        var erasures = await ErasureList.WriteAsync(database, folder, cancellationToken);
        var result = new JsonObject { ["file"] = Path.Combine(folder, ErasureList.FileName), ["erasures"] = erasures };
        if (!parsed.GetValue(ErasuresOnly))
        {
            var time = TimeProvider.System.GetUtcNow().ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
            var file = isFile ? destination : Path.Combine(folder, $"pipeline-{time}{Extension}");
            var entry = await TryAuditAsync(hostDb, file, cancellationToken);
            var revision = await new Backup(
                database,
                hostDb.Settings,
                AllFeatures.Catalog,
                Console.Error.WriteLine
            ).WriteAsync(file, cancellationToken);
            if (entry is { } entryId)
                await hostDb.RecordSuccessAsync(entryId);
            result = new JsonObject
            {
                ["file"] = file,
                ["erasures"] = await ErasureList.WriteAsync(database, folder, cancellationToken),
                ["bytes"] = new FileInfo(file).Length,
                ["revision"] = revision,
            };
        }
        Listing.Write(
            parsed,
            [result],
            ("file", "file"),
            ("bytes", "bytes"),
            ("revision", "revision"),
            ("erasures", "erasures")
        );
        return CommandLine.Success;
    }

    /// <summary>
    /// Records the backup in the audit log. A failure doesn't prevent the backup, because the database may be read-only
    /// or have the schema of an earlier release.
    /// </summary>
    static async Task<long?> TryAuditAsync(HostDatabase hostDb, string file, CancellationToken cancellationToken)
    {
        try
        {
            return await hostDb.Audit.RecordAsync(HostDatabase.CreateAuditEntry("backup", file), cancellationToken);
        }
        catch (Exception e) when (e is PostgresException or AuditKeyMissingException)
        {
            Console.Error.WriteLine($"pipeline: the backup could not be recorded in the audit log: {e.Message}");
            return null;
        }
    }

    static async Task<int> RestoreAsync(ParseResult parsed, HostDatabase hostDb, CancellationToken cancellationToken)
    {
        var file = Path.GetFullPath(parsed.GetValue(Source)!);
        var erasuresFile = parsed.GetValue(ErasuresFile)
            ?? Path.Combine(Path.GetDirectoryName(file)!, ErasureList.FileName);
        var skipErasures = parsed.GetValue(WithoutErasures);
        if (File.Exists(file) && !skipErasures && !File.Exists(erasuresFile))
            throw new BackupException(
                $"The list of erasures {erasuresFile} does not exist. Restoring without it would bring back users who were erased after the backup, revoked keys and undone imports. Specify its path with --erasures, or use --without-erasures to restore anyway."
            );
        var restored = await new BackupRestorer(hostDb.Source, hostDb.Settings, AllFeatures.Catalog, hostDb.Cipher)
        {
            Replaces = parsed.GetValue(Replace),
            ReportWarning = warning => Console.Error.WriteLine($"pipeline: {TerminalText.Escape(warning)}"),
            RecordAudit = session =>
                hostDb.Audit.RecordAsync(
                    session,
                    HostDatabase.CreateAuditEntry("restore", file) with
                    {
                        Status = 200,
                    },
                    cancellationToken
                ),
        }.RunAsync(file, skipErasures ? null : erasuresFile, cancellationToken);
        if (!restored.IsChecked)
            Console.Error.WriteLine(
                $"pipeline: the backup's checksum was not verified because {file}.sha256 does not exist"
            );
        Listing.Write(
            parsed,
            [
                new JsonObject
                {
                    ["database"] = hostDb.Settings.Database,
                    ["revision"] = restored.Revision,
                    ["erasures"] = restored.Erasures,
                    ["migrations"] = restored.Applied.Count,
                },
            ],
            ("database", "database"),
            ("revision", "revision"),
            ("erasures", "erasures"),
            ("migrations", "migrations")
        );
        return CommandLine.Success;
    }
}
