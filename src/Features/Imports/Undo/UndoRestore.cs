using Pipeline.Features.Imports.Undo.Postgres;
using Pipeline.Features.Imports.Uploads.Entries;
using Pipeline.Features.Imports.Uploads.Uncounted;
using Pipeline.Operations.Backups;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features.Imports.Undo;

/// <summary>
/// Repeats the undos that came after a backup. It removes exactly the listed events, and makes no new plan, because the
/// restored database doesn't know the later uploads for which an undo kept events. Each step can be repeated.
/// </summary>
sealed class UndoRestore : IRestoreStep
{
    /// <summary>
    /// An undo that hadn't finished is rejected, unless it is pending in the backup. An upload can have only one undo,
    /// and has two in the list if it was undone again after an earlier restore.
    /// </summary>
    const string AddUndo = """
        INSERT INTO control.undos AS u (undo_id, import_id, tenant, source, requested_at, occurred_from, occurred_to,
            received_until, finished_at, events_removed, events_kept, days, state, error)
        SELECT @undoId, CASE WHEN NOT EXISTS (SELECT FROM control.undos WHERE import_id = @importId::uuid
                AND undo_id <> @undoId AND state <> 'rejected') THEN @importId::uuid END,
            @tenant, @source, @requestedAt, @occurredFrom::timestamptz, @occurredTo::timestamptz,
            @receivedUntil::timestamptz, coalesce(@finishedAt::timestamptz, now()), @eventsRemoved, @eventsKept,
            @days::date[], CASE WHEN @isDone THEN 'done' ELSE 'rejected' END,
            CASE WHEN NOT @isDone THEN 'A restore interrupted this undo. Request it again.' END
        ON CONFLICT (undo_id) DO UPDATE SET received_until = greatest(u.received_until, excluded.received_until)
        """;

    const string FinishUndo = """
        UPDATE control.undos SET state = 'done', error = NULL, user_ids = NULL, event_ids = NULL,
            finished_at = @finishedAt, events_removed = @eventsRemoved, events_kept = @eventsKept, days = @days::date[]
        WHERE undo_id = @undoId AND state <> 'done'
        """;

    /// <summary>An undo's <c>received_until</c> is that of its last slice.</summary>
    const string SelectUndo = """
        SELECT undo_id, tenant, source, import_id, occurred_from FROM control.undos
        WHERE tenant = $1 AND received_until >= $2 ORDER BY received_until LIMIT 1
        """;

    const string IsListed = "tenant = $1 AND received_until = $2";

    const string SelectMissing = $"""
        SELECT id FROM unnest($3::uuid[]) AS id
        WHERE NOT EXISTS (SELECT FROM control.undone_events WHERE event_id = id AND {IsListed} OFFSET 0) ORDER BY id
        """;

    const string MarkRestored =
        $"UPDATE control.undone_events SET is_restored = true WHERE event_id = ANY ($3) AND {IsListed} AND NOT is_restored";

    /// <summary>Selects the corrections in the backup whose undo has restored their row since.</summary>
    const string SelectReverted = """
        SELECT i.tenant, i.import_id FROM control.corrected_rows c
            JOIN control.imports i ON (i.tenant, i.corrects) = (c.tenant, c.row_id)
            JOIN control.undos u ON u.import_id = i.import_id AND u.state = 'done'
        WHERE EXISTS (SELECT FROM control.undone_events t WHERE t.event_id = ANY (c.event_ids) AND t.tenant = c.tenant
            AND t.received_until > c.undone_after AND t.is_restored)
        ORDER BY i.received_at DESC
        """;

    public async Task RepeatAsync(
        NpgsqlConnection session,
        DataCatalog catalog,
        string revision,
        ErasureList list,
        CancellationToken cancellationToken
    )
    {
        Task RunAsync(string sql, params object[] values) => session.Command(sql, values).RunAsync(cancellationToken);
        await RunAsync(UndoRunner.SetUp);
        // 1. Add the undos, so that the list of imports shows them and batches look up their tombstones.
        foreach (var undo in list.Undos)
        {
            await session.NamedCommand(AddUndo, undo).RunAsync(cancellationToken);
            if (!undo.IsDone)
                continue;
            await session.NamedCommand(FinishUndo, undo).RunAsync(cancellationToken);
            await RunAsync(UndoRunner.DeleteNotes, undo.UndoId);
        }
        // 2. Remove the events of each slice that has no tombstones yet, and add those in the same transaction.
        foreach (var listed in list.UndoneEvents.OrderBy(e => e.ReceivedUntil))
        {
            var (tenant, until, ids) = (listed.Tenant, listed.ReceivedUntil, listed.ReadIds());
            var missing = await session.Command(SelectMissing, tenant, until, ids).ToListAsync<Guid>(cancellationToken);
            if (missing.Count > 0)
            {
                var undo = await session
                    .Command(SelectUndo, tenant, until)
                    .FirstOrDefaultAsync<PendingUndo>(cancellationToken);
                var slice = new UndoSlice(tenant, [.. missing], [.. missing.Select(_ => listed.ReceivedFrom)])
                {
                    ReceivedUntil = until,
                };
                await new SliceUndo(
                    session,
                    catalog,
                    undo ?? new(default, tenant, "", null, null),
                    slice,
                    null
                ).RepeatAsync(revision, cancellationToken);
            }
            if (listed.IsRestored)
                await RunAsync(MarkRestored, tenant, until, ids);
        }
        // 3. Bring back the rows of undone corrections. If Kafka still has their new copies, those count once.
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        foreach (
            var (tenant, id) in await session.Command(SelectReverted).ToListAsync<(string, Guid)>(cancellationToken)
        )
            await new RowRestore(session, tenant, id).TryRunAsync(cancellationToken);
        foreach (var tenant in list.Undos.Select(u => u.Tenant).Distinct())
            await RunAsync(UncountedStore.FollowUndos, tenant);
        await transaction.CommitAsync(cancellationToken);
    }
}
