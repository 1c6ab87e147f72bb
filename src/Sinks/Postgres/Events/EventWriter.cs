using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// Writes the events of one Kafka partition through the database session that owns the partition. Each batch is one
/// transaction: its events, ids, aggregates, dead letters, outcome counts and next offset commit together, and only if
/// no other writer has acquired the partition. See "The transaction" in src/Sinks/README.md.
/// </summary>
sealed class EventWriter(IEventStore store) : IAsyncDisposable
{
    IEventSession? _session;
    Fence? _fence;

    public long NextOffset => CurrentFence.NextOffset;

    /// <summary>The partition's id in table <c>offsets</c>.</summary>
    public int LogId => CurrentFence.LogId;

    Fence CurrentFence => _fence ?? throw new InvalidOperationException("the partition has not been acquired");

    /// <summary>Opens a new session and acquires the partition, which fences out all previous owners.</summary>
    /// <returns>The new epoch, the next offset to store, and the crash count of the previous owners.</returns>
    public async Task<Fence> AcquireAsync(
        ConsumerPartition partition,
        PartitionExtent extent,
        CancellationToken cancellationToken
    )
    {
        await CloseAsync();
        _session = await store.OpenAsync(cancellationToken);
        return _fence = await _session.AcquireAsync(partition, extent, cancellationToken);
    }

    /// <inheritdoc cref="IEventSession.MarkRecordAttemptAsync"/>
    public Task MarkRecordAttemptAsync(long offset, CancellationToken cancellationToken) =>
        _session!.MarkRecordAttemptAsync(CurrentFence, offset, cancellationToken);

    /// <inheritdoc cref="IEventSession.MarkRangeAttemptAsync"/>
    public Task MarkRangeAttemptAsync(long endOffset, int tries, CancellationToken cancellationToken) =>
        _session!.MarkRangeAttemptAsync(CurrentFence, endOffset, tries, cancellationToken);

    /// <summary>
    /// Stores the batch exactly once. If this method throws, nothing was stored, unless COMMIT got no response. In that
    /// case, acquire the partition again: the stored offset shows whether the batch was committed.
    /// </summary>
    /// <exception cref="FencedException">
    /// The partition has another owner, the batch conflicted with a concurrent change, or the commit's outcome is
    /// unknown. The caller must acquire the partition again.
    /// </exception>
    public async Task<BatchOutcome> WriteAsync(EventBatch batch, CancellationToken cancellationToken)
    {
        var fence = CurrentFence;
        if (batch.FirstOffset != fence.NextOffset)
            throw new FencedException(
                $"the batch starts at offset {batch.FirstOffset}, but the partition is stored up to {fence.NextOffset}"
            );
        if (batch.Absent < 0)
            throw new InvalidOperationException(
                $"offsets {batch.FirstOffset} to {batch.NextOffset} contain more records than offsets"
            );
        await _session!.EnsureWeeklyTablesAsync(batch.Events.Select(e => e.LoggedAtUs), cancellationToken);

        await using var transaction = await _session.BeginAsync(cancellationToken);
        // 1. Fence: advance the stored offset, which throws if this writer's epoch or offset is stale. It also locks
        // the partition's row, so a new owner must wait or terminate this session. A crash before the commit loses only
        // this transaction, and the next owner reads the same offsets again.
        await transaction.AdvanceOffsetAsync(fence, batch.NextOffset, cancellationToken);
        // 2. Drop the events that an erasure or an undo covers. An erasure that starts later waits for this
        // transaction, and then deletes the user's rows.
        await transaction.ApplyTombstonesAsync(batch, cancellationToken);
        // 3. Insert the event ids into the ledger, and find out which of them were already known.
        var duplicates = new DuplicateDetector(batch.Events);
        await transaction.InsertIdsAsync(fence, duplicates, cancellationToken);
        // 4. A known id with the same content is a duplicate. With different content, it is a conflict and becomes a
        // dead letter. This also applies to ids that repeat within the batch.
        var resolved = duplicates.Resolve();
        // 5. Some tools report the total time spent on an object. Use the increase as the event's duration.
        await transaction.ApplyRunningTotalsAsync(resolved, cancellationToken);
        // 6. Copy the new events straight into their table. A temporary table would write every byte twice.
        await transaction.InsertEventsAsync(fence, resolved.New, cancellationToken);
        // 7. Add the new events to the aggregates, then write the dead letters and the outcome counts.
        await transaction.UpdateAggregatesAsync(fence, resolved.New, cancellationToken);
        await transaction.RecordOutcomesAsync(fence, batch, resolved, cancellationToken);
        // 8. Commit. If the connection is lost here, the outcome is unknown until the partition is acquired again.
        await transaction.CommitAsync(cancellationToken);
        fence.NextOffset = batch.NextOffset;
        batch.Conflicting = resolved.Conflicting;
        var erasedDeadLetters = batch.DeadLetters.Count(letter => letter.IsErased);
        return new BatchOutcome(
            resolved.New.Count,
            resolved.Duplicates.Count,
            batch.DeadLetters.Count - erasedDeadLetters + resolved.Conflicting.Count,
            resolved.Dropped.Count + erasedDeadLetters + batch.Dropped.Count,
            batch.Absent
        );
    }

    /// <inheritdoc cref="IEventSession.VacuumAsync"/>
    public Task VacuumAsync(CancellationToken cancellationToken) => _session!.VacuumAsync(cancellationToken);

    /// <inheritdoc cref="PartitionOwnership.CheckAsync"/>
    public Task CheckAsync(CancellationToken cancellationToken) =>
        _session!.CheckAsync(CurrentFence, cancellationToken);

    /// <summary>Releases the partition if this writer still owns it.</summary>
    public async Task ReleaseAsync(CancellationToken cancellationToken)
    {
        if (_fence is not null && _session is { IsOpen: true })
            await _session.ReleaseAsync(_fence, cancellationToken);
        _fence = null;
    }

    public async ValueTask DisposeAsync() => await CloseAsync();

    async Task CloseAsync()
    {
        _fence = null;
        if (_session is { } session)
            await session.DisposeAsync();
        _session = null;
    }
}
