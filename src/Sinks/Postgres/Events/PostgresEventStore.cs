using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Labels;
using Pipeline.Sinks.NamedEvents;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Sinks.Postgres.Events.Outcomes;
using Pipeline.Sinks.Postgres.Events.Packing;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Redaction;
using Pipeline.Sinks.Undo;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>The points in a batch's transaction at which a test can crash or pause the process.</summary>
enum WriteFailpoint
{
    AfterLedger,
    InsideCopy,
    AfterCopy,
    BeforeCommit,
    AfterCommit,
}

/// <summary>
/// The PostgreSQL event store. Its connections must not be pooled, because each session belongs to one partition owner
/// and must not be reused by another.
/// </summary>
sealed class PostgresEventStore(
    NpgsqlDataSource dataSource,
    PartitionOwnership ownership,
    Action<WriteFailpoint>? onFailpoint = null,
    DeadLetterCipher? cipher = null
) : IEventStore
{
    public async Task<IEventSession> OpenAsync(CancellationToken cancellationToken)
    {
        var connection = await dataSource.OpenConnectionAsync(cancellationToken);
        try
        {
            await using var setUp = connection.Command(EventStatements.SetUpSession);
            await setUp.ExecuteNonQueryAsync(cancellationToken);
            return new Session(connection, ownership, cipher ?? DeadLetterCipher.None, onFailpoint);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Turns a missing table or function into a <see cref="FencedException"/>. While the partition was idle, another
    /// revision may have been promoted and the old one dropped. Acquiring the partition again selects the live
    /// revision.
    /// </summary>
    static async Task FenceIfRevisionDroppedAsync(Task statement)
    {
        try
        {
            await statement;
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedFunction)
        {
            throw new FencedException("the revision in which the partition was acquired no longer exists", e);
        }
    }

    sealed class Session(
        NpgsqlConnection connection,
        PartitionOwnership ownership,
        DeadLetterCipher cipher,
        Action<WriteFailpoint>? onFailpoint
    ) : IEventSession
    {
        readonly HashSet<long> _existingWeeks = [];
        readonly CopyBuffer _buffer = new();
        readonly EventLedger _ledger = new();
        readonly SubjectWriter<ObjectState> _objects = new(ObjectTable.Instance);
        readonly SubjectWriter<TaskSubjectState> _tasks = new(TaskTable.Instance);
        readonly RecentRows _activity = new();
        readonly MemberStatement _members = new();
        readonly Tombstones _tombstones = new();
        readonly BatchTables _tables = new();

        public bool IsOpen => connection.State == System.Data.ConnectionState.Open;

        public Task<Fence> AcquireAsync(
            ConsumerPartition partition,
            PartitionExtent extent,
            CancellationToken cancellationToken
        ) => ownership.AcquireAsync(connection, partition, extent, cancellationToken);

        public Task MarkRecordAttemptAsync(Fence fence, long offset, CancellationToken cancellationToken) =>
            FenceIfRevisionDroppedAsync(CrashMarks.MarkRecordAsync(connection, fence, offset, cancellationToken));

        public Task MarkRangeAttemptAsync(
            Fence fence,
            long endOffset,
            int tries,
            CancellationToken cancellationToken
        ) =>
            FenceIfRevisionDroppedAsync(
                CrashMarks.MarkRangeAsync(connection, fence, endOffset, tries, cancellationToken)
            );

        public Task CheckAsync(Fence fence, CancellationToken cancellationToken) =>
            FenceIfRevisionDroppedAsync(PartitionOwnership.CheckAsync(connection, fence, cancellationToken));

        public Task ReleaseAsync(Fence fence, CancellationToken cancellationToken) =>
            PartitionOwnership.ReleaseAsync(connection, fence, cancellationToken);

        /// <summary>Creates each weekly table in its own transaction, so that the lock is held only briefly.</summary>
        public async Task EnsureWeeklyTablesAsync(IEnumerable<long> loggedAtUs, CancellationToken cancellationToken)
        {
            const long weekUs = 7L * 24 * 3600 * 1_000_000;
            foreach (var time in loggedAtUs)
            {
                // 1970-01-01 was a Thursday; weeks start on Monday.
                var week = Math.DivRem(time + (3L * 24 * 3600 * 1_000_000), weekUs, out _);
                if (_existingWeeks.Contains(week))
                    continue;
                await using var command = new NpgsqlCommand("SELECT ensure_week($1)", connection)
                {
                    Parameters = { new() { Value = EventStatements.ToDateTime(time) } },
                };
                await FenceIfRevisionDroppedAsync(command.ExecuteNonQueryAsync(cancellationToken));
                _existingWeeks.Add(week);
            }
        }

        public async Task<IEventTransaction> BeginAsync(CancellationToken cancellationToken)
        {
            if (_tables.NeedsVacuum)
                await VacuumAsync(cancellationToken);
            _members.OnTransactionStarted();
            _activity.OnTransactionStarted();
            return new Transaction(
                await connection.BeginTransactionAsync(cancellationToken),
                new SessionState(_buffer, _ledger, _objects, _tasks, _activity, _members, _tombstones, _tables, cipher),
                onFailpoint
            );
        }

        public async Task VacuumAsync(CancellationToken cancellationToken)
        {
            await using var command = connection.Command(BatchTables.VacuumSql);
            await command.ExecuteNonQueryAsync(cancellationToken);
            _tables.MarkVacuumed();
        }

        public ValueTask DisposeAsync() => connection.DisposeAsync();
    }

    /// <summary>The buffers, caches and writers that a session reuses across transactions.</summary>
    sealed record SessionState(
        CopyBuffer Buffer,
        EventLedger Ledger,
        SubjectWriter<ObjectState> Objects,
        SubjectWriter<TaskSubjectState> Tasks,
        RecentRows Activity,
        MemberStatement Members,
        Tombstones Tombstones,
        BatchTables Tables,
        DeadLetterCipher Cipher
    );

    sealed class Transaction(NpgsqlTransaction transaction, SessionState state, Action<WriteFailpoint>? onFailpoint)
        : IEventTransaction
    {
        readonly NpgsqlConnection _connection = transaction.Connection!;

        readonly List<PendingUpdate> _pendingUpdates = [];

        /// <summary>Inserts to send with the outcome counts, such as new members and changed days.</summary>
        readonly List<NpgsqlBatchCommand> _pendingInserts = [];

        long _tombstoneVersion;

        DateTime _daysClosedBefore;

        CountingRules _rules;

        bool _mayPack;

        public async Task AdvanceOffsetAsync(Fence fence, long nextOffset, CancellationToken cancellationToken)
        {
            var advanceTask = EventStatements.AdvanceOffsetAsync(_connection, fence, nextOffset, cancellationToken);
            await FenceIfRevisionDroppedAsync(advanceTask);
            (_tombstoneVersion, _daysClosedBefore, _rules, _mayPack) = await advanceTask;
        }

        public async Task ApplyTombstonesAsync(EventBatch batch, CancellationToken cancellationToken)
        {
            if (await state.Tombstones.RefreshAsync(_connection, _tombstoneVersion, cancellationToken))
            {
                // An erasure may have deleted rows of members and activity, so the caches of those rows are stale.
                state.Members.ClearCache();
                state.Activity.ClearCache();
            }
            foreach (var deadLetter in batch.DeadLetters)
            {
                deadLetter.IsErased |= state.Tombstones.Covers(deadLetter);
                state.Tombstones.Redact(deadLetter);
            }
            foreach (var row in batch.Events)
            {
                row.IsErased = state.Tombstones.Covers(row.Tenant, row.UserId, row.ReceivedAtUs, row.OccurredAtUs);
                state.Tombstones.Redact(row);
            }
            await UndoneEvents.MarkAsync(_connection, batch.Events, state.Tombstones, cancellationToken);
        }

        public async Task InsertIdsAsync(Fence fence, DuplicateDetector duplicates, CancellationToken cancellationToken)
        {
            await state.Ledger.InsertAsync(
                transaction,
                state.Buffer,
                state.Tables,
                fence,
                duplicates,
                cancellationToken
            );
            onFailpoint?.Invoke(WriteFailpoint.AfterLedger);
        }

        public Task ApplyRunningTotalsAsync(ResolvedEvents resolved, CancellationToken cancellationToken) =>
            RunningTotals.ApplyAsync(_connection, resolved, cancellationToken);

        public async Task InsertEventsAsync(Fence fence, List<EventRow> rows, CancellationToken cancellationToken)
        {
            try
            {
                await EventTable.CopyAsync(
                    _connection,
                    state.Buffer,
                    fence.LogId,
                    rows,
                    _rules,
                    _mayPack,
                    onFailpoint is null ? null : () => onFailpoint(WriteFailpoint.InsideCopy),
                    cancellationToken
                );
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.CheckViolation)
            {
                // Retention dropped the weekly table after this session checked for it. The next session recreates it.
                throw new FencedException("retention just dropped a week of events; the batch will be retried", e);
            }
            onFailpoint?.Invoke(WriteFailpoint.AfterCopy);
        }

        /// <summary>Updates objects and tasks first, because their states affect the activity sums.</summary>
        public async Task UpdateAggregatesAsync(Fence fence, List<EventRow> rows, CancellationToken cancellationToken)
        {
            _pendingInserts.AddRange(ParserNoteStatements.Upsert(fence, rows));
            if (RedactedEvents.Record(rows) is { } redacted)
                _pendingInserts.Add(redacted);
            if (rows.FindAll(row => row.IsLabel) is { Count: > 0 } labels)
                _pendingInserts.Add(
                    await LabelStatement.WriteAsync(transaction, state.Buffer, fence.LogId, labels, cancellationToken)
                );
            await NamedEventTable.CopyAsync(
                _connection,
                state.Buffer,
                state.Tombstones,
                fence.LogId,
                rows,
                cancellationToken
            );
            if (rows.Exists(row => !row.Type.IsAggregated()))
                rows = rows.FindAll(row => row.Type.IsAggregated());
            if (rows.Count == 0)
                return;
            var buckets = new ActivityBuckets();
            foreach (var row in rows)
                buckets.Add(row, _rules);
            if (
                await state.Objects.ApplyAsync(transaction, state.Buffer, rows, buckets, cancellationToken) is
                { } objects
            )
                _pendingUpdates.Add(objects);
            if (await state.Tasks.ApplyAsync(transaction, state.Buffer, rows, buckets, cancellationToken) is { } tasks)
                _pendingUpdates.Add(tasks);
            if (
                await ActivityStatement.WriteAsync(
                    _connection,
                    state.Buffer,
                    fence.LogId,
                    fence.NextOffset,
                    buckets,
                    state.Activity,
                    cancellationToken
                ) is
                { } activity
            )
                _pendingUpdates.Add(activity);
            state.Tables.CountStagedRows(_pendingUpdates.Sum(update => update.ExpectedRows));
            if (state.Members.Insert(rows) is { } members)
                _pendingInserts.Add(members);
            if (ChangedDays.Record(buckets, _daysClosedBefore) is { } days)
                _pendingInserts.Add(days);
        }

        public Task RecordOutcomesAsync(
            Fence fence,
            EventBatch batch,
            ResolvedEvents resolved,
            CancellationToken cancellationToken
        ) =>
            EventStatements.FinishBatchAsync(
                _connection,
                fence,
                batch,
                resolved,
                _rules,
                _pendingUpdates,
                _pendingInserts,
                state.Cipher,
                cancellationToken
            );

        public async Task CommitAsync(CancellationToken cancellationToken)
        {
            onFailpoint?.Invoke(WriteFailpoint.BeforeCommit);
            try
            {
                await transaction.CommitAsync(cancellationToken);
            }
            catch (Exception e) when (e is not PostgresException)
            {
                throw new FencedException(
                    "the connection was lost during COMMIT; the stored offset will show whether the batch was committed",
                    e
                );
            }
            state.Members.OnCommitted();
            state.Activity.OnCommitted();
            onFailpoint?.Invoke(WriteFailpoint.AfterCommit);
        }

        public ValueTask DisposeAsync() => transaction.DisposeAsync();
    }
}
