using Pipeline.Features.Imports.Uploads.Entries;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>Runs the pending undos in PostgreSQL. After a crash, it continues with the events that are left.</summary>
/// <param name="session">Unpooled, because its settings are changed. Only one runner may work at a time.</param>
/// <param name="failpoint">For tests; null in production.</param>
sealed class UndoRunner(NpgsqlConnection session, DataCatalog catalog, Action<UndoPoint>? failpoint = null)
{
    /// <summary>
    /// Session settings. Custom plans are forced because they look up the elements of an array parameter in a hash
    /// table.
    /// </summary>
    public const string SetUp = """
        SET idle_in_transaction_session_timeout = '60s'; SET client_min_messages = warning; SET jit = off;
        SET plan_cache_mode = force_custom_plan; SET random_page_cost = 1.1; SET work_mem = '32MB'
        """;

    /// <summary>
    /// Selects the pending undos. The row lock waits until retention has finished dropping a week, if it is doing so.
    /// Retention starts no further drop while an undo is pending.
    /// </summary>
    const string SelectPending = $"""
        SELECT undo_id, tenant, source, import_id, occurred_from, restores_row FROM control.undos, control.tombstone_state s
        WHERE state = 'pending' AND NOT {ErasureRequests.AnyPendingInPostgres} ORDER BY requested_at FOR SHARE OF s
        """;

    /// <summary>
    /// Deletes the upload's remaining notes, which have no event of their own, if none of its events were kept.
    /// </summary>
    public const string DeleteNotes = """
        DELETE FROM control.import_notes n USING control.undos u JOIN control.imports i USING (import_id)
        WHERE u.undo_id = $1 AND u.events_kept = 0 AND n.user_id IS NOT NULL
            AND (n.tenant, n.source, n.received_at) = (i.tenant, i.source, i.received_at)
        """;

    const string End = """
        UPDATE control.undos SET state = $2, error = nullif($3, ''), finished_at = clock_timestamp(), user_ids = NULL,
            event_ids = NULL
        WHERE undo_id = $1
        """;

    /// <summary>The number of events per transaction. It is limited because writers wait for the transaction.</summary>
    public int SliceEvents { get; init; } = 50_000;

    /// <summary>Tries each pending undo once. An undo that conflicts with a concurrent change stays pending.</summary>
    /// <exception cref="AggregateException">Some undos failed. That didn't keep the others from running.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await session.Command(SetUp).RunAsync(cancellationToken);
        List<Exception> errors = [];
        foreach (var undo in await session.Command(SelectPending).ToListAsync<PendingUndo>(cancellationToken))
            try
            {
                await RunAsync(undo, cancellationToken);
            }
            catch (UndoRejectedException e)
            {
                await session.Command(End, undo.UndoId, "rejected", e.Message).RunAsync(cancellationToken);
            }
            catch (Exception e) when (session.State == System.Data.ConnectionState.Open)
            {
                errors.Add(e);
                await session
                    .Command("UPDATE control.undos SET error = $2 WHERE undo_id = $1", undo.UndoId, e.Message)
                    .RunAsync(cancellationToken);
            }
        if (errors.Count > 0)
            throw new AggregateException(errors);
    }

    async Task RunAsync(PendingUndo undo, CancellationToken cancellationToken)
    {
        await RevisionSql.UseAsync(session, await RevisionSql.LiveAsync(session, cancellationToken), cancellationToken);
        var plan = new UndoPlan(session, undo);
        await plan.CreateAsync(cancellationToken);
        while (await plan.NextSliceAsync(SliceEvents, cancellationToken) is { } slice)
            if (!await new SliceUndo(session, catalog, undo, slice, failpoint).TryRunAsync(plan, cancellationToken))
                return;
        await session.Command(DeleteNotes, undo.UndoId).RunAsync(cancellationToken);
        // A corrected row is restored in the transaction that finishes the undo, so a crash neither skips nor repeats
        // that step.
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (undo.RestoresRow)
        {
            if (!await new RowRestore(session, undo.Tenant, undo.ImportId!.Value).TryRunAsync(cancellationToken))
                return;
            failpoint?.Invoke(UndoPoint.BeforeRestoreCommit);
        }
        await session.Command(End, undo.UndoId, "done", "").RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }
}
