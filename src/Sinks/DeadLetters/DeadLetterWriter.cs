using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Outcomes;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.DeadLetters;

/// <summary>
/// Stores dead letters from RabbitMQ and from all consumers except events-postgres. Call it before committing offsets
/// to Kafka. Records of erased users are skipped. The tombstone version stays locked during the write, so a concurrent
/// erasure finds the new rows.
/// </summary>
sealed class DeadLetterWriter(NpgsqlDataSource database, DeadLetterCipher? cipher = null) : IDisposable
{
    readonly DeadLetterCipher _cipher = cipher ?? DeadLetterCipher.None;
    readonly Tombstones _tombstones = new();
    readonly SemaphoreSlim _tombstoneLock = new(1);

    /// <summary>Stores dead letters. An existing dead letter at the same position is left unchanged.</summary>
    public Task WriteAsync(
        ConsumerPartition source,
        IReadOnlyCollection<DeadLetter> deadLetters,
        CancellationToken cancellationToken
    ) =>
        deadLetters.Count == 0
            ? Task.CompletedTask
            : WriteAsync(
                deadLetters,
                toStore => DeadLetterStatement.Insert(source, toStore, _cipher, useControlSchema: true),
                cancellationToken
            );

    /// <summary>
    /// Stores the dead letters of analysis jobs and marks the jobs as failed in the same transaction. A failed job
    /// never runs again, even after a crash, so it can't be both completed and dead-lettered.
    /// </summary>
    /// <param name="owner">The process that ran the jobs. Jobs that have ended or changed owner are skipped.</param>
    /// <returns>The jobs that were not skipped.</returns>
    public async Task<IReadOnlyList<FailedJob>> WriteAsync(
        ConsumerPartition source,
        IReadOnlyCollection<FailedJob> failed,
        string owner,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<FailedJob> recorded = [];
        await WriteAsync(
            async connection =>
            {
                recorded = await FailedJobs.RecordAsync(connection, failed, owner, cancellationToken);
                return [.. recorded.Select(f => f.DeadLetter)];
            },
            toStore => DeadLetterStatement.Insert(source, toStore, _cipher, useControlSchema: true),
            cancellationToken
        );
        return recorded;
    }

    /// <summary>Stores a dead letter from RabbitMQ and marks it as published.</summary>
    /// <returns>False if a dead letter already exists at this position, or if its user was erased.</returns>
    public async Task<bool> WriteReceivedAsync(
        ConsumerPartition source,
        DeadLetter deadLetter,
        CancellationToken cancellationToken
    ) =>
        await WriteAsync(
            [deadLetter],
            toStore => toStore.Select(d => DeadLetterStatement.InsertReceived(source, d, _cipher)),
            cancellationToken
        ) > 0;

    /// <summary>Closes a consumer's dead letters after it has processed their redriven events.</summary>
    public async Task CloseRedrivenAsync(
        string consumer,
        IReadOnlyCollection<RedriveHeader> redriven,
        CancellationToken cancellationToken
    )
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var batch = new NpgsqlBatch(connection);
        batch.BatchCommands.Add(RedriveStatement.CloseDeadLetters(RedriveStatement.ControlSql, consumer, redriven));
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    Task<int> WriteAsync(
        IReadOnlyCollection<DeadLetter> deadLetters,
        Func<List<DeadLetter>, IEnumerable<NpgsqlBatchCommand>> createInserts,
        CancellationToken cancellationToken
    ) => WriteAsync(_ => Task.FromResult(deadLetters), createInserts, cancellationToken);

    async Task<int> WriteAsync(
        Func<NpgsqlConnection, Task<IReadOnlyCollection<DeadLetter>>> getDeadLetters,
        Func<List<DeadLetter>, IEnumerable<NpgsqlBatchCommand>> createInserts,
        CancellationToken cancellationToken
    )
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        var version = await connection
            .Command(Tombstones.ReadVersion + " FOR SHARE")
            .SingleAsync<long>(cancellationToken);
        var toStore = await ApplyErasuresAsync(
            connection,
            version,
            await getDeadLetters(connection),
            cancellationToken
        );
        await using var batch = new NpgsqlBatch(connection);
        foreach (var command in createInserts(toStore))
            batch.BatchCommands.Add(command);
        var written = toStore.Count == 0 ? 0 : await batch.ExecuteNonQueryAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return written;
    }

    async Task<List<DeadLetter>> ApplyErasuresAsync(
        NpgsqlConnection connection,
        long version,
        IReadOnlyCollection<DeadLetter> deadLetters,
        CancellationToken cancellationToken
    )
    {
        // All writers share one tombstone cache. Dead letters are rare, so a single lock is enough.
        await _tombstoneLock.WaitAsync(cancellationToken);
        try
        {
            await _tombstones.RefreshAsync(connection, version, cancellationToken);
            var toStore = deadLetters.Where(d => !_tombstones.Covers(d)).ToList();
            toStore.ForEach(_tombstones.Redact);
            return toStore;
        }
        finally
        {
            _tombstoneLock.Release();
        }
    }

    public void Dispose() => _tombstoneLock.Dispose();
}
