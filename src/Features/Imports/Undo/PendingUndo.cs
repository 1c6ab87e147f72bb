namespace Pipeline.Features.Imports.Undo;

/// <summary>A row of <c>control.undos</c>.</summary>
/// <param name="ImportId">Set if it undoes an upload.</param>
/// <param name="OccurredFrom">Set if it takes back the unlisted events of a time range.</param>
sealed record PendingUndo(Guid UndoId, string Tenant, string Source, Guid? ImportId, DateTime? OccurredFrom)
{
    /// <summary>Whether it undoes a correction, so that the corrected row must be restored.</summary>
    public bool RestoresRow { get; init; }
}

/// <summary>The undo can't run, now or later, because retention has dropped rows that the recount needs.</summary>
sealed class UndoRejectedException()
    : Exception(
        "Retention has dropped some of these events, or other events that the same source sent for the same people "
            + "and days. Their metrics can't be recomputed without them."
    );

/// <summary>The failpoints of an undo, at which a test can kill or pause the process.</summary>
enum UndoPoint
{
    AfterUndoScan,
    BeforeUndoCommit,
    AfterUndoCommit,
    BeforeRestoreCommit,
}
