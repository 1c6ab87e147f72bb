using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// Writes the events of one Kafka partition through the database session that owns the partition. A batch's
/// events, ids, aggregates, dead letters, outcome counts and next offset commit together, and only if no other writer
/// has acquired the partition. See "The transaction" in src/Sinks/README.md.
/// </summary>
sealed class EventWriter(IEventStore store) : IAsyncDisposable
{
    /// <summary>Less than PostgreSQL's <c>deadlock_timeout</c>, so that a shared transaction gives way first.</summary>
    static readonly TimeSpan SharedLockTimeout = TimeSpan.FromMilliseconds(500);

    RecentRows _recentRows = new();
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
        _recentRows = new();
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
    /// Stores the batches of one or more partitions exactly once, in one transaction, in the session of one of them. If
    /// this method throws, nothing was stored, unless COMMIT got no response. Each writer can try again, because its
    /// fence rejects a batch that was committed after all.
    /// </summary>
    /// <param name="isShared">Whether other partitions wait for this transaction, so that it must not wait long.</param>
    /// <returns>The outcome of each batch.</returns>
    /// <exception cref="FencedException">
    /// A partition has another owner, a batch conflicted with a concurrent change, or the commit's outcome is unknown.
    /// </exception>
    public static async Task<BatchOutcome[]> WriteAsync(
        IReadOnlyList<(EventWriter Writer, EventBatch Batch)> batches,
        bool isShared,
        CancellationToken cancellationToken
    )
    {
        var prepared = batches.Select(b => b.Writer.Prepare(b.Batch)).ToArray();
        if (prepared.Any(batch => batch.Fence.Revision != prepared[0].Fence.Revision))
            throw new FencedException("some of the partitions were acquired in an earlier revision");
        var session = batches.MinBy(b => b.Writer.LogId).Writer._session!;
        try
        {
            await RunTransactionAsync(
                session,
                [.. prepared.OrderBy(b => b.Fence.LogId)],
                isShared ? SharedLockTimeout : null,
                cancellationToken
            );
        }
        catch (PostgresException e) when (isShared && e.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            throw new FencedException("one of the partitions has to wait for a lock", e);
        }
        return Array.ConvertAll(prepared, batch => batch.Outcome);
    }

    PartitionBatch Prepare(EventBatch batch)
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
        if (!_session!.IsOpen)
            throw new FencedException("the partition's session was lost");
        batch.Events.ForEach(row => row.LogId = fence.LogId);
        return new PartitionBatch(fence, batch, _recentRows);
    }

    static async Task RunTransactionAsync(
        IEventSession session,
        List<PartitionBatch> batches,
        TimeSpan? lockTimeout,
        CancellationToken cancellationToken
    )
    {
        List<EventRow> events = [.. batches.SelectMany(batch => batch.Batch.Events)];
        await session.EnsureWeeklyTablesAsync(events.Select(e => e.LoggedAtUs), cancellationToken);

        await using var transaction = await session.BeginAsync(batches, cancellationToken);
        // 1. Fence: advance each stored offset, which throws if a writer's epoch or offset is stale. It also locks the
        // partitions' rows, so a new owner must wait or terminate this session. A crash before the commit loses only
        // this transaction, and the next owners read the same offsets again.
        await transaction.AdvanceOffsetsAsync(lockTimeout, cancellationToken);
        // 2. Drop the events that an erasure or an undo covers. An erasure that starts later waits for this
        // transaction, and then deletes the user's rows.
        await transaction.ApplyTombstonesAsync(events, cancellationToken);
        // 3. Insert the event ids into the ledger, and find out which of them were already known.
        var duplicates = new DuplicateDetector(events);
        await transaction.InsertIdsAsync(duplicates, cancellationToken);
        // 4. A known id with the same content is a duplicate. With different content, it is a conflict and becomes a
        // dead letter. This also applies to ids that repeat within the transaction.
        var resolved = duplicates.Resolve();
        batches.ForEach(batch => batch.Resolve(resolved));
        // 5. Some tools report the total time spent on an object. Use the increase as the event's duration.
        await transaction.ApplyRunningTotalsAsync(resolved, cancellationToken);
        // 6. Insert the new events.
        await transaction.InsertEventsAsync(resolved.New, cancellationToken);
        // 7. Add the new events to the aggregates, then write the dead letters and the outcome counts.
        await transaction.UpdateAggregatesAsync(resolved.New, cancellationToken);
        await transaction.RecordOutcomesAsync(cancellationToken);
        // 8. Commit. If the connection is lost here, the outcome is unknown until the partitions are acquired again.
        await transaction.CommitAsync(cancellationToken);
        foreach (var batch in batches)
            (batch.Fence.NextOffset, batch.Batch.Conflicting) = (batch.Batch.NextOffset, batch.Resolved.Conflicting);
    }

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
