using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// Writes one log's events through one session that owns it. A batch is one transaction: rows, ledger, aggregates,
/// dead letters, outcomes and offset are committed together or not at all, and only under the epoch that this writer
/// holds.
/// </summary>
sealed class EventWriter(IEventStore store) : IAsyncDisposable
{
    IEventSession? _session;
    Fence? _fence;

    public long NextOffset => Owned.NextOffset;

    public int LogId => Owned.LogId;

    Fence Owned => _fence ?? throw new InvalidOperationException("the partition has not been acquired");

    /// <summary>Opens a new session, which alone may write from now on, and takes the log over.</summary>
    /// <returns>Where the log stands and what became of its last owners.</returns>
    public async Task<Fence> AcquireAsync(ConsumerPartition log, PartitionExtent extent, CancellationToken stop)
    {
        await CloseAsync();
        _session = await store.OpenAsync(stop);
        return _fence = await _session.AcquireAsync(log, extent, stop);
    }

    /// <summary>Commits that the record at this offset is about to be read, before anything reads it.</summary>
    public Task MarkTryingAsync(long offset, CancellationToken stop) => _session!.MarkTryingAsync(Owned, offset, stop);

    /// <summary>Commits that all records before this offset are about to be read together.</summary>
    /// <inheritdoc cref="CrashMarks.MarkTryingBeforeAsync"/>
    public Task MarkTryingBeforeAsync(long before, int tries, CancellationToken stop) =>
        _session!.MarkTryingBeforeAsync(Owned, before, tries, stop);

    /// <summary>
    /// Stores the batch exactly once. After an exception nothing of it is stored, except that a lost COMMIT is unknown:
    /// acquire again, and the offset tells.
    /// </summary>
    /// <exception cref="FencedException">Another owner has the log, or the commit's outcome is unknown.</exception>
    public async Task<BatchOutcome> WriteAsync(EventBatch batch, CancellationToken stop)
    {
        var fence = Owned;
        if (batch.From != fence.NextOffset)
            throw new FencedException(
                $"the batch starts at offset {batch.From}, but the partition is stored up to {fence.NextOffset}"
            );
        if (batch.Absent < 0)
            throw new InvalidOperationException(
                $"offsets {batch.From} to {batch.Next} contain more records than offsets"
            );
        await _session!.MakeRoomAsync(batch.Events.Select(e => e.LoggedAtUs), stop);

        await using var transaction = await _session.BeginAsync(stop);
        // 1. The fence raises under an old epoch or offset. From here on the log's row is locked, so that another owner
        // waits or ends this session. A crash up to the commit loses the transaction and nothing else: the next owner
        // reads the same offsets again.
        await transaction.AdvanceAsync(fence, batch.Next, stop);
        // 2. What a tombstone covers is dropped; an erasure that commits its tombstone later waits for this
        // transaction and deletes its rows.
        await transaction.IsolateAsync(batch, stop);
        // 3. The ledger takes the ids that are new and tells those that were known.
        var ids = new Duplicates(batch.Events);
        await transaction.EnterIdsAsync(fence, ids, stop);
        // 4. Ids alike, contents alike? Within a batch, too.
        var resolved = ids.Resolve();
        // 5. Some tools tell how long an object took in all: what that grew by is the duration that counts.
        await transaction.GrowAsync(resolved, stop);
        // 6. Rows of new ids only, straight into their table: a detour over a temporary one costs every byte twice
        // (docs/architecture.md).
        await transaction.AddRowsAsync(fence, resolved.New, stop);
        // 7. Aggregates of new ids only, dead letters, outcomes.
        await transaction.AddActivityAsync(fence, resolved.New, stop);
        await transaction.AddOutcomesAsync(fence, batch, resolved, stop);
        // 8. A connection lost here leaves the outcome open; the offsets row decides when the log is acquired again.
        await transaction.CommitAsync(stop);
        fence.NextOffset = batch.Next;
        batch.Conflicting = resolved.Conflicting;
        var erased = batch.DeadLetters.Count(l => l.IsErased);
        return new BatchOutcome(
            resolved.New.Count,
            resolved.Repeated.Count,
            batch.DeadLetters.Count - erased + resolved.Conflicting.Count,
            resolved.Dropped.Count + erased + batch.Dropped.Count,
            batch.Absent
        );
    }

    /// <inheritdoc cref="IEventSession.TendAsync"/>
    public Task TendAsync(CancellationToken stop) => _session!.TendAsync(stop);

    /// <inheritdoc cref="PartitionOwnership.CheckAsync"/>
    public Task CheckAsync(CancellationToken cancellationToken) => _session!.CheckAsync(Owned, cancellationToken);

    /// <summary>Gives the log up, if this writer still holds it.</summary>
    public async Task ReleaseAsync(CancellationToken stop)
    {
        if (_fence is not null && _session is { IsOpen: true })
            await _session.ReleaseAsync(_fence, stop);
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
