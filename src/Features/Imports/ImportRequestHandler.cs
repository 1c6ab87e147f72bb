using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Recognition;
using Pipeline.Features.Imports.Uploads;
using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Features.People.Names;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Features.Imports;

/// <summary>The HTTP side of an import.</summary>
sealed class ImportRequestHandler(
    ImportRunner runner,
    UploadRunner uploads,
    FileOnlyRunner fileOnly,
    UploadReplacer replacer,
    ImportLock imports,
    CorrectionAccess access,
    RememberedSettings remembered,
    IImportPublisher publisher,
    IngestOptions options,
    StopTokens stopTokens
)
{
    static readonly Problem NotCompared = new(
        503,
        "not_taken",
        "PostgreSQL is unavailable, so the table can't be compared with earlier imports. Send it again later."
    );

    /// <param name="requested">The importer of the route, or null to recognize the file.</param>
    public async Task<IResult> HandleAsync(IImporter? requested, ImportQuery query, HttpContext http)
    {
        var importer = requested ?? ImporterCatalog.Table;
        if (requested is IConfigurableImporter own && own.Configure(http.Request.Query, out importer) is { } invalid)
            return invalid;
        if (query.Validate(importer.Name, out var isDryRun) is { } invalidQuery)
            return Reject(invalidQuery);
        if (query.KeepsBoth() && !CorrectionAccess.SeesStoredData(http.Caller()))
            return Reject(new(403, "scope_missing", "keep_both needs a key with the scope team or operations."));
        // Label Studio disconnects after a second, possibly before its webhook has been read, and never retries. So a
        // request that may be a webhook isn't canceled when the client disconnects.
        var cancellationToken = requested?.ReceivesWebhooks ?? true ? stopTokens.Abandoning : http.RequestAborted;

        var (file, unreadable) = await ReadBodyAsync(http.Request, query, cancellationToken);
        if (file is null && isDryRun && query.FindEncoding() is null && access.Check(http) is null)
            unreadable = await remembered.AddEncodingAsync(unreadable!, http.Tenant(), cancellationToken);
        if (file is null)
            return Reject(unreadable!);
        await using var _ = file;
        var recognized = await RecognizedFile.FindAsync(file, cancellationToken);
        var call = new ImportCall(http, query, file, recognized, importer, IsTableRequested: requested is not null);
        var (report, problem) = CorrectionAccess.SeesStoredData(http.Caller())
            ? await ImportWithComparisonAsync(call, cancellationToken)
            : await ImportWithoutComparisonAsync(call, cancellationToken);
        return problem is null ? Results.Json(report, ApiJson.Options) : Reject(problem);

        // A failed preview loses no work, so it doesn't count against data quality.
        Problem Reject(Problem rejection)
        {
            if (!isDryRun)
                publisher.CountRejectedRequest(http.Tenant(), rejection.Code);
            return rejection;
        }
    }

    async Task<(ImportReport?, Problem?)> ImportWithComparisonAsync(
        ImportCall call,
        CancellationToken cancellationToken
    )
    {
        var isLead = access.Check(call.Http) is null;
        // A tool's export has no columns to choose.
        if (isLead && call.Recognized is null && call.Importer.Name == ImporterCatalog.Table.Name)
            call = call with
            {
                Settings = await ChosenSettings.OfAsync(call.File, call.Http.Request.Query, cancellationToken),
            };
        var (report, problem) = await ImportAsync(call, cancellationToken);
        // Remove the stored work from the report if the request comes from a page on another origin, or if the imports
        // API is turned off.
        if (report?.Changes is { } changes && !isLead)
            report = report with { Changes = changes with { Replaces = [], Rows = [] } };
        if (problem is not null && !isLead)
            problem = problem with { Extensions = [.. problem.Extensions.Where(e => e.Name != "changes")] };
        var header = report?.Header ?? problem?.Extensions.FirstOrDefault(e => e.Name == "header").Value;
        if (
            call.Query.IsDryRun()
            && (call.Settings, header) is ({ } request, IReadOnlyList<string> names)
            && await remembered.FindAsync(call.Http.Tenant(), request, names, cancellationToken) is { } settings
        )
            return problem is null
                ? (report! with { RememberedSettings = settings }, null)
                : (null, problem with { Extensions = [.. problem.Extensions, ("remembered_settings", settings)] });
        return (report, problem);
    }

    /// <summary>
    /// Imports for a caller who may not see stored data. A first pass builds the response from the file alone. The real
    /// import then runs as for any other caller.
    /// </summary>
    async Task<(ImportReport?, Problem?)> ImportWithoutComparisonAsync(
        ImportCall call,
        CancellationToken cancellationToken
    )
    {
        var (report, problem) = await ImportAsync(call with { IsFileOnly = true }, cancellationToken);
        if (call.Query.IsDryRun() || problem?.Status == 503)
            return (report, problem);
        // Run the real import even if the file is invalid, so that the part before the error is imported.
        var (stored, _) = await ImportAsync(call, cancellationToken);
        return report is null ? (null, problem) : FileOnlyRunner.AddOutcome(report, stored, options.RetryAfter);
    }

    async Task<(ImportReport?, Problem?)> ImportAsync(ImportCall call, CancellationToken cancellationToken)
    {
        var (http, query, file, recognized, importer, isTableRequested) = call;
        var isDryRun = query.IsDryRun();
        if (importer.Name == ImporterCatalog.Table.Name)
        {
            var selector = new ImporterSelector(http.Request.Query, DryRunAsync);
            (importer, var unselected) = await selector.SelectAsync(recognized, isTableRequested);
            if (unselected is not null)
                return (null, unselected);
        }
        var isTable = importer.Name == ImporterCatalog.Table.Name;
        var other = recognized?.Importer.Name == importer.Name ? null : recognized;
        // A client that disconnects must not leave a replacement half done.
        var replaces = query.Replace is not null && !isDryRun;
        cancellationToken = importer.ReceivesWebhooks || replaces ? stopTokens.Abandoning : http.RequestAborted;
        var sent = new UploadRequest(http.Tenant(), query.SourceOr(importer.Name))
        {
            IsListed =
                isTable
                || (query.FileName ?? query.Replace) is not null
                || await IsExportAsync(importer, file, recognized, cancellationToken),
            Sender = http.Caller().Name,
            IsReportWithheld = !CorrectionAccess.SeesStoredData(http.Caller()),
            File = DisplayName.Clean(query.FileName) is { Length: > 0 } name ? name : null,
            Settings = call.Settings,
            Replaces = query.ReplacedIds(),
            KeepsBoth = query.KeepsBoth(),
            CanBeCorrected = access.IsServed,
            NeedsComparison = isTable,
            KeepsSharedEvents = !isTable,
            UsesTeamZone = isTable && recognized is null,
            CanHaveLabels = importer.CanReadLabels,
            ClientDisconnected = replaces ? default : http.RequestAborted,
        };
        var result = isTable && !isDryRun && !call.IsFileOnly ? await SendLockedAsync() : await SendAsync();
        if (result is not var (session, report, problem))
            return (null, UploadStore.NotFound);
        if (problem is { Status: 400 } && other is not null)
            problem = problem with { Detail = $"{problem.Detail} {other.Advice}" };
        if (problem is not null || isDryRun || call.IsFileOnly)
            return (report, problem);

        // A webhook's response must not wait for the names.
        if (session.IsWebhook)
            http.Response.OnCompleted(() => runner.SaveNamesAsync(session));
        else
            await runner.SaveNamesAsync(session);
        return (report, null);

        async Task<UploadResult?> SendLockedAsync()
        {
            try
            {
                return await imports.RunAsync(sent.Tenant, SendAsync, cancellationToken);
            }
            catch (Exception e) when (StoreErrors.TryLog(e))
            {
                return new(null!, null, NotCompared with { RetryAfter = options.RetryAfter });
            }
        }

        async Task<UploadResult?> SendAsync() =>
            await replacer.PrepareAsync(sent, cancellationToken) is not { } request ? null
            : replaces
                ? await replacer.ReplaceAsync(
                    request,
                    ReadAsync,
                    () => replacer.UndoAsync(request.Tenant, request.Replaces, cancellationToken),
                    cancellationToken
                )
            : await RunAsync(request, isDryRun ? UploadMode.Preview : UploadMode.Import, ReadAsync);

        Task<UploadResult> RunAsync(UploadRequest upload, UploadMode mode, SessionReader read) =>
            call.IsFileOnly
                ? fileOnly.RunAsync(upload, mode, read, cancellationToken)
                : uploads.RunAsync(upload, mode, read, cancellationToken);

        Task<Problem?> ReadAsync(ImportSession target)
        {
            if (other is null)
                target.Format = recognized?.Format;
            else if (isTable)
                target.Warn("read_as_table", other.TableWarning);
            return runner.RunAsync(importer, file, target, cancellationToken);
        }

        async Task<ImportSession?> DryRunAsync(IImporter candidate)
        {
            var trial = await RunAsync(
                new(http.Tenant(), query.SourceOr(candidate.Name))
                {
                    IsListed = false,
                    ClientDisconnected = http.RequestAborted,
                },
                UploadMode.Preview,
                target => runner.RunAsync(candidate, file, target, cancellationToken)
            );
            return trial.Problem is null ? trial.Session : null;
        }
    }

    /// <summary>
    /// Whether the request is a tool's export, as opposed to a webhook or a stream. Those must not wait for PostgreSQL
    /// or fill the list of imports. CVAT exports only CSV, so its JSON is always a stream.
    /// </summary>
    static async Task<bool> IsExportAsync(
        IImporter importer,
        ImportFile file,
        RecognizedFile? recognized,
        CancellationToken cancellationToken
    )
    {
        if (importer.ReceivesWebhooks && recognized is not null)
            return recognized.Format != LabelStudioFiles.Webhook;
        var head = await FileHead.ReadAsync(file, cancellationToken);
        return head.TextFormat is not null || (head.IsArray && importer is not Features.Imports.Cvat.CvatImporter);
    }

    async Task<(ImportFile?, Problem?)> ReadBodyAsync(
        HttpRequest request,
        ImportQuery query,
        CancellationToken cancellationToken
    ) =>
        request.ContentLength > options.SourceBytesMax ? (null, ImportFile.TooLarge(options.SourceBytesMax))
        : BodyEncodings.Decompress(request) is not { } body ? (null, BodyEncodings.UnsupportedEncoding)
        : await ImportFile.ReadAsync(body, options.SourceBytesMax, cancellationToken, query.FindEncoding());

    sealed record ImportCall(
        HttpContext Http,
        ImportQuery Query,
        ImportFile File,
        RecognizedFile? Recognized,
        IImporter Importer,
        bool IsTableRequested
    )
    {
        /// <summary>Whether to read the file without looking up or storing anything.</summary>
        public bool IsFileOnly { get; init; }

        /// <inheritdoc cref="UploadRequest.Settings"/>
        public ChosenSettings? Settings { get; init; }
    }
}
