using System.Text.RegularExpressions;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Backups;

/// <param name="Erasures">The number of erasures that came after the backup.</param>
/// <param name="Applied">The migrations that are newer than the backup.</param>
/// <param name="IsChecked">Whether the file had a checksum.</param>
sealed record RestoreResult(string Revision, int Erasures, IReadOnlyList<string> Applied, bool IsChecked);

/// <summary>
/// Restores a backup. No revision is live until the last step, so no host uses a partly restored database. After a
/// crash, the same command resumes.
/// </summary>
/// <param name="database">Must not be pooled.</param>
sealed partial class BackupRestorer(
    NpgsqlDataSource database,
    NpgsqlConnectionStringBuilder settings,
    DataCatalog catalog,
    DeadLetterCipher? cipher = null
)
{
    /// <summary>Enough to tell apart two backups with the same file name.</summary>
    const int HashDigits = 16;

    static readonly string Begin = $"BEGIN; SELECT pg_advisory_xact_lock({RestoreTarget.RestoreLock});\n";

    /// <summary>
    /// Removes the records of revisions that are not in the backup, and of the views, which are recreated. The comment
    /// commits with the tables and tells <see cref="RestoreTarget"/> which backup they came from.
    /// </summary>
    const string CleanUp = """
        DELETE FROM control.migrations WHERE schema NOT IN ('control', '{0}');
        COMMENT ON SCHEMA control IS '{1}'; COMMIT;

        """;

    public Action<string> ReportWarning { get; init; } = _ => { };

    /// <summary>Records the restore in the restored audit log, in the final transaction.</summary>
    public Func<NpgsqlConnection, Task> RecordAudit { get; init; } = _ => Task.CompletedTask;

    /// <summary>Whether to drop the current contents of the database that the backup was taken from.</summary>
    public bool Replaces { get; init; }

    /// <param name="listFile">The path of the <see cref="ErasureList"/>, or null to restore without one.</param>
    /// <exception cref="BackupException">The file, the list or the database is not usable.</exception>
    public async Task<RestoreResult> RunAsync(string file, string? listFile, CancellationToken cancellationToken)
    {
        // 1. Check as much as possible first, because a restore is slow.
        var (hash, isChecked) = await BackupFile.VerifyAsync(file, cancellationToken);
        string revision;
        ErasureList list;
        List<RestorePlan> plans = [];
        await using (var target = await RestoreTarget.LockAsync(database, catalog, cancellationToken))
        {
            var tools = new PostgresTools(target.Session, settings, "pipeline-restore");
            revision = await RevisionAsync(tools, file, cancellationToken);
            var id = listFile is not null || Replaces ? await DatabaseIdAsync(tools, file, cancellationToken) : null;
            list = listFile is null ? new("", []) : await ErasureList.ReadAsync(listFile, id, cancellationToken);
            foreach (var step in catalog.Steps<IRestoreStep>())
                plans.Add(await step.PlanAsync(Replaces ? target.Session : null, tools, file, cancellationToken));
            // 2. Restore the tables in one transaction, so a running Ingest sees all of them or none. It also revokes
            // the listed keys, so that they aren't valid for a moment, or until an interrupted restore is resumed.
            var name = $"{Path.GetFileName(file)} {hash[..HashDigits]}";
            if (await target.ClearAsync(name, Replaces ? id : null, listFile is null ? null : list, cancellationToken))
            {
                foreach (var warning in plans.SelectMany(plan => plan.Warnings))
                    ReportWarning(warning);
                var cleanUp = CleanUp.In(revision, name.Replace("'", "''", StringComparison.Ordinal));
                await tools.RestoreAsync(
                    file,
                    Begin,
                    ListedKey.RevokeSql(list.RevokedKeys) + cleanUp,
                    cancellationToken
                );
            }
        }
        // 3. Apply newer migrations and conversions, and create the views.
        var applied = await new Migrations(database) { RestoredRevision = revision }.ApplyAndConvertAsync(
            catalog,
            cancellationToken
        );
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        if (await catalog.CheckDeclaredAsync(session, cancellationToken) is { } error)
            throw new BackupException($"{error} Then run the same command again to finish the restore.");
        await Migrations.RunAsync(session, "ANALYZE", cancellationToken);
        // 4. Repeat later undos. This can't wait for the processors: they would drop a later import of the same events as
        // duplicates. It comes before the erasures, which would keep the ids and submissions of undone events.
        foreach (var step in catalog.Steps<IRestoreStep>())
        {
            await using var own = await database.OpenConnectionAsync(cancellationToken);
            await RevisionSql.UseAsync(own, revision, cancellationToken);
            await step.RepeatAsync(own, catalog, revision, list, cancellationToken);
        }
        // 5. Repeat later erasures, so no host serves erased data. The processors verify them and erase the other
        // stores. A resumed restore may have a newer list, so its keys are revoked again.
        int restored;
        await using (var refresh = await session.BeginTransactionAsync(cancellationToken))
        {
            foreach (var sql in Corrections(revision).Append(ListedKey.RevokeSql(list.RevokedKeys)))
                await Migrations.RunAsync(session, sql, cancellationToken);
            restored = await new ErasureRestorer(session, catalog, revision, cipher).RestoreAsync(
                list.Erasures,
                cancellationToken
            );
            await refresh.CommitAsync(cancellationToken);
        }
        foreach (
            var erasure in await new ErasureRequests(database).PendingAsync(ErasureRequests.Postgres, cancellationToken)
        )
            await new PostgresErasure(database, catalog, cipher: cipher).EraseAsync(erasure, cancellationToken);
        // 6. Make the revision live. This commit completes the restore.
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await Migrations.RunAsync(
            session,
            $"INSERT INTO control.live (revision) VALUES ('{revision}'); COMMENT ON SCHEMA control IS NULL",
            cancellationToken
        );
        foreach (var plan in plans)
            await plan.CompleteAsync(session);
        await RecordAudit(session);
        await transaction.CommitAsync(cancellationToken);
        return new RestoreResult(
            revision,
            restored,
            [.. applied.Where(a => !a.StartsWith("pipeline/", StringComparison.Ordinal))],
            isChecked
        );
    }

    /// <summary>The statements that correct what is outdated in a backup.</summary>
    IEnumerable<string> Corrections(string revision)
    {
        // Like a batch, lock the revision's rows before those in control.
        foreach (var table in catalog.Tables.OrderByDescending(t => t.IsInRevision))
        {
            if (table.RevisionColumn is { } column)
                yield return $"DELETE FROM {table.FullName} WHERE {column} <> '{revision}'";
            if (table.AfterRestore?.SqlFor(table.NameIn(revision)) is { } sql)
                yield return sql;
        }
    }

    static async Task<string> RevisionAsync(PostgresTools tools, string file, CancellationToken cancellationToken)
    {
        var revisions = SchemaName().Matches(await tools.RunAsync("pg_restore", ["--list", file], cancellationToken));
        return revisions is [{ Groups: [_, { Value: not "pipeline" and var revision }] }]
            ? revision
            : throw new BackupException(
                $"{file} is a PostgreSQL dump, but pipeline backup did not write it. Restore it with pg_restore."
            );
    }

    /// <summary>Identifies the backup's database, which the erasure list must match.</summary>
    static async Task<string?> DatabaseIdAsync(PostgresTools tools, string file, CancellationToken cancellationToken)
    {
        var state = await tools.RunAsync(
            "pg_restore",
            ["--data-only", "--schema=control", "--table=tombstone_state", "--file=-", file],
            cancellationToken
        );
        return Key().Match(state) is { Success: true, Groups: [_, var key] }
            ? ErasureList.DatabaseOf(Convert.FromHexString(key.ValueSpan))
            : null;
    }

    /// <summary>
    /// Matches a dump's table of contents. A dump of the whole database also has the schema of the views.
    /// </summary>
    [GeneratedRegex(@" SCHEMA - (rev_\d+|pipeline) ")]
    private static partial Regex SchemaName();

    [GeneratedRegex(@"\\\\x([0-9a-f]{64})\b")]
    private static partial Regex Key();
}
