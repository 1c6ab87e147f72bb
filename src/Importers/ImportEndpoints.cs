using System.Globalization;
using Pipeline.Hosting;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Importers.Files;
using Pipeline.Importers.Notes;
using Pipeline.Importers.Pending;
using Pipeline.Importers.Publishing;
using Pipeline.Importers.Recognition;
using Pipeline.Importers.Spreadsheets.History;

namespace Pipeline.Importers;

/// <summary><c>POST /api/v1/sources/…</c>: webhooks and exports of annotation tools, and spreadsheets.</summary>
static class ImportEndpoints
{
    /// <summary>The host must also register an <see cref="IImportPublisher"/>.</summary>
    public static IServiceCollection AddImporters(this IServiceCollection services) =>
        services
            .AddSingleton<StoredEventIds>()
            .AddSingleton<ImportNoteStore>()
            .AddSingleton<EarlierTableImports>()
            .AddSingleton<PendingBatchStore>()
            .AddSingleton<ImportDelivery>()
            .AddSingleton<TableHistoryStore>()
            .AddSingleton<ImportRunner>()
            .AddSingleton<ImportRequestHandler>()
            .AddSingleton<PendingBatchWorker>()
            .AddHostedService(p => p.GetRequiredService<PendingBatchWorker>());

    public static void MapImporters(this IEndpointRouteBuilder api)
    {
        api.MapPost("sources", ([AsParameters] ImportQuery query, HttpContext http, ImportRequestHandler handler) =>
                handler.HandleAsync(null, query, http)
            )
            .WithName("PostSource")
            .WithSummary("Recognize a file's format and import it. It also accepts the parameters of that importer")
            .Produces<ImportReport>()
            .ProducesProblems(400, 413, 415, 503);
        foreach (var importer in ImporterCatalog.All)
        {
            var endpoint = api.MapPost(
                    $"sources/{importer.Name}",
                    ([AsParameters] ImportQuery query, HttpContext http, ImportRequestHandler handler) =>
                        handler.HandleAsync(importer, query, http)
                )
                .WithName("Post" + CultureInfo.InvariantCulture.TextInfo.ToTitleCase(importer.Name).Replace("-", ""))
                .WithSummary(importer.Summary)
                .Produces<ImportReport>()
                .ProducesProblems(400, 413, 415, 503);
            if (importer is not IConfigurableImporter)
                endpoint.CheckQuery();
        }
    }
}

/// <summary>The HTTP side of an import.</summary>
sealed class ImportRequestHandler(
    ImportRunner runner,
    ImportDelivery delivery,
    ImportNoteStore notes,
    IImportPublisher publisher,
    TableHistoryStore tableHistory,
    IngestOptions options,
    StopTokens stopTokens,
    TimeProvider clock
)
{
    /// <param name="requested">The importer of the route, or null to recognize the file.</param>
    public async Task<IResult> HandleAsync(IImporter? requested, ImportQuery query, HttpContext http)
    {
        var importer = requested ?? ImporterCatalog.Table;
        if (requested is IConfigurableImporter own && own.Configure(http.Request.Query, out importer) is { } invalid)
            return invalid;
        if (query.Validate(importer.Name, out var isDryRun) is { } invalidQuery)
            return Reject(invalidQuery);
        // Label Studio disconnects after a second, possibly before its webhook has been read, and never retries.
        var cancellationToken = requested?.ReceivesWebhooks ?? true ? stopTokens.Abandoning : http.RequestAborted;

        var (file, unreadable) = await ReadBodyAsync(http.Request, query, cancellationToken);
        if (file is null)
            return Reject(unreadable!);
        await using var _ = file;
        var recognized = await RecognizedFile.FindAsync(file, cancellationToken);
        if (importer.Name == ImporterCatalog.Table.Name)
        {
            var selector = new ImporterSelector(http.Request.Query, DryRunAsync);
            (importer, var unselected) = await selector.SelectAsync(recognized, prefersTable: requested is not null);
            if (unselected is not null)
                return Reject(unselected);
        }
        var session = CreateSession(http, file, query.SourceOr(importer.Name), isDryRun);
        var other = recognized?.Importer.Name == importer.Name ? null : recognized;
        if (other is null)
            session.Format = recognized?.Format;
        else if (importer.Name == ImporterCatalog.Table.Name)
            session.Warn("read_as_table", other.TableWarning);
        cancellationToken = importer.ReceivesWebhooks ? stopTokens.Abandoning : http.RequestAborted;
        if (await runner.RunAsync(importer, file, session, cancellationToken) is { } problem)
            return Reject(
                other is null || problem.Status != 400
                    ? problem
                    : problem with
                    {
                        Detail = $"{problem.Detail} {other.Advice}",
                    }
            );

        // A webhook's response must not wait for the names.
        if (session.IsWebhook && !isDryRun)
            http.Response.OnCompleted(() => runner.SaveNamesAsync(session));
        else if (!isDryRun)
            await runner.SaveNamesAsync(session);
        return Results.Json(ImportReport.Of(session, isDryRun), ApiJson.Options);

        // A failed preview loses no work, so it doesn't count against data quality.
        Problem Reject(Problem rejection)
        {
            if (!isDryRun)
                publisher.CountRejectedRequest(http.Tenant(), rejection.Code);
            return rejection;
        }

        async Task<ImportSession?> DryRunAsync(IImporter candidate)
        {
            var trial = CreateSession(http, file, query.SourceOr(candidate.Name), isDryRun: true);
            return await runner.RunAsync(candidate, file, trial, cancellationToken) is null ? trial : null;
        }
    }

    ImportSession CreateSession(HttpContext http, ImportFile file, string source, bool isDryRun) =>
        new(http.Tenant(), source, isDryRun ? delivery.PreviewAsync : delivery.DeliverAsync)
        {
            IsDryRun = isDryRun,
            Encoding = file.TextEncoding,
            ReceivedAt = clock.GetUtcNow(),
            TableHistory = tableHistory.Open(isDryRun),
            ClientDisconnected = http.RequestAborted,
            ApiKeyName = http.Caller().Name,
            Notes = notes with { IsReadOnly = isDryRun },
        };

    async Task<(ImportFile?, Problem?)> ReadBodyAsync(
        HttpRequest request,
        ImportQuery query,
        CancellationToken cancellationToken
    ) =>
        request.ContentLength > options.SourceBytesMax ? (null, ImportFile.TooLarge(options.SourceBytesMax))
        : BodyEncodings.Decompress(request) is not { } body ? (null, BodyEncodings.UnsupportedEncoding)
        : await ImportFile.ReadAsync(body, options.SourceBytesMax, cancellationToken, query.FindEncoding());
}
