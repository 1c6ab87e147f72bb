using Pipeline.Features.Imports.Labels;
using Pipeline.Features.Imports.Notes;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets.History;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>
/// Creates the response for a caller who must learn nothing about stored data. It reads the file as if nothing were
/// stored, and stores nothing. Its session has no upload, history or notes, so an importer has no stored data to
/// reveal. It may use settings, such as whether labels are on, but must never look up work, labels or people.
/// </summary>
sealed class FileOnlyRunner(
    IImportPublisher publisher,
    LabelSources labelSources,
    DurationLimit durationLimit,
    DefaultZones defaultZones
)
{
    static readonly ImportWarning NotCompared = new(
        "not_compared",
        "Your key can't see stored work, so this report describes only the file. Work that was imported before counts "
            + "once, and a row that conflicts with it waits for a lead. To compare the file with earlier "
            + "imports, use a key with the scope team."
    );

    /// <summary>Replaces the usual message, which would reveal the number of new events.</summary>
    const string StoppedDetail =
        "The import stopped before the end of the file. "
        + "Send the same data again later. Events that are already imported won't be counted twice.";

    /// <param name="mode">For an import, all events of the file count against the key's rate limit.</param>
    public async Task<UploadResult> RunAsync(
        UploadRequest request,
        UploadMode mode,
        SessionReader read,
        CancellationToken cancellationToken
    )
    {
        var session = new ImportSession(request.Tenant, request.Source, ValidateAsync)
        {
            IsDryRun = mode == UploadMode.Preview,
            FileName = request.File,
            DefaultZones = request.UsesTeamZone ? defaultZones : null,
            ClientDisconnected = request.ClientDisconnected,
        };
        if (request.IsListed)
            session.Account.LongestDuration = await durationLimit.TryReadAsync(cancellationToken);
        if (
            request.CanHaveLabels
            && await labelSources.IsOnAsync(request.Tenant, request.Source, request.IsListed, cancellationToken)
        )
            session.TurnLabelsOn(history: null);
        if (await read(session) is { } problem)
            return new(session, null, problem);
        var report = ImportReport.Of(session, mode != UploadMode.Import);
        return new(
            session,
            report with
            {
                AlreadyKnown = null,
                Totals = [.. report.Totals.Select(person => person with { New = null })],
                Labels = report.Labels is { } labels ? labels with { AlreadyKnown = null } : null,
                Warnings = request.IsListed ? [.. report.Warnings, NotCompared] : report.Warnings,
            },
            null
        );

        async Task ValidateAsync(ImportSession target, IReadOnlyList<ImportedEvent> chunk, CancellationToken token)
        {
            foreach (var events in chunk.Chunk(EventLimits.BatchEventsMax))
            {
                var batch = ImportDelivery.CreateBatch(target, events);
                var isWebhook = target.IsWebhook && !request.IsListed;
                // Charge all events against the rate limit. Charging only the new ones would reveal their number in the
                // header RateLimit-Remaining.
                if (mode == UploadMode.Import && !isWebhook)
                    await publisher.WaitForRateLimitAsync(request.Sender, events.Length, batch.Json.Length, token);
                // A webhook is never sent again, so it must not fail here.
                var rejected = publisher.Validate(batch) ?? (isWebhook ? [] : throw ImportDelivery.NoMemory());
                ImportDelivery.Reject(target, rejected, events);
                target.Accepted += events.Length - rejected.Count;
            }
        }
    }

    /// <summary>
    /// Adds the only facts about the real import that the caller may see: its id, and whether a server failed.
    /// </summary>
    /// <param name="stored">Null if the real import failed.</param>
    public static (ImportReport?, Problem?) AddOutcome(ImportReport report, ImportReport? stored, TimeSpan retryAfter)
    {
        if (stored is null)
            return (null, new(503, "not_taken", StoppedDetail) { RetryAfter = retryAfter });
        var outages = stored.Warnings.Where(w => w.Reason is "not_listed" or ImportNoteStore.UnavailableWarning);
        return (
            report with
            {
                // Return the id only for a file, which is what the warning indicates. Whether a stream is listed can
                // depend on earlier imports, so its id would reveal stored data.
                ImportId = report.Warnings.Contains(NotCompared) ? stored.ImportId : null,
                Warnings = [.. report.Warnings, .. outages],
            },
            null
        );
    }
}
