using Pipeline.Features.Imports.Labels;
using Pipeline.Features.Imports.Notes;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Uploads.Uncounted;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads;

enum UploadMode
{
    Import,
    Preview,

    /// <summary>
    /// Stores nothing, but fails wherever the import would. A preview lets some parameters be missing.
    /// </summary>
    Check,
}

/// <summary>Adds the work of a file or entry to the session, and flushes it.</summary>
/// <returns>Null, or why the import stopped.</returns>
delegate Task<Problem?> SessionReader(ImportSession session);

/// <summary>Has either a report or a problem.</summary>
sealed record UploadResult(ImportSession Session, ImportReport? Report, Problem? Problem);

/// <summary>Runs an import: adds it to the list of imports, reads it, and compares it with earlier uploads.</summary>
sealed class UploadRunner(
    NpgsqlDataSource database,
    Pseudonyms pseudonyms,
    PrivacyOptions privacy,
    ImportDelivery delivery,
    ImportNoteStore notes,
    DefaultZones defaultZones,
    DurationLimit durationLimit,
    UncountedWriter uncounted,
    LabelSources labelSources,
    LabelHistory labelHistory,
    RatedQuestionStore ratedQuestions,
    IngestOptions options,
    TimeProvider clock
)
{
    public async Task<UploadResult> RunAsync(
        UploadRequest request,
        UploadMode mode,
        SessionReader read,
        CancellationToken cancellationToken
    )
    {
        var upload = request.IsListed ? new Upload(request, database, pseudonyms, privacy) : null;
        ImportSession? session = null;
        var isFinished = false;
        try
        {
            // 1. List the upload. After a crash it stays listed as unfinished, and can be undone.
            var receivedAt =
                upload is not null && mode == UploadMode.Import
                    ? await upload.StartAsync(clock.GetUtcNow(), cancellationToken)
                    : clock.GetUtcNow();
            // 2. Record and publish its events, chunk by chunk. A table is compared with earlier uploads first.
            session = CreateSession(request, mode, upload, receivedAt);
            if (upload is not null)
                session.Account.LongestDuration = await durationLimit.TryReadAsync(cancellationToken);
            if (
                request.CanHaveLabels
                && await labelSources.IsOnAsync(request.Tenant, request.Source, request.IsListed, cancellationToken)
            )
                session.TurnLabelsOn(labelHistory);
            if (await read(session) is { } problem)
                return new(session, null, problem);
            if (mode == UploadMode.Import)
                await ratedQuestions.SaveAsync(session, cancellationToken);
            // 3. Store its uncounted work and its totals.
            if (upload is { Request.IsByHand: false, Comparison.Changes: null })
                await upload.Comparison.CompareEventsAsync(session, cancellationToken);
            var changes = upload?.Comparison.Changes;
            if (changes is not null && request.Replaces is not [])
                changes = changes with { MissingEvents = upload!.LostEvents.Count };
            if (changes is not null)
                await upload!.ClosedMonths.WarnAsync(
                    session,
                    request.Replaces is [] ? [] : changes.Rows,
                    cancellationToken
                );
            var report = ImportReport.Of(session, mode != UploadMode.Import) with
            {
                ImportId = upload?.Id,
                Changes = changes,
            };
            if (upload?.Id is not null)
            {
                await uncounted.SaveAsync(session, cancellationToken);
                await upload.FinishAsync(report, cancellationToken);
            }
            isFinished = true;
            return new(session, report, null);
        }
        catch (Exception e)
            when (upload is not null
                && !cancellationToken.IsCancellationRequested
                && !request.ClientDisconnected.IsCancellationRequested
                && StoreErrors.TryLog(e)
            )
        {
            // A listed upload must not publish events that it can't record, because no undo would find them.
            if (upload.Id is not null || request is not { Replaces: [], IsByHand: false, NeedsComparison: false })
            {
                session ??= CreateSession(request, mode, null, clock.GetUtcNow());
                return new(session, null, ImportRunner.Stopped(session, "PostgreSQL is unavailable.", options));
            }
            return await RunAsync(request with { IsListed = false }, mode, ReadUnlistedAsync, cancellationToken);
        }
        finally
        {
            if (upload?.Id is not null && !isFinished)
                await upload.StopAsync();
        }

        Task<Problem?> ReadUnlistedAsync(ImportSession unlisted)
        {
            unlisted.Warn(
                "not_listed",
                "PostgreSQL is unavailable, so this file won't be in the list of "
                    + "imports. Its work can only be taken back by source, person and day."
            );
            return read(unlisted);
        }
    }

    ImportSession CreateSession(UploadRequest request, UploadMode mode, Upload? upload, DateTimeOffset receivedAt) =>
        new(request.Tenant, request.Source, mode == UploadMode.Import ? delivery.DeliverAsync : delivery.PreviewAsync)
        {
            IsDryRun = mode == UploadMode.Preview,
            ReceivedAt = receivedAt,
            Upload = upload,
            FileName = request.File,
            TableHistory = upload is null ? null : new(database, pseudonyms, isDryRun: mode != UploadMode.Import),
            DefaultZones = request.UsesTeamZone ? defaultZones : null,
            ClientDisconnected = request.ClientDisconnected,
            ApiKeyName = request.IsReportWithheld ? null : request.Sender,
            Notes = notes with { IsReadOnly = mode != UploadMode.Import },
        };
}
