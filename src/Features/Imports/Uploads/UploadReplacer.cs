using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Uploads.Uncounted;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>Undoes uploads, and imports a file or an entry in the place of earlier work.</summary>
sealed class UploadReplacer(
    NpgsqlDataSource database,
    UploadStore uploads,
    UploadRunner runner,
    UndoRequests undos,
    UncountedStore uncounted
)
{
    public static readonly TimeSpan UndoTimeout = TimeSpan.FromSeconds(30);

    public static Problem Expired(UndoStatus status) =>
        new(409, "rows_expired", status.Error ?? "Retention has dropped these events, so they can't be taken back.");

    /// <param name="ids">One or more uploads of the tenant.</param>
    /// <param name="restoresRows">
    /// Whether undoing a correction restores the row that it corrected. False if the uploads are being replaced.
    /// </param>
    /// <returns>The status of the first undo that isn't done, or else of the last.</returns>
    public async Task<UndoStatus> UndoAsync(
        string tenant,
        Guid[] ids,
        CancellationToken cancellationToken,
        bool restoresRows = false
    )
    {
        UndoStatus status = null!;
        foreach (var id in ids)
        {
            // Undos run in order, so those of the upload's counted rows end first.
            foreach (var child in await FindChildrenAsync(tenant, [id], cancellationToken))
                await undos.UndoUploadAsync(tenant, child, CancellationToken.None);
            var undo = await undos.UndoUploadAsync(tenant, id, CancellationToken.None, restoresRows);
            await uncounted.FollowUndosAsync(tenant, CancellationToken.None);
            status = await undos.WaitAsync(undo!.Value, UndoTimeout, cancellationToken);
            if (status.IsRejected)
                await uncounted.FollowUndosAsync(tenant, cancellationToken);
            if (!status.IsDone)
                break;
        }
        return status;
    }

    /// <summary>Finds the uploads that have the events of these uploads' counted rows.</summary>
    Task<List<Guid>> FindChildrenAsync(string tenant, Guid[] ids, CancellationToken cancellationToken) =>
        database
            .Command("SELECT import_id FROM control.imports WHERE tenant = $1 AND parent_id = ANY ($2)", tenant, ids)
            .ToListAsync<Guid>(cancellationToken);

    /// <returns>
    /// The request with the ids that undoing its uploads would free, or null if the tenant doesn't have one of those
    /// uploads.
    /// </returns>
    public async Task<UploadRequest?> PrepareAsync(UploadRequest request, CancellationToken cancellationToken)
    {
        if (request.Replaces is [])
            return request;
        // Sort the oldest first, because its undo is the most likely to be rejected due to retention.
        Guid[] ids =
        [
            .. (await uploads.FindAsync(request.Tenant, request.Replaces, cancellationToken)).Select(u => u.Id),
        ];
        Guid[] all = [.. ids, .. await FindChildrenAsync(request.Tenant, ids, cancellationToken)];
        return ids.Length < request.Replaces.Length
            ? null
            : request with
            {
                Replaces = ids,
                Freed = await FreedIds.ReadAsync(database, request.Tenant, all, cancellationToken),
            };
    }

    /// <summary>
    /// Replaces earlier work with an upload. After a failure at any step, the same request can be retried.
    /// </summary>
    /// <param name="undo">Takes back the earlier work. Null if there is none.</param>
    public async Task<UploadResult> ReplaceAsync(
        UploadRequest request,
        SessionReader read,
        Func<Task<UndoStatus>>? undo,
        CancellationToken cancellationToken
    )
    {
        // 1. Check the upload first, so that nothing is taken back if it would fail.
        var check = await runner.RunAsync(request, UploadMode.Check, read, cancellationToken);
        if (check.Report is not { } preview)
            return check;
        var hasNoWork = request.Reason is null && preview.Accepted + preview.AlreadyKnown + check.Session.Held == 0;
        if (hasNoWork && preview.Labels is not { Counted: > 0 })
            return Fail(
                new(
                    400,
                    "nothing_to_import",
                    "No row of this file would count, so nothing was replaced. Preview the file to see why."
                )
            );
        if (
            hasNoWork
            && check.Session.Labels is { IsRequestedWithoutWork: false }
            && (await uploads.FindAsync(request.Tenant, request.Replaces, cancellationToken)).Any(u =>
                u.Totals is not { Events: 0 }
            )
        )
            return Fail(
                new(
                    400,
                    "nothing_to_import",
                    "This file has only labels, but the earlier import has work, so nothing was replaced. To take "
                        + "back that work, add labels_only=true."
                )
            );
        if (check.Session.Upload!.Comparison.Conflicts.HeldElsewhere is { } held)
            return Fail(new(409, held.Reason, held.Detail));
        // 2. Take back earlier rows, so that their ids are free for the new versions.
        var undoesFirst = undo is not null && !request.KeepsSharedEvents;
        var announced = undoesFirst ? check.Session.Upload : null;
        if (announced is not null)
        {
            await announced.AnnounceAsync(check.Session.ReceivedAt, cancellationToken);
            if (await undo!() is { IsDone: false } before)
            {
                await announced.StopAsync(staysListed: !before.IsRejected || request.Replaces.Length > 1);
                return Fail(NotUndone(before, "The new work isn't imported."));
            }
        }
        // 3. Import. The import needs a time of receipt after the undo, so it is a new upload, and the announced one is
        // removed. The check has settled all conflicts.
        var settled = request with { Freed = new(), KeepsBoth = true, Passed = check.Session.Upload.Review.Passed };
        var result = await runner.RunAsync(settled, UploadMode.Import, read, cancellationToken);
        if (announced is not null)
            await announced.StopAsync(staysListed: result.Problem is not null);
        if (result.Problem is { } problem)
            return undoesFirst
                ? Fail(problem with { Detail = $"The earlier work has been taken back. {problem.Detail}" })
                : result;
        // 4. For a tool's export, undo the earlier uploads now. That removes only the events that the new file doesn't
        // have.
        if (request.KeepsSharedEvents && await undo!() is { IsDone: false } after)
            return Fail(NotUndone(after, "The new file is imported."));
        // Report the changes that step 1 found, because the earlier rows were still stored then.
        return result with { Report = result.Report! with { Changes = preview.Changes } };

        UploadResult Fail(Problem failure) => new(check.Session, null, failure);
    }

    static Problem NotUndone(UndoStatus status, string outcome) =>
        status.IsRejected
            ? Expired(status with { Error = $"{outcome} {status.Error}" })
            : new(
                503,
                "undo_pending",
                $"{outcome} The earlier work is still being taken back. Check that the processors are running, and "
                    + "send the same request again."
            )
            {
                RetryAfter = TimeSpan.FromSeconds(5),
            };
}
