using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Imports;

/// <summary>Runs an import, wherever its file came from.</summary>
sealed class ImportRunner(INameFilter nameFilter, NameStore nameStore, IngestOptions options, TimeProvider clock)
{
    static readonly TimeSpan NamesTimeout = TimeSpan.FromSeconds(10);

    /// <returns>Null, or why the import stopped. The chunks before that point stay imported.</returns>
    public async Task<Problem?> RunAsync(
        IImporter importer,
        ImportFile file,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        session.Encoding = file.TextEncoding;
        try
        {
            return await ReadAsync(importer, file, session, cancellationToken);
        }
        catch (DeliveryFailedException e)
        {
            return Stopped(session, e.Message, options);
        }
    }

    public static Problem Stopped(ImportSession session, string cause, IngestOptions options) =>
        new(
            503,
            "not_taken",
            $"The import stopped after {session.Accepted} events. {cause} "
                + "Send the same data again later. Events that are already imported won't be counted twice."
        )
        {
            RetryAfter = options.RetryAfter,
        };

    /// <summary>Reads the whole file into the session.</summary>
    /// <returns>Null, or why the file can't be read.</returns>
    public static async Task<Problem?> ReadAsync(
        IImporter importer,
        ImportFile file,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        if (file.Workbook is not null && importer.Name != ImporterCatalog.Table.Name)
            return new Problem(
                400,
                "unsupported_file",
                $"The file is an XLSX workbook, which sources/{importer.Name} doesn't read. Send the file as the tool "
                    + "exported it, or import the workbook as a table."
            );
        try
        {
            if (await importer.ReadAsync(file, session, cancellationToken) is { } problem)
                return problem;
            await session.FlushAsync(cancellationToken);
            return null;
        }
        catch (InvalidDataException e)
        {
            return new Problem(400, "item_too_large", e.Message);
        }
    }

    /// <summary>
    /// Stores the display names that the import found. No metric depends on them, so a failure is ignored.
    /// </summary>
    public async Task SaveNamesAsync(ImportSession session)
    {
        var names = nameFilter.Filter(session.Names);
        if (names.Count == 0)
            return;
        try
        {
            using var timeout = new CancellationTokenSource(NamesTimeout, clock);
            await nameStore.ImportAsync(session.Tenant, names, session.UserIds, timeout.Token);
        }
        catch (Exception e) when (StoreErrors.TryLog(e) || e is OperationCanceledException)
        {
            // The next webhook or file contains the names again.
        }
    }
}
