using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>One batch's transaction, statement by statement.</summary>
sealed class SimulatedTransaction(SimulatedSession session, SimulatedStore store, World world) : IEventTransaction
{
    bool _committed;

    public Task AdvanceOffsetAsync(Fence fence, long nextOffset, CancellationToken cancellationToken) =>
        session.ExecuteAsync(
            async () =>
            {
                var row = session.RowOf(fence);
                await session.LockAsync(row);
                var epochHolds = (row.Epoch == fence.Epoch && !row.Closed) || world.Bug == Bug.FenceWithoutEpoch;
                if (!epochHolds || row.Next != fence.NextOffset || nextOffset <= fence.NextOffset)
                {
                    // If the epoch matches, so does the offset. The offset comparison is redundant for any writer that
                    // respects the epoch.
                    world.Cover(Transition.FencedByEpoch);
                    if (session.Process.WasStopped)
                        world.Cover(Transition.ZombieWriteRefused);
                    throw SimulatedStore.Failure(PostgresFaults.FencedSqlState);
                }
                Change(row, fence, () => (row.Next, row.Tries, row.Trying) = (nextOffset, 0, null));
                if (world.Bug == Bug.OffsetBeforeRows)
                {
                    session.Commit();
                    session.InTransaction = true;
                }
                return true;
            },
            cancellationToken
        );

    public async Task InsertIdsAsync(Fence fence, DuplicateDetector duplicates, CancellationToken cancellationToken)
    {
        if (duplicates.FirstOccurrences.Count == 0 || world.Bug == Bug.LedgerNotAsked)
            return;
        var row = session.RowOf(fence);
        var inKeyOrder = duplicates.FirstOccurrences.OrderBy(f => f.EventId).ToList();
        if (
            session.ExpectNew
            && await session.ExecuteAsync(() => session.InsertAllIdsAsync(row, inKeyOrder), cancellationToken)
        )
            return;
        var fresh = await session.ExecuteAsync(() => session.InsertNewIdsAsync(row, inKeyOrder), cancellationToken);
        session.ExpectNew = fresh == duplicates.FirstOccurrences.Count;
        if (!session.ExpectNew)
            await session.ExecuteAsync(
                () =>
                {
                    session.CompareKnown(row, duplicates);
                    return Task.FromResult(true);
                },
                cancellationToken
            );
        if (fresh + duplicates.KnownCount != duplicates.FirstOccurrences.Count)
            throw new FencedException("an id left the ledger between two statements");
    }

    /// <summary>Erasures aren't simulated.</summary>
    public Task ApplyTombstonesAsync(EventBatch batch, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>No simulated event reports a running total.</summary>
    public Task ApplyRunningTotalsAsync(ResolvedEvents resolved, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    /// <summary>
    /// Runs in two steps. A process that is suspended between them is inside COPY, where no idle timeout ends its
    /// session.
    /// </summary>
    public async Task InsertEventsAsync(Fence fence, List<EventRow> rows, CancellationToken cancellationToken)
    {
        if (rows.Count == 0)
            return;
        if (rows.Find(r => r.Tool == SimulatedEvents.LethalTool) is { } lethal && !session.Process.Actor.Ended)
        {
            world.Cover(Transition.KilledByWriting);
            session.Process.KillBy([.. lethal.Value]);
        }
        await session.ExecuteAsync(() => Task.FromResult(true), cancellationToken, copying: true);
        await session.ExecuteAsync(
            () =>
            {
                if (rows.Exists(r => r.Tool == "refused"))
                {
                    world.Cover(rows.Count == 1 ? Transition.RefusedAlone : Transition.Halved);
                    throw SimulatedStore.Failure(PostgresErrorCodes.UntranslatableCharacter);
                }
                var row = session.RowOf(fence);
                Change(row, fence, () => world.Checker.Stored(row, rows));
                return Task.FromResult(true);
            },
            cancellationToken
        );
    }

    public Task UpdateAggregatesAsync(Fence fence, List<EventRow> rows, CancellationToken cancellationToken)
    {
        var row = session.RowOf(fence);
        return rows.Count == 0
            ? Task.CompletedTask
            : RunStatementAsync(
                () =>
                    Change(row, fence, () =>
                        row.Activity = (
                            row.Activity.Events + rows.Count,
                            row.Activity.DurationMs + rows.Sum(r => r.DurationMs)
                        )
                    ),
                cancellationToken
            );
    }

    public Task RecordOutcomesAsync(
        Fence fence,
        EventBatch batch,
        ResolvedEvents resolved,
        CancellationToken cancellationToken
    )
    {
        var row = session.RowOf(fence);
        return RunStatementAsync(() => Change(row, fence, () =>
                {
                    world.Checker.Read(row, batch);
                    foreach (var deadLetter in batch.DeadLetters)
                        world.Checker.DeadLetterStored(row, deadLetter.Offset, deadLetter.Fault);
                    foreach (var conflict in resolved.Conflicting)
                        world.Checker.DeadLetterStored(
                            row,
                            conflict.Offset,
                            new EventFault(FaultReason.ConflictingDuplicate, "event_id")
                        );
                    row.Stored += resolved.New.Count;
                    row.Duplicates += resolved.Duplicates.Count;
                    row.DeadLettered += batch.DeadLetters.Count + resolved.Conflicting.Count;
                    row.Absent += batch.Absent;
                    world.Checker.Counted(row, batch, resolved);
                }), cancellationToken);
    }

    public async Task CommitAsync(CancellationToken cancellationToken)
    {
        var again = world.Bug == Bug.LostCommitSentAgain ? session.CopyChanges() : [];
        try
        {
            await session.ExecuteAsync(
                () =>
                {
                    session.Commit();
                    return Task.FromResult(true);
                },
                cancellationToken,
                commit: true
            );
            world.Cover(Transition.Committed);
        }
        catch (Exception e) when (e is not PostgresException)
        {
            if (world.Bug == Bug.LostCommitSentAgain)
                store.Server.Post(() => again.ForEach(change => change()));
            else if (world.Bug != Bug.LostCommitIsSuccess)
                throw new FencedException("the connection was lost during COMMIT", e);
        }
        _committed = true;
    }

    Task RunStatementAsync(Action statement, CancellationToken cancellationToken) =>
        session.ExecuteAsync(
            () =>
            {
                statement();
                return Task.FromResult(true);
            },
            cancellationToken
        );

    /// <summary>
    /// Adds a change that the commit applies, after checking that the writer still owns the partition.
    /// </summary>
    void Change(OffsetsRow row, Fence fence, Action change) =>
        session.Change(() =>
        {
            world.Checker.Wrote(row, fence.Epoch);
            change();
        });

    public async ValueTask DisposeAsync()
    {
        if (_committed || !session.IsOpen)
            return;
        try
        {
            await RunStatementAsync(session.Rollback, CancellationToken.None);
        }
        catch (NpgsqlException)
        {
            // The session is gone, and its transaction with it.
        }
    }
}
