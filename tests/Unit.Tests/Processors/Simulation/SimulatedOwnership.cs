using Npgsql;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// The statements of <see cref="PartitionOwnership"/>: lock or insert the row, end a stopped owner, raise the epoch.
/// </summary>
sealed partial class SimulatedSession
{
    static readonly TimeSpan ZombiePatience = TimeSpan.FromSeconds(5);

    /// <summary>Where the open acquisition moves its log, past what retention took.</summary>
    long? _movedTo;

    public async Task<Fence> AcquireAsync(
        ConsumerPartition partition,
        PartitionExtent extent,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            try
            {
                if (await AskAsync(() => FindAsync(partition, extent), cancellationToken) is not { } row)
                {
                    await AskAsync(CommitAcquisitionAsync, cancellationToken, commit: true);
                    continue;
                }
                var fence = await AskAsync(() => RaiseEpochAsync(row, partition, extent), cancellationToken);
                await AskAsync(CommitAcquisitionAsync, cancellationToken, commit: true);
                world.Met(Transition.Acquired);
                return fence;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.LockNotAvailable)
            {
                await AskAsync(() => EndPreviousOwnerAsync(partition.Partition), cancellationToken);
            }
            catch (PartitionMismatchException e)
            {
                world.Met(
                    e.Code switch
                    {
                        "records_expired" => Transition.MismatchExpired,
                        "offset_beyond_end" => Transition.EndBehindOffset,
                        _ when e.StoredTopicId is null => Transition.StaleTopicRefused,
                        _ when e.StoredTopicId != partition.ReplacesTopicId => Transition.OtherLogStored,
                        _ => Transition.MismatchNewTopic,
                    }
                );
                throw;
            }
            catch (OperationCanceledException)
            {
                world.Met(Transition.AcquireCancelled);
                throw;
            }
        }
    }

    /// <summary>
    /// The row of this log, locked; one of another incarnation is closed if that is accepted, one that is missing is
    /// inserted.
    /// </summary>
    /// <returns>Null if the transaction adds a row that must be committed and then acquired.</returns>
    async Task<LogRow?> FindAsync(ConsumerPartition log, PartitionExtent extent)
    {
        InTransaction = true;
        try
        {
            var stored = store.OpenLog(log.Partition);
            if (stored is not null)
            {
                if (await LockAsync(stored, ZombiePatience))
                    world.Met(Transition.AcquiredAfterWaiting);
                // What was closed while we waited is not seen any more, nor is what came in its place.
                if (stored.Closed || stored.Removed)
                    stored = null;
            }
            var isNew = stored is null || stored.Log.TopicId != log.TopicId;
            var first = isNew ? FindFirstOffset(log, extent) : extent.Start;
            log = log.ResolveGeneration(stored?.TopicId, first);
            if (stored is not null && stored.TopicId != log.TopicId)
            {
                Close(stored, log);
                stored = null;
            }
            if (stored is null)
            {
                var row = await InsertAsync(log, first);
                if (!IsInserting(row) || first == extent.Start)
                    return row;
                world.Met(Transition.AddedPartitionExpired);
                return null;
            }
            if (log.History!.GetResumePosition(stored.TopicId, stored.Next) is var (id, offset) && id != stored.TopicId)
            {
                Change(() =>
                {
                    world.Met(Transition.NextGeneration);
                    (stored.Closed, stored.Epoch, stored.Owner) = (true, stored.Epoch + 1, null);
                    store.Insert(id, stored.Log, offset);
                });
                return null;
            }
            if (stored.Next > extent.End)
                throw new PartitionMismatchException(log, "offset_beyond_end", "simulated");
            if (stored.Next < extent.Start)
                AcceptLoss(stored, log, extent.Start);
            return stored;
        }
        catch (Exception e) when (e is PartitionMismatchException or FencedException)
        {
            Rollback();
            throw;
        }
    }

    long FindFirstOffset(ConsumerPartition log, PartitionExtent extent)
    {
        if (log.PartitionCount is { } count)
            Change(() => store.KnownTopics.TryAdd(log.TopicId, count));
        var isKnown = store.KnownTopics.TryGetValue(log.TopicId, out var known) && world.Bug != Bug.TopicNotRecorded;
        return log.GetFirstOffset(extent, isKnown ? known : log.PartitionCount);
    }

    void Close(LogRow stored, ConsumerPartition log)
    {
        if (
            log.ReplacesTopicId != stored.TopicId
            || (!world.AcceptNewLogs && !store.Acceptances.Contains(("new_log", log.Partition)))
        )
            throw new PartitionMismatchException(log, "topic_changed", "simulated") { StoredTopicId = stored.TopicId };
        Change(() =>
        {
            world.Met(Transition.NewTopicAccepted);
            store.Acceptances.Remove(("new_log", log.Partition));
            stored.Closed = true;
            stored.Epoch++;
            stored.Owner = null;
        });
    }

    void AcceptLoss(LogRow stored, ConsumerPartition log, long start)
    {
        if (!store.Acceptances.Contains(("loss", log.Partition)))
            throw new PartitionMismatchException(log, "records_expired", "simulated");
        _movedTo = start;
        Change(() =>
        {
            world.Met(Transition.LossAccepted);
            store.Acceptances.Remove(("loss", log.Partition));
            stored.Losses.Add((stored.Next, start));
            stored.Expired += start - stored.Next;
            stored.Next = start;
        });
    }

    /// <summary>
    /// INSERT … ON CONFLICT DO NOTHING: a row of the same log, or an open one of another, stays as it is.
    /// </summary>
    async Task<LogRow> InsertAsync(ConsumerPartition log, long start)
    {
        while (true)
        {
            ThrowIfEnded();
            if (store.Logs.Find(l => l.TopicId == log.TopicId && l.Log.Partition == log.Partition) is not { } present)
            {
                _inserted = store.Insert(
                    log.TopicId,
                    world.Broker.Log(PartitionHistory.GetKafkaId(log.TopicId), log.Partition)!,
                    start
                );
                _inserted.Lock.TryTake(this);
                return _inserted;
            }
            await LockAsync(present, ZombiePatience);
            if (!present.Removed)
                return present;
        }
    }

    Task<Fence> RaiseEpochAsync(LogRow row, ConsumerPartition log, PartitionExtent extent)
    {
        if (
            row.Closed
            || store.Logs.Exists(l =>
                l != row && !l.Closed && l.Log.Partition == log.Partition && l.Lock.Holder != this
            )
        )
        {
            Rollback();
            throw new PartitionMismatchException(log, "topic_changed", "closed before");
        }
        var next = _movedTo ?? row.Next;
        var vanished = row.Owner is not null && row.Owner != process;
        // Against records that are tried counts only an owner that marked them.
        var counts =
            vanished
            && (
                row.TryingEpoch == row.Epoch
                || (row.Trying is null && (row.TryingBefore <= next || process.IsOlder))
                || (row.Tries == 0 && !process.IsOlder)
                || world.Bug == Bug.AnyOwnerCounts
            );
        var tries = next >= extent.End ? 0 : row.Tries + (counts ? 1 : 0);
        var fence = new Fence(log with { TopicId = row.TopicId }, row.LogId, row.Epoch + 1, "rev_1")
        {
            NextOffset = next,
            CrashCount = tries,
            MarkedOffset = row.Trying,
            MarkedRangeEnd = row.TryingBefore,
        };
        if (process.IsOlder)
            fence = AsOlder(fence, extent);
        else if (world.Bug == Bug.WholeLogSuspected)
            fence = fence with { MarkedRangeEnd = extent.End };
        if (vanished && !counts)
            world.Met(Transition.VanishedBeforeMarking);
        Change(() =>
        {
            if (counts)
                world.Checker.Vanished(row);
            world.Checker.Acquired(row, vanished);
            row.Epoch = fence.Epoch;
            row.Tries = tries;
            row.Owner = process;
            row.Backend = this;
            row.ReadsAlone = false;
        });
        return Task.FromResult(fence);
    }

    /// <summary>
    /// What makes a process read as those of the version before did: in batches without marks, and after three deaths
    /// one by one whatever the log holds.
    /// </summary>
    Fence AsOlder(Fence fence, PartitionExtent extent)
    {
        world.Met(Transition.AcquiredByOlder);
        return fence.CrashCount < CrashMarks.CrashesBeforeIsolation && fence.MarkedOffset is null
            ? fence with
            {
                CrashCount = 0,
                MarkedRangeEnd = 0,
            }
            : fence with
            {
                CrashCount = Math.Max(fence.CrashCount, CrashMarks.CrashesBeforeIsolation),
                MarkedRangeEnd = extent.End,
            };
    }

    Task<bool> CommitAcquisitionAsync()
    {
        Commit();
        return Task.FromResult(true);
    }

    Task<bool> EndPreviousOwnerAsync(int partition)
    {
        if (store.OpenLog(partition)?.Backend is { } previous && previous != this && world.Bug != Bug.ZombieSessionKept)
        {
            world.Met(Transition.AcquiredByEndingTheOwner);
            if (previous.Process.WasStopped)
                world.Met(Transition.ZombieSessionEnded);
            previous.End();
        }
        return Task.FromResult(true);
    }

    public Task MarkRecordAttemptAsync(Fence fence, long offset, CancellationToken cancellationToken) =>
        AskAsync(
            async () =>
            {
                var row = RowOf(fence);
                await LockAsync(row);
                if (row.Closed || row.Epoch != fence.Epoch)
                {
                    world.Met(Transition.FencedWhileMarking);
                    Rollback();
                    throw new FencedException("another owner has the log");
                }
                if (world.Bug != Bug.NotMarked)
                    Change(() =>
                    {
                        row.Tries = row.Trying == offset ? row.Tries : CrashMarks.CrashesBeforeIsolation;
                        row.Trying = offset;
                        row.TryingEpoch = row.Epoch;
                        world.Checker.MarkedAlone(row);
                    });
                Commit();
                return true;
            },
            cancellationToken
        );

    public Task MarkRangeAttemptAsync(Fence fence, long endOffset, int tries, CancellationToken cancellationToken) =>
        AskAsync(
            async () =>
            {
                var row = RowOf(fence);
                await LockAsync(row);
                if (row.Closed || row.Epoch != fence.Epoch)
                {
                    world.Met(Transition.FencedWhileMarking);
                    Rollback();
                    throw new FencedException("another owner has the log");
                }
                if (world.Bug != Bug.PartNotMarked)
                    Change(() =>
                    {
                        (row.TryingBefore, row.Tries, row.Trying, row.TryingEpoch) = (
                            endOffset,
                            tries,
                            null,
                            row.Epoch
                        );
                        world.Checker.Marked(row);
                    });
                Commit();
                return true;
            },
            cancellationToken
        );

    public Task ReleaseAsync(Fence fence, CancellationToken cancellationToken) =>
        AskAsync(
            async () =>
            {
                var row = RowOf(fence);
                await LockAsync(row);
                if (row.Epoch != fence.Epoch && world.Bug != Bug.ReleaseUnderOldEpoch)
                {
                    world.Met(Transition.ReleaseUnderOldEpoch);
                    Rollback();
                    return false;
                }
                world.Met(Transition.Released);
                Change(() =>
                {
                    world.Checker.Wrote(row, fence.Epoch);
                    (row.Owner, row.Backend, row.Trying, row.TryingBefore, row.Tries, row.InHandBefore) = (
                        null,
                        null,
                        null,
                        process.IsOlder ? row.TryingBefore : 0,
                        0,
                        0
                    );
                });
                Commit();
                return true;
            },
            cancellationToken
        );

    /// <summary>The store goes back only with a failover, so the statement fails because its session has ended.</summary>
    public Task CheckAsync(Fence fence, CancellationToken cancellationToken) =>
        AskAsync(() => Task.FromResult(true), cancellationToken);

    public bool IsInserting(LogRow row) => _inserted == row;

    public LogRow RowOf(Fence fence) => store.Logs.Find(l => l.LogId == fence.LogId)!;

    /// <summary>Weeks of table events are the SQL's matter.</summary>
    public Task EnsureWeeklyTablesAsync(IEnumerable<long> loggedAtUs, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    /// <summary>Nothing here grows old.</summary>
    public Task VacuumAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<IEventTransaction> BeginAsync(CancellationToken cancellationToken) =>
        AskAsync(
            () =>
            {
                InTransaction = true;
                return Task.FromResult<IEventTransaction>(new SimulatedTransaction(this, store, world));
            },
            cancellationToken
        );
}
