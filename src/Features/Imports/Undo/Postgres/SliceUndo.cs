using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>
/// Takes back one slice of events. Its tombstones and its deletions in all revisions commit together. Otherwise a new
/// import could be dropped as a duplicate of an event that is about to be deleted.
/// </summary>
sealed class SliceUndo(
    NpgsqlConnection session,
    DataCatalog catalog,
    PendingUndo undo,
    UndoSlice slice,
    Action<UndoPoint>? failpoint
)
{
    /// <summary>
    /// Reads a fingerprint that changes with each erasure, promotion and replay. It returns no value while an erasure
    /// is in progress.
    /// </summary>
    const string ReadState = $"""
        SELECT concat_ws(' ', version, revision,
            (SELECT array_agg(oid ORDER BY oid) FROM pg_namespace WHERE nspname ~ '^rev_\d+$'))
        FROM control.tombstone_state, control.live WHERE NOT {ErasureRequests.AnyPendingInPostgres}
        """;

    /// <summary>
    /// Adds tombstones that cover every copy received so far. The database's current time alone isn't enough, because
    /// the clock of the host that received a copy may be ahead of it.
    /// </summary>
    const string AddTombstones = """
        WITH u AS (UPDATE control.undos SET events_removed = events_removed + $6, received_until = greatest(
            clock_timestamp(), $5, (SELECT max(received_at) FROM control.imports WHERE tenant = $2),
            (SELECT max(received_until) FROM control.undos) + interval '1 microsecond')
            WHERE undo_id = $1 RETURNING received_until)
        INSERT INTO control.undone_events (tenant, event_id, received_from, received_until)
        SELECT $2, s.*, u.received_until FROM unnest($3::uuid[], $4::timestamptz[]) AS s, u
        """;

    const string OfIds = "WHERE tenant = $1 AND event_id = ANY ($2)";

    readonly Recount _recount = new(session);

    /// <returns>False if something changed between the scan and the lock. Nothing was done.</returns>
    public async Task<bool> TryRunAsync(UndoPlan plan, CancellationToken cancellationToken)
    {
        // 1. Stop if an erasure is pending. It must run first, because the ids of erased events must stay in the
        // ledger.
        if (await ReadStateAsync(cancellationToken) is not { } state)
            return false;
        // 2. Scan each revision without a lock. A crash from here to the commit changes nothing.
        var live = await RevisionSql.LiveAsync(session, cancellationToken);
        var scans = (await RevisionSql.AllAsync(session, cancellationToken))
            .OrderBy(revision => revision != live)
            .Select(revision => (Revision: revision, Scan: new UndoScan(session, slice)))
            .ToList();
        foreach (var (revision, scan) in scans)
        {
            await RevisionSql.UseAsync(session, revision, cancellationToken);
            await scan.ReadAsync(cancellationToken);
        }
        // A backlog or a replay can store many events during the scans. Read most of them now, so that writers wait for
        // the lock only briefly.
        foreach (var (revision, scan) in scans)
        {
            await RevisionSql.UseAsync(session, revision, cancellationToken);
            if (!await scan.TryAddSinceAsync(cancellationToken))
                return false;
        }
        failpoint?.Invoke(UndoPoint.AfterUndoScan);
        // 3. Lock out uploads, promotions, batches and new erasures, in the order in which they take these locks.
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (!await plan.TryLockAsync(slice, cancellationToken))
            return false;
        await session
            .Command("SET LOCAL lock_timeout = '2s'; SELECT FROM control.live FOR SHARE")
            .RunAsync(cancellationToken);
        foreach (var (revision, scan) in scans)
        {
            await RevisionSql.UseAsync(session, revision, cancellationToken);
            await session.Command(Recount.LockOffsets).RunAsync(cancellationToken);
            if (!await scan.TryAddSinceAsync(cancellationToken))
                return false;
        }
        await session.Command($"{Tombstones.ReadVersion} FOR UPDATE").RunAsync(cancellationToken);
        if (await ReadStateAsync(cancellationToken) != state)
            return false;
        // 4. Delete the events, free their ids, and recount.
        var anyDurationChanged = false;
        foreach (var (revision, scan) in scans)
        {
            await RevisionSql.UseAsync(session, revision, cancellationToken);
            if (scan.Removed.Count > 0)
                anyDurationChanged |= await RemoveAsync(scan, live, cancellationToken);
            // A replay's next batch may already have read the old durations from the live revision. Raising the epochs
            // fences that batch.
            if (anyDurationChanged && revision != live)
                await session.Command(ReplayStore.RaiseEpochs(revision)).RunAsync(cancellationToken);
        }
        HashSet<Guid> otherIds = [];
        foreach (var step in catalog.Steps<IUndoStep>())
            otherIds.UnionWith(await step.RunAsync(session, scans.Select(s => s.Revision), slice, cancellationToken));
        // 5. Add the tombstones. Incrementing the tombstone version makes each partition's next batch check them.
        await RecordAsync(scans[0].Scan.Removed.ConvertAll(e => e.Row), otherIds, cancellationToken);
        failpoint?.Invoke(UndoPoint.BeforeUndoCommit);
        await transaction.CommitAsync(cancellationToken);
        failpoint?.Invoke(UndoPoint.AfterUndoCommit);
        return true;
    }

    Task<string?> ReadStateAsync(CancellationToken cancellationToken) =>
        session.Command(ReadState).FirstOrDefaultAsync<string>(cancellationToken);

    /// <returns>Whether the duration of a remaining event has changed.</returns>
    async Task<bool> RemoveAsync(UndoScan scan, string live, CancellationToken cancellationToken)
    {
        await _recount.DeleteRowsAsync(scan.Removed, cancellationToken);
        await session
            .Command(
                $"DELETE FROM event_ledger {OfIds}",
                undo.Tenant,
                scan.Removed.Select(e => e.Row.EventId).ToArray()
            )
            .RunAsync(cancellationToken);
        var rules = await StoredCountingRules.ReadAsync(session, cancellationToken);
        var (activity, tasks) = (new ActivityUndo(session, _recount, rules), new AnnotationTaskUndo(session, rules));
        void Touch(IReadOnlyCollection<StoredEvent> events)
        {
            activity.Touch(events);
            tasks.Touch(events);
        }
        var regrown = await TotalsUndo.ResetAsync(session, scan, live, cancellationToken);
        Touch([.. scan.Removed, .. regrown.Keys]);
        await TotalsUndo.RegrowAsync(session, regrown, rules, cancellationToken);
        // With their new durations, these events can reach into other buckets.
        Touch(regrown.Keys);
        await activity.RunAsync(undo.Tenant, scan, cancellationToken);
        await tasks.RunAsync(undo.Tenant, scan, cancellationToken);
        return regrown.Count > 0;
    }

    async Task RecordAsync(List<EventRow> removed, HashSet<Guid> otherIds, CancellationToken cancellationToken)
    {
        Task RunAsync(string sql, params object[] values) => session.Command(sql, values).RunAsync(cancellationToken);
        var latest = EventStatements.ToDateTime(removed.Select(r => r.ReceivedAtUs).DefaultIfEmpty().Max());
        Guid[] ids = [.. removed.Select(r => r.EventId).Union(otherIds)];
        await RunAsync(AddTombstones, undo.UndoId, undo.Tenant, slice.Ids, slice.ReceivedFrom, latest, ids.Length);
        await RunAsync(Tombstones.IncrementVersion);
        await RunAsync($"DELETE FROM control.redacted_events {OfIds}", undo.Tenant, ids);
        await ImportStateUndo.RunAsync(session, undo, slice, removed, cancellationToken);
    }
}
