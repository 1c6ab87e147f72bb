using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Retention;

/// <summary>
/// Drops expired weeks of rows and trims the ledger and the tombstones, in every revision. Any number of processes can
/// run it, because an advisory lock admits one. Progress is kept in PostgreSQL and each step is a transaction, so a
/// crash leaves nothing half done.
/// </summary>
sealed class RetentionPass(
    RetentionOptions options,
    [FromKeyedServices(RetentionServices.Sessions)] WorkSessions sessions,
    ITopicCatalog topics,
    DataCatalog catalog,
    RetentionMetrics metrics,
    RetentionStatus status,
    TimeProvider clock,
    ILogger<RetentionWorker> log
)
{
    const int DropAttemptsMax = 20;

    static readonly TimeSpan SlicePause = TimeSpan.FromMilliseconds(100),
        DropRetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>A partition with less lag doesn't delay trimming noticeably, so it isn't reported.</summary>
    static readonly TimeSpan ReportedLag = TimeSpan.FromHours(1);

    /// <param name="window">Null if it is unknown. Then no ids are trimmed.</param>
    /// <returns>False if an expired week could not be dropped.</returns>
    public async Task<bool> RunAsync(LedgerWindow? window, CancellationToken cancellationToken)
    {
        var isComplete = true;
        var locked = await RetentionStore.TryLockAsync(sessions, cancellationToken);
        await using var session = locked ?? await sessions.OpenAsync(cancellationToken);
        var store = new RetentionStore(session);
        var revisions = await store.RevisionsAsync(cancellationToken);
        if (locked is not null)
        {
            var now = await store.NowAsync(clock.GetUtcNow().UtcDateTime, cancellationToken);
            foreach (var revision in revisions)
                isComplete &= await DropWeeksAsync(new WeekRetention(session), revision, now, cancellationToken);
            if (isComplete)
                status.Update(s => s with { RowsHeldBy = null });
            if (options.Rows is { } rows)
                foreach (var (sql, stepRows) in DeclaredDeletes(revisions))
                    while (await session.Command(sql, now - rows).RunAsync(cancellationToken) == stepRows)
                        await Task.Delay(SlicePause, clock, cancellationToken);
            var slowest = now;
            foreach (var revision in revisions)
            {
                foreach (var step in catalog.Steps<IRetentionStep>())
                    await step.RunAsync(session, revision, cancellationToken);
                if (window is { Length: not null, Error: null })
                {
                    var at = await SlowestAsync(store, window, revision, now, cancellationToken);
                    slowest = at < slowest ? at : slowest;
                    if (options.Rows is not null)
                    {
                        // An id stays at least as long as its row.
                        var oldestWeek = (await store.ReadAsync(revision, cancellationToken)).OldestWeek;
                        var until = at - window.Length.Value;
                        until = oldestWeek < until ? oldestWeek.Value : until;
                        await TrimAsync(session, revision, until, window.Step, cancellationToken);
                    }
                }
                await store.RecordPassAsync(revision, cancellationToken);
            }
            var removed = await TombstoneRetention.MergeAsync(session, cancellationToken);
            // A tombstone expires when neither a copy from Kafka nor a resend that the ledger knows can arrive.
            if (window is { Length: { } length, Error: null })
                removed += await TombstoneRetention.TrimAsync(
                    session,
                    window.Topics.Min(t => t.KeepsFrom(slowest)) - length,
                    cancellationToken
                );
            metrics.TombstonesTrimmed(removed);
        }
        var states = new List<RevisionRetention>();
        foreach (var revision in revisions)
            states.Add(await store.ReadAsync(revision, cancellationToken));
        status.Update(s => s with { Revisions = states });
        return isComplete;
    }

    IEnumerable<(string Sql, int? StepRows)> DeclaredDeletes(List<string> revisions) =>
        (
            from table in catalog.Tables
            from revision in revisions
            let sql = table.Retention?.SqlFor(table.NameIn(revision))
            where sql is not null
            select (sql, table.Retention!.StepRows)
        ).Distinct();

    async Task<bool> DropWeeksAsync(
        WeekRetention weeks,
        string revision,
        DateTime now,
        CancellationToken cancellationToken
    )
    {
        if (options.Rows is not { } rows)
            return true;
        foreach (var week in await weeks.EndedByAsync(revision, now - rows, cancellationToken))
        {
            var drop = await weeks.TryDropAsync(revision, week, cancellationToken);
            for (var attempts = 1; drop == WeekDrop.InUse && attempts < DropAttemptsMax; attempts++)
            {
                // The delay grows, because every attempt makes the writers wait.
                await Task.Delay(DropRetryDelay * attempts, clock, cancellationToken);
                drop = await weeks.TryDropAsync(revision, week, cancellationToken);
            }
            if (drop != WeekDrop.Dropped)
            {
                var reason = drop switch
                {
                    WeekDrop.HeldByErasure => "An erasure or an undo is in progress.",
                    WeekDrop.HeldByReplay => "A replay still needs the expired rows.",
                    WeekDrop.HeldByPoints => "InfluxDB points are being rewritten from the expired rows.",
                    _ => $"Table {revision}.{week.Table} is in use.",
                };
                if (status.State.RowsHeldBy != reason)
                    log.RetentionBlocked(reason);
                status.Update(s => s with { RowsHeldBy = reason });
                return false;
            }
            log.WeekDropped(revision, week.Table, week.Bytes);
            metrics.WeekDropped();
            status.Update(s => s with { WeeksDropped = s.WeeksDropped + 1 });
        }
        return true;
    }

    /// <summary>The time up to which every partition is stored.</summary>
    async Task<DateTime> SlowestAsync(
        RetentionStore store,
        LedgerWindow window,
        string revision,
        DateTime now,
        CancellationToken cancellationToken
    )
    {
        var partitions = new List<PartitionProgress>();
        foreach (var position in await store.PartitionsAsync(revision, cancellationToken))
        {
            var topicExists = window.Topics.Any(t => t.Topic == position.Topic);
            partitions.Add(new(position, topicExists && await IsAtEndAsync(position)));
        }
        var (at, slowest) = window.Slowest(now, partitions);
        if (slowest is not null && at < now - ReportedLag)
        {
            var reason = $"In {revision}, {slowest.Topic}[{slowest.Partition}] is stored only up to {at:u}.";
            status.Update(s => s with { LedgerHeldBy = reason });
        }
        return at;
    }

    async Task<bool> IsAtEndAsync(PartitionPosition position)
    {
        try
        {
            return position.NextOffset >= (await topics.ReadExtentAsync(position.Topic, position.Partition)).End;
        }
        catch (Exception e) when (e is TopicUnavailableException or DependencyUnavailableException)
        {
            // While Kafka is unavailable, assume that the partition lags.
            return false;
        }
    }

    async Task TrimAsync(
        NpgsqlConnection session,
        string revision,
        DateTime until,
        TimeSpan step,
        CancellationToken cancellationToken
    )
    {
        var ledger = new LedgerRetention(session, revision);
        if (await ledger.BeginAsync(until, step, cancellationToken) is not { } cutoff)
            return;
        var total = 0L;
        for (var isLast = false; !isLast; )
        {
            (var trimmed, isLast) = await ledger.StepAsync(cutoff, cancellationToken);
            total += trimmed;
            metrics.IdsTrimmed(trimmed);
            status.Update(s => s with { IdsTrimmed = s.IdsTrimmed + trimmed });
            // Every writer uses the ledger, so spread the load.
            if (!isLast)
                await Task.Delay(SlicePause, clock, cancellationToken);
        }
        log.LedgerTrimmed(revision, total, cutoff);
    }
}
