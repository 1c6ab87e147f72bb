using Npgsql;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Labels;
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
enum ArmedPoint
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
    NpgsqlDataSource sessions,
    PartitionOwnership ownership,
    Action<ArmedPoint>? armed = null,
    DeadLetterCipher? seal = null
) : IEventStore
{
    public async Task<IEventSession> OpenAsync(CancellationToken stop)
    {
        var connection = await sessions.OpenConnectionAsync(stop);
        try
        {
            await using var setUp = connection.Command(EventStatements.SetUpSession);
            await setUp.ExecuteNonQueryAsync(stop);
            return new Session(connection, ownership, seal ?? DeadLetterCipher.None, armed);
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
    static async Task OfRevisionAsync(Task statement)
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
        DeadLetterCipher seal,
        Action<ArmedPoint>? armed
    ) : IEventSession
    {
        readonly HashSet<long> _weeks = [];
        readonly CopyBuffer _buffer = new();
        readonly EventLedger _ledger = new();
        readonly SubjectWriter<ObjectState> _objects = new(ObjectTable.Instance);
        readonly SubjectWriter<TaskSubjectState> _tasks = new(TaskTable.Instance);
        readonly RecentRows _activity = new();
        readonly MemberStatement _members = new();
        readonly Tombstones _tombstones = new();
        readonly BatchTables _tables = new();

        public bool IsOpen => connection.State == System.Data.ConnectionState.Open;

        public Task<Fence> AcquireAsync(ConsumerPartition log, PartitionExtent extent, CancellationToken stop) =>
            ownership.AcquireAsync(connection, log, extent, stop);

        public Task MarkTryingAsync(Fence fence, long offset, CancellationToken stop) =>
            OfRevisionAsync(CrashMarks.MarkTryingAsync(connection, fence, offset, stop));

        public Task MarkTryingBeforeAsync(Fence fence, long before, int tries, CancellationToken stop) =>
            OfRevisionAsync(CrashMarks.MarkTryingBeforeAsync(connection, fence, before, tries, stop));

        public Task CheckAsync(Fence fence, CancellationToken cancellationToken) =>
            OfRevisionAsync(PartitionOwnership.CheckAsync(connection, fence, cancellationToken));

        public Task ReleaseAsync(Fence fence, CancellationToken stop) =>
            PartitionOwnership.ReleaseAsync(connection, fence, stop);

        /// <summary>Creates each weekly table in its own transaction, so that the lock is held only briefly.</summary>
        public async Task MakeRoomAsync(IEnumerable<long> loggedAtUs, CancellationToken stop)
        {
            const long weekUs = 7L * 24 * 3600 * 1_000_000;
            foreach (var time in loggedAtUs)
            {
                // 1970-01-01 was a Thursday; weeks start on Monday.
                var week = Math.DivRem(time + (3L * 24 * 3600 * 1_000_000), weekUs, out _);
                if (_weeks.Contains(week))
                    continue;
                await using var command = new NpgsqlCommand("SELECT ensure_week($1)", connection)
                {
                    Parameters = { new() { Value = EventStatements.Time(time) } },
                };
                await OfRevisionAsync(command.ExecuteNonQueryAsync(stop));
                _weeks.Add(week);
            }
        }

        public async Task<IEventTransaction> BeginAsync(CancellationToken stop)
        {
            if (_tables.AreLong)
                await TendAsync(stop);
            _members.Begin();
            _activity.Begin();
            return new Transaction(
                await connection.BeginTransactionAsync(stop),
                new Writers(_buffer, _ledger, _objects, _tasks, _activity, _members, _tombstones, _tables, seal),
                armed
            );
        }

        public async Task TendAsync(CancellationToken stop)
        {
            await using var command = connection.Command(BatchTables.Renew);
            await command.ExecuteNonQueryAsync(stop);
            _tables.Renewed();
        }

        public ValueTask DisposeAsync() => connection.DisposeAsync();
    }

    /// <summary>The buffers, caches and writers that a session reuses across transactions.</summary>
    sealed record Writers(
        CopyBuffer Buffer,
        EventLedger Ledger,
        SubjectWriter<ObjectState> Objects,
        SubjectWriter<TaskSubjectState> Tasks,
        RecentRows Activity,
        MemberStatement Members,
        Tombstones Tombstones,
        BatchTables Tables,
        DeadLetterCipher Seal
    );

    sealed class Transaction(NpgsqlTransaction transaction, Writers writers, Action<ArmedPoint>? armed)
        : IEventTransaction
    {
        readonly NpgsqlConnection _connection = transaction.Connection!;

        readonly List<Merge> _merges = [];

        /// <summary>
        /// Inserts that are sent together with the outcome counts, such as new members and changed days.
        /// </summary>
        readonly List<NpgsqlBatchCommand> _notes = [];

        long _tombstones;

        DateTime _notedBefore;

        CountingRules _rules;

        bool _mayPack;

        public async Task AdvanceAsync(Fence fence, long next, CancellationToken stop)
        {
            var advanced = EventStatements.AdvanceAsync(_connection, fence, next, stop);
            await OfRevisionAsync(advanced);
            (_tombstones, _notedBefore, _rules, _mayPack) = await advanced;
        }

        public async Task IsolateAsync(EventBatch batch, CancellationToken stop)
        {
            if (await writers.Tombstones.RefreshAsync(_connection, _tombstones, stop))
            {
                // An erasure may have deleted rows of members and activity, so the caches of those rows are stale.
                writers.Members.Forget();
                writers.Activity.Forget();
            }
            foreach (var deadLetter in batch.DeadLetters)
            {
                deadLetter.IsErased |= writers.Tombstones.Covers(deadLetter);
                writers.Tombstones.Redact(deadLetter);
            }
            foreach (var row in batch.Events)
            {
                row.IsErased = writers.Tombstones.Covers(row.Tenant, row.UserId, row.ReceivedAtUs, row.OccurredAtUs);
                writers.Tombstones.Redact(row);
            }
            await UndoneEvents.MarkAsync(_connection, batch.Events, writers.Tombstones, stop);
        }

        public async Task EnterIdsAsync(Fence fence, Duplicates ids, CancellationToken stop)
        {
            await writers.Ledger.EnterAsync(transaction, writers.Buffer, writers.Tables, fence, ids, stop);
            armed?.Invoke(ArmedPoint.AfterLedger);
        }

        public Task GrowAsync(ResolvedEvents resolved, CancellationToken stop) =>
            RunningTotals.GrowAsync(_connection, resolved, stop);

        public async Task AddRowsAsync(Fence fence, List<EventRow> rows, CancellationToken stop)
        {
            try
            {
                await EventTable.CopyAsync(
                    _connection,
                    writers.Buffer,
                    fence.LogId,
                    rows,
                    _rules,
                    _mayPack,
                    armed is null ? null : () => armed(ArmedPoint.InsideCopy),
                    stop
                );
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.CheckViolation)
            {
                // Retention dropped the weekly table after this session checked for it. The next session recreates it.
                throw new FencedException("retention just dropped a week of events; the batch will be retried", e);
            }
            armed?.Invoke(ArmedPoint.AfterCopy);
        }

        /// <summary>
        /// Updates objects and tasks before table <c>activity</c>, because their states affect its sums.
        /// </summary>
        public async Task AddActivityAsync(Fence fence, List<EventRow> rows, CancellationToken stop)
        {
            _notes.AddRange(ReadingStatements.Add(fence, rows));
            if (RedactedEvents.Record(rows) is { } redacted)
                _notes.Add(redacted);
            if (rows.Exists(row => row.IsLabel))
            {
                _notes.Add(LabelStatement.Insert(fence.LogId, rows.FindAll(row => row.IsLabel)));
                rows = rows.FindAll(row => !row.IsLabel);
            }
            if (rows.Count == 0)
                return;
            var buckets = new ActivityBuckets();
            foreach (var row in rows)
                buckets.Add(row, _rules);
            if (await writers.Objects.ApplyAsync(transaction, writers.Buffer, rows, buckets, stop) is { } objects)
                _merges.Add(objects);
            if (await writers.Tasks.ApplyAsync(transaction, writers.Buffer, rows, buckets, stop) is { } tasks)
                _merges.Add(tasks);
            if (
                await ActivityStatement.WriteAsync(
                    _connection,
                    writers.Buffer,
                    fence.LogId,
                    fence.NextOffset,
                    buckets,
                    writers.Activity,
                    stop
                ) is
                { } activity
            )
                _merges.Add(activity);
            writers.Tables.Note(_merges.Sum(m => m.Rows));
            if (writers.Members.Insert(rows) is { } members)
                _notes.Add(members);
            if (ChangedDays.Record(buckets, _notedBefore) is { } days)
                _notes.Add(days);
        }

        public Task AddOutcomesAsync(Fence fence, EventBatch batch, ResolvedEvents resolved, CancellationToken stop) =>
            EventStatements.UpsertAsync(
                _connection,
                fence,
                batch,
                resolved,
                _rules,
                _merges,
                _notes,
                writers.Seal,
                stop
            );

        public async Task CommitAsync(CancellationToken stop)
        {
            armed?.Invoke(ArmedPoint.BeforeCommit);
            try
            {
                await transaction.CommitAsync(stop);
            }
            catch (Exception e) when (e is not PostgresException)
            {
                throw new FencedException(
                    "the connection was lost during COMMIT; the stored offset will show whether the batch was committed",
                    e
                );
            }
            writers.Members.Committed();
            writers.Activity.Committed();
            armed?.Invoke(ArmedPoint.AfterCommit);
        }

        public ValueTask DisposeAsync() => transaction.DisposeAsync();
    }
}
