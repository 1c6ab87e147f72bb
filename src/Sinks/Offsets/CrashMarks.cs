namespace Pipeline.Sinks.Offsets;

/// <summary>
/// Marks in PostgreSQL which records a partition's owner is about to read, so that after a crash the next owner can
/// narrow down the poison record.
/// </summary>
static class CrashMarks
{
    /// <summary>After this many consecutive crashes, records are marked before they are read.</summary>
    public const int CrashesBeforeMarking = 1;

    /// <summary>
    /// If this many consecutive owners read the marked records and then crash, the write is suspected too. Records then
    /// stay marked until they are stored.
    /// </summary>
    public const int CrashesBeforeSuspectingWrites = 4;

    /// <summary>After this many consecutive crashes, records are read in small groups.</summary>
    public const int CrashesBeforeSplitting = 2;

    /// <summary>After this many consecutive crashes, records are read one at a time.</summary>
    public const int CrashesBeforeIsolation = 3;

    /// <summary>
    /// Marks the single record that is about to be read. For a new record, the crash count restarts at
    /// <see cref="CrashesBeforeIsolation"/>, so every record gets the same number of attempts.
    /// </summary>
    /// <exception cref="FencedException">The partition has another owner.</exception>
    public static Task MarkRecordAsync(
        NpgsqlConnection session,
        Fence fence,
        long offset,
        CancellationToken cancellationToken
    ) =>
        MarkAsync(
            session,
            fence,
            "tries = CASE WHEN trying = $3 THEN tries ELSE $4 END, trying = $3",
            offset,
            CrashesBeforeIsolation,
            cancellationToken
        );

    /// <summary>Marks all records before an offset as about to be read together.</summary>
    /// <param name="crashCount">
    /// The crash threshold of the current read mode, so that one more crash selects the next, narrower mode.
    /// </param>
    /// <exception cref="FencedException">The partition has another owner.</exception>
    public static Task MarkRangeAsync(
        NpgsqlConnection session,
        Fence fence,
        long endOffset,
        int crashCount,
        CancellationToken cancellationToken
    ) =>
        MarkAsync(
            session,
            fence,
            "trying_before = $3, tries = $4, trying = NULL",
            endOffset,
            crashCount,
            cancellationToken
        );

    /// <summary>
    /// Writes a mark with an asynchronous commit, which is ten times faster. A mark only has to outlive this process.
    /// If PostgreSQL crashes too and loses the mark, one crash goes uncounted. The transaction is explicit because the
    /// update may wait for an erasure's lock. If this process dies during that wait, it hasn't read the records, so the
    /// mark must roll back.
    /// </summary>
    static async Task MarkAsync(
        NpgsqlConnection session,
        Fence fence,
        string setClause,
        long offset,
        int crashCount,
        CancellationToken cancellationToken
    )
    {
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await using var command = session.Command(
            $"""
            UPDATE offsets SET {setClause}, trying_epoch = $2
            WHERE log_id = $1 AND epoch = $2 AND closed_at IS NULL
                AND set_config('synchronous_commit', 'off', true) = 'off'
            """,
            fence.LogId,
            fence.Epoch,
            offset,
            crashCount
        );
        if (await command.ExecuteNonQueryAsync(cancellationToken) != 1)
            throw new FencedException($"{fence.Source} has another owner");
        await transaction.CommitAsync(cancellationToken);
    }
}
