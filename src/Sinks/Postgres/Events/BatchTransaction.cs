using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Labels;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Sinks.Postgres.Events.Outcomes;
using Pipeline.Sinks.Postgres.Events.Packing;
using Pipeline.Sinks.Postgres.Events.Rows;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Redaction;
using Pipeline.Sinks.TrafficRules;
using Pipeline.Sinks.Undo;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>The buffers, caches and writers that a session reuses across transactions.</summary>
sealed record SessionState(DeadLetterCipher Cipher)
{
    public RowBuffer Buffer { get; } = new();
    public EventLedger Ledger { get; } = new();
    public SubjectWriter<ObjectState> Objects { get; } = new(ObjectTable.Instance);
    public SubjectWriter<TaskSubjectState> Tasks { get; } = new(TaskTable.Instance);
    public MemberStatement Members { get; } = new();
    public Tombstones Tombstones { get; } = new();
}

/// <summary>
/// The steps of <see cref="EventWriter"/> in PostgreSQL. Small batches need five round trips: the fences, the ledger,
/// the locks on objects and tasks, the other writes, and COMMIT.
/// </summary>
sealed class BatchTransaction(
    NpgsqlTransaction transaction,
    IReadOnlyList<PartitionBatch> batches,
    SessionState state,
    Action<WriteFailpoint>? onFailpoint
) : IEventTransaction
{
    /// <summary>
    /// The owner's session must match too. After a restore of PostgreSQL, an epoch or a <c>log_id</c> can be given out
    /// again, and an earlier owner could still write through another partition's new session.
    /// </summary>
    const string AdvanceSql = $"""
        SELECT DISTINCT a.*, {EventTable.MayPackSql}
        FROM unnest($1, $2, $3, $4, $5) AS f (log_id, epoch, first_offset, next_offset, backend_start),
            advance_counted(f.log_id,
                (SELECT f.epoch FROM offsets o WHERE o.log_id = f.log_id AND o.backend_start = f.backend_start),
                f.first_offset, f.next_offset) AS a
        """;

    readonly BatchStatements _statements = new(transaction.Connection!, state.Buffer, transaction);
    readonly NpgsqlConnection _connection = transaction.Connection!;
    long _tombstoneVersion;
    DateTime _daysClosedBefore;
    CountingRules _rules;
    bool _mayPack;

    /// <summary>Also reads the settings and the tombstone version, which is only safe after the fence check.</summary>
    public async Task AdvanceOffsetsAsync(TimeSpan? lockTimeout, CancellationToken cancellationToken)
    {
        if (lockTimeout is { } timeout)
            _statements.Add(new NpgsqlBatchCommand($"SET LOCAL lock_timeout = {(int)timeout.TotalMilliseconds}"));
        List<(DateTime, CountingRules, bool)> settings = [];
        _statements.Add(
            SqlCommands.BatchCommand(
                AdvanceSql,
                batches.Select(b => b.Fence.LogId).ToArray(),
                batches.Select(b => b.Fence.Epoch).ToArray(),
                batches.Select(b => b.Fence.NextOffset).ToArray(),
                batches.Select(b => b.Batch.NextOffset).ToArray(),
                batches.Select(b => b.Fence.SessionStart).ToArray()
            ),
            row => settings.Add((row.GetDateTime(0), new CountingRules(row.GetInt32(1)), row.GetBoolean(2)))
        );
        _statements.Add(new NpgsqlBatchCommand(Tombstones.ReadVersion), row => _tombstoneVersion = row.GetInt64(0));
        await PostgresEventStore.FenceIfRevisionDroppedAsync(_statements.SendAsync(cancellationToken));
        (_daysClosedBefore, _rules, _mayPack) = settings is [var shared]
            ? shared
            : throw new FencedException(
                "the counting rules changed between two partitions; the batches will be retried"
            );
        state.Members.OnTransactionStarted();
        foreach (var batch in batches)
            batch.RecentRows.OnTransactionStarted(_tombstoneVersion);
    }

    public async Task ApplyTombstonesAsync(List<EventRow> rows, CancellationToken cancellationToken)
    {
        // An erasure may have deleted members, so their cache is stale.
        if (await state.Tombstones.RefreshAsync(_connection, _tombstoneVersion, cancellationToken))
            state.Members.ClearCache();
        foreach (var deadLetter in batches.SelectMany(batch => batch.Batch.DeadLetters))
        {
            deadLetter.IsErased |= state.Tombstones.Covers(deadLetter);
            state.Tombstones.Redact(deadLetter);
        }
        foreach (var row in rows)
        {
            row.IsErased = state.Tombstones.Covers(row.Tenant, row.UserId, row.ReceivedAtUs, row.OccurredAtUs);
            state.Tombstones.Redact(row);
        }
        await UndoneEvents.MarkAsync(_connection, rows, state.Tombstones, cancellationToken);
    }

    public async Task InsertIdsAsync(DuplicateDetector duplicates, CancellationToken cancellationToken)
    {
        await state.Ledger.InsertAsync(_statements, duplicates, cancellationToken);
        onFailpoint?.Invoke(WriteFailpoint.AfterLedger);
    }

    public Task ApplyRunningTotalsAsync(ResolvedEvents resolved, CancellationToken cancellationToken) =>
        RunningTotals.ApplyAsync(_connection, resolved, cancellationToken);

    public async Task InsertEventsAsync(List<EventRow> rows, CancellationToken cancellationToken)
    {
        Action? onHalfway = onFailpoint is null ? null : () => onFailpoint(WriteFailpoint.InsideCopy);
        await FenceIfWeekDroppedAsync(
            EventTable.WriteAsync(_statements, rows, _rules, _mayPack, onHalfway, cancellationToken)
        );
        onFailpoint?.Invoke(WriteFailpoint.AfterCopy);
    }

    /// <summary>Updates objects and tasks first, because their states affect the activity sums.</summary>
    public async Task UpdateAggregatesAsync(List<EventRow> rows, CancellationToken cancellationToken)
    {
        foreach (var labels in rows.Where(row => row.IsLabel).GroupBy(row => row.LogId))
            await LabelStatement.WriteAsync(_statements, labels.Key, [.. labels], cancellationToken);
        var blocks = new BlockBuilder(_connection, state.Tombstones).Build(rows);
        await BlockTable.InsertAsync(_statements, blocks, cancellationToken);
        var aggregated = rows.FindAll(row => row.Type.IsAggregated());
        var buckets = batches.ToDictionary(batch => batch.Fence.LogId, batch => batch.Buckets);
        foreach (var row in aggregated)
            buckets[row.LogId].Add(row, _rules);
        var updateObjects = await state.Objects.LockAsync(
            _statements,
            aggregated,
            row => buckets[row.LogId],
            cancellationToken
        );
        var updateTasks = await state.Tasks.LockAsync(
            _statements,
            aggregated,
            row => buckets[row.LogId],
            cancellationToken
        );
        await FenceIfWeekDroppedAsync(_statements.SendAsync(cancellationToken));
        updateObjects();
        updateTasks();
        await ActivityStatement.WriteAsync(_statements, batches, cancellationToken);
        _statements.Add(LoggedDays.Upsert(state.Buffer, rows));
        _statements.Add(RedactedEvents.Record(rows));
        _statements.Add(state.Tombstones.RecordSeenUsers());
        _statements.Add(state.Members.Insert(aggregated));
        foreach (var batch in batches)
            _statements.Add(ChangedDays.Record(batch.Buckets, _daysClosedBefore));
    }

    public Task RecordOutcomesAsync(CancellationToken cancellationToken)
    {
        foreach (var batch in batches)
        {
            var fence = batch.Fence;
            foreach (var command in ParserNoteStatements.Upsert(fence, batch.Resolved.New))
                _statements.Add(command);
            foreach (var command in DeadLetterStatement.Insert(fence.Source, batch.DeadLetters, state.Cipher))
                _statements.Add(command);
            _statements.Add(RedriveStatement.CloseDeadLetters(fence.Source.Consumer, batch.Resolved));
            _statements.Add(TrafficRuleStatement.Record(fence, batch.Batch));
        }
        _statements.Add(QualityStatement.Upsert(state.Buffer, batches, _rules));
        _statements.Add(OutcomeStatement.Upsert(state.Buffer, batches));
        return FenceIfWeekDroppedAsync(_statements.SendAsync(cancellationToken));
    }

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
        foreach (var batch in batches)
            batch.RecentRows.OnCommitted();
        onFailpoint?.Invoke(WriteFailpoint.AfterCommit);
    }

    public ValueTask DisposeAsync() => transaction.DisposeAsync();

    static async Task FenceIfWeekDroppedAsync(Task write)
    {
        try
        {
            await write;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.CheckViolation)
        {
            // Retention dropped the weekly table after this session checked for it. The next session recreates it.
            throw new FencedException("retention just dropped a week of events; the batch will be retried", e);
        }
    }
}
