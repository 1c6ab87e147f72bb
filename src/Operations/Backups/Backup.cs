using System.Data;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Backups;

/// <summary>
/// Dumps a snapshot of the live revision and the schema <c>control</c> while events are being stored, so offsets and
/// rows are consistent. Views and replays are left out, because they can be rebuilt.
/// </summary>
/// <param name="report">Receives the reason when the backup takes longer.</param>
/// <param name="retryDelay">
/// How long a migration has before the backup restarts. Default 30 s, which is longer than a host waits between two
/// attempts.
/// </param>
sealed class Backup(
    NpgsqlDataSource database,
    NpgsqlConnectionStringBuilder settings,
    DataCatalog catalog,
    Action<string> report,
    TimeSpan? retryDelay = null
)
{
    const int AttemptsMax = 5;

    /// <summary>A migration waits for a lock for at least a second, so polling can't miss it.</summary>
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(0.3);

    const string Snapshot = """
        SET LOCAL idle_in_transaction_session_timeout = 0; SELECT pg_export_snapshot(), revision FROM control.live
        """;

    /// <summary>Terminates the dump if it blocks the session that holds the migration lock.</summary>
    const string YieldToMigration = """
        SELECT count(pg_terminate_backend(d.pid)) FROM pg_stat_activity d WHERE d.application_name = $1 AND EXISTS (
            SELECT FROM pg_locks a JOIN pg_locks w ON w.pid = a.pid AND NOT w.granted
            WHERE a.locktype = 'advisory' AND a.granted AND (a.classid::bigint << 32 | a.objid::bigint) = $2
                AND d.pid = ANY (pg_blocking_pids(w.pid)))
        """;

    /// <returns>The revision in the backup.</returns>
    /// <exception cref="BackupException">The backup failed and left no file behind.</exception>
    public async Task<string> WriteAsync(string file, CancellationToken cancellationToken)
    {
        var revision = "";
        await BackupFile.WriteAsync(
            file,
            async tempFile => revision = await DumpAsync(tempFile, cancellationToken),
            cancellationToken
        );
        return revision;
    }

    async Task<string> DumpAsync(string file, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            await using (var connection = await database.OpenConnectionAsync(cancellationToken))
            await using (await connection.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellationToken))
            {
                var (snapshot, revision) = await connection
                    .Command(Snapshot)
                    .FirstOrDefaultAsync<(string, string)?>(cancellationToken)
                    ?? throw new BackupException(
                        "No revision is live, because a restore into this database has not finished."
                    );
                // A backup before an upgrade has tables that the migrations of its restore drop.
                string[] dropped = ["revision.named_events", "revision.named_events_gap"];
                // A rollback backs up the tables of a later release. Only that release can restore and check them.
                if (
                    await catalog.CheckDeclaredAsync(connection, cancellationToken, dropped) is { } error
                    && !await Migrations.IsDatabaseNewerAsync(connection, cancellationToken)
                )
                    throw new BackupException(error);
                // A unique application name identifies the dump's session.
                var name = $"pipeline-backup-{Guid.NewGuid():N}"[..24];
                var dump = new PostgresTools(connection, settings, name).RunAsync(
                    "pg_dump",
                    Arguments(snapshot, revision, file),
                    cancellationToken
                );
                var hasYielded = await MonitorAsync(name, dump);
                try
                {
                    await dump;
                    return revision;
                }
                catch (BackupException) when (hasYielded && attempt < AttemptsMax)
                {
                    report("A starting host needs to migrate the schema. The backup was interrupted and will restart.");
                }
            }
            await Task.Delay(retryDelay ?? TimeSpan.FromSeconds(30), TimeProvider.System, cancellationToken);
        }
    }

    /// <summary>Uses the fastest compression. The default takes three times as long and saves only a sixth.</summary>
    IEnumerable<string> Arguments(string snapshot, string revision, string file) =>
        [
            "--format=custom",
            "--compress=1",
            "--no-owner",
            "--no-privileges",
            "--no-unlogged-table-data",
            "--lock-wait-timeout=60000",
            "--no-password",
            $"--snapshot={snapshot}",
            "--schema=control",
            $"--schema={revision}",
            .. catalog.Tables.Where(t => !t.IsBackedUp).Select(t => $"--exclude-table-data={t.NameIn(revision)}"),
            $"--file={file}",
        ];

    /// <summary>A dump locks its tables until it ends, which would block the migration of a starting host.</summary>
    /// <returns>Whether the dump was terminated for a migration.</returns>
    async Task<bool> MonitorAsync(string name, Task dump)
    {
        var hasYielded = false;
        while (await Task.WhenAny(dump, Task.Delay(PollInterval, TimeProvider.System, CancellationToken.None)) != dump)
            try
            {
                var command = database.Command(YieldToMigration, name, Migrations.AdvisoryLock);
                hasYielded |= await command.SingleAsync<long>(CancellationToken.None) > 0;
            }
            catch (NpgsqlException)
            {
                // If the server is unavailable, the dump fails and reports it.
            }
        return hasYielded;
    }
}
