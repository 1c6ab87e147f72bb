using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Sinks.EventBlocks;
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

    const string AddListedTombstones = """
        INSERT INTO control.undone_events (tenant, event_id, received_from, received_until)
        SELECT $1, s.*, $4 FROM unnest($2::uuid[], $3::timestamptz[]) AS s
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
        var removed = scans[0].Scan.Removed.ConvertAll(e => e.Row);
        var count = await RemoveRestAsync(scans.ConvertAll(s => s.Revision), removed, cancellationToken);
        // 5. Add the tombstones. Incrementing the tombstone version makes each partition's next batch check them.
        var latest = UnixTime.FromUs(removed.Select(r => r.ReceivedAtUs).DefaultIfEmpty().Max());
        await session
            .Command(AddTombstones, undo.UndoId, undo.Tenant, slice.Ids, slice.ReceivedFrom, latest, count)
            .RunAsync(cancellationToken);
        await session.Command(Tombstones.IncrementVersion).RunAsync(cancellationToken);
        failpoint?.Invoke(UndoPoint.BeforeUndoCommit);
        await transaction.CommitAsync(cancellationToken);
        failpoint?.Invoke(UndoPoint.AfterUndoCommit);
        return true;
    }

    /// <summary>Repeats the slice in a restored revision. That isn't live yet, so nothing else changes it.</summary>
    public async Task RepeatAsync(string revision, CancellationToken cancellationToken)
    {
        var scan = new UndoScan(session, slice);
        await scan.ReadAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session.Command(Recount.LockOffsets).RunAsync(cancellationToken);
        if (scan.Removed.Count > 0)
            await RemoveAsync(scan, revision, cancellationToken);
        await RemoveRestAsync([revision], scan.Removed.ConvertAll(e => e.Row), cancellationToken);
        await session
            .Command(AddListedTombstones, undo.Tenant, slice.Ids, slice.ReceivedFrom, slice.ReceivedUntil)
            .RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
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
        await new BlockEditor(session).UndoAsync(undo.Tenant, scan.Removed, regrown.Keys, cancellationToken);
        // With their new durations, these events can reach into other buckets.
        Touch(regrown.Keys);
        await activity.RunAsync(undo.Tenant, scan, cancellationToken);
        await tasks.RunAsync(undo.Tenant, scan, cancellationToken);
        return regrown.Count > 0;
    }

    /// <summary>Removes what features and importers stored about the slice's events.</summary>
    /// <returns>The number of removed events, including labels without a row.</returns>
    async Task<int> RemoveRestAsync(List<string> revisions, List<EventRow> removed, CancellationToken cancellationToken)
    {
        var ids = removed.Select(r => r.EventId).ToHashSet();
        foreach (var step in catalog.Steps<IUndoStep>())
            ids.UnionWith(await step.RunAsync(session, revisions, slice, cancellationToken));
        await session
            .Command($"DELETE FROM control.redacted_events {OfIds}", undo.Tenant, ids.ToArray())
            .RunAsync(cancellationToken);
        await ImportStateUndo.RunAsync(session, undo, slice, removed, cancellationToken);
        return ids.Count;
    }
}
