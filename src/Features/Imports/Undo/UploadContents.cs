using Pipeline.Sinks.Undo;

namespace Pipeline.Features.Imports.Undo;

/// <summary>Records which events an upload contains, so that an undo of another upload keeps them.</summary>
static class UploadContents
{
    const string LockKey = "hashtextextended('pipeline.uploads.' || $1, 0)";

    /// <summary>Blocks all uploads of tenant <c>$1</c> from adding events until the transaction ends.</summary>
    public const string Lock = $"SELECT pg_advisory_xact_lock({LockKey})";

    static readonly string Insert = $"""
        INSERT INTO control.import_events (import_id, event_ids, days)
        SELECT import_id, $2, $3 FROM control.imports i WHERE import_id = $1
            AND NOT EXISTS (SELECT FROM control.undos u WHERE u.import_id = $1 AND u.state <> 'rejected')
            AND NOT EXISTS (SELECT FROM control.undos u WHERE u.state = 'pending' AND u.tenant = i.tenant
                AND (u.occurred_from IS NOT NULL AND u.source = i.source OR u.event_ids && $2))
            AND NOT EXISTS (SELECT FROM unnest($2::uuid[]) AS e (id)
                WHERE i.received_at <= ({UndoneEvents.ReadLatest})
                    AND {UndoneEvents.Covers("i.tenant", "e.id", "i.received_at")})
        """;

    /// <summary>
    /// Adds event ids to an upload, waiting for any running undo. Call it before looking up the ids in the ledger.
    /// </summary>
    /// <param name="times">The times of the events.</param>
    /// <returns>
    /// False if the upload or one of the events was undone since the upload started, or if a pending undo may remove
    /// the events even though this upload contains them.
    /// </returns>
    public static async Task<bool> TryAddAsync(
        NpgsqlDataSource database,
        string tenant,
        Guid importId,
        Guid[] ids,
        IEnumerable<DateTimeOffset> times,
        CancellationToken cancellationToken
    )
    {
        DateOnly[] days = [.. times.Select(time => DateOnly.FromDateTime(time.UtcDateTime)).Distinct()];
        await using var batch = database.CreateBatch();
        batch.Timeout = 60;
        batch.BatchCommands.Add(SqlCommands.BatchCommand($"SELECT pg_advisory_xact_lock_shared({LockKey})", tenant));
        batch.BatchCommands.Add(SqlCommands.BatchCommand(Insert, importId, ids, days));
        return await batch.ExecuteNonQueryAsync(cancellationToken) == 1;
    }
}
