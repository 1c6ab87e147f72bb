using Microsoft.Extensions.Primitives;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.Recognition;

/// <summary>Reads the file with an importer without storing anything.</summary>
/// <returns>Null if the importer can't read the file.</returns>
delegate Task<ImportSession?> DryRun(IImporter importer);

/// <summary>A file that an importer recognized as its own.</summary>
sealed record RecognizedFile(IImporter Importer, string Format)
{
    public static async Task<RecognizedFile?> FindAsync(ImportFile file, CancellationToken cancellationToken)
    {
        var head = await FileHead.ReadAsync(file, cancellationToken);
        foreach (var importer in ImporterCatalog.All)
            if (importer.Recognize(head) is { } format)
                return new RecognizedFile(importer, format);
        return null;
    }

    public string Advice =>
        $"The file was recognized as: {Format}. To import it as such, use sources/{Importer.Name} or "
        + $"--from {Importer.Name}, without table parameters.";

    public string WorkbookWarning =>
        $"The sheet was recognized as: {Format}. A workbook is always read as a table, so the same work counts twice "
        + "if it also arrives in another way. Import the file that the tool exported instead, or add the "
        + "parameter as_table=true.";

    public string TableWarning =>
        $"The file was recognized as: {Format}. It was read as a table, because the request asked for one or its rows "
        + $"were imported as one before. If the same work also arrives through sources/{Importer.Name} or a "
        + "connector, it counts twice.";
}

/// <summary>
/// Chooses between the table importer and the importer that recognized a file. Many exports can also be read as a
/// table, which gives their events different ids. So a file that was imported as a table before must be read as a table
/// again, or its work would count twice.
/// </summary>
sealed class ImporterSelector(IEnumerable<KeyValuePair<string, StringValues>> parameters, DryRun dryRun)
{
    static readonly Problem CannotCheck = new(
        503,
        "not_taken",
        "PostgreSQL is unavailable, so Ingest can't check whether this file was imported as a table before. "
            + "Send it again later."
    );

    /// <param name="prefersTable">Whether the caller asked for a table, so that the tool is only a fallback.</param>
    /// <returns>The configured importer, or why there is none.</returns>
    public async Task<(IImporter Importer, Problem? Problem)> SelectAsync(RecognizedFile? file, bool prefersTable)
    {
        var table = Configure(ImporterCatalog.Table, parameters);
        if (file is null)
            return table;
        var tool = Configure(file.Importer, parameters);
        // The tool's importer rejects table parameters such as user_id=COLUMN, so they select the table importer.
        if (tool.Problem is not null)
            return table.Problem is null ? table : tool;
        if (table.Problem is not null)
            return tool;
        var asTable = await dryRun(table.Importer);
        if (asTable is not null && prefersTable)
            return table;
        // CVAT's events can be read as a table only if the unit of their durations is specified.
        if (asTable is null && file.Importer is Features.Imports.Cvat.CvatImporter)
        {
            table = Configure(ImporterCatalog.Table, [.. parameters, new("duration_unit", "ms")]);
            asTable = await dryRun(table.Importer);
        }
        return asTable is null ? tool
            : asTable.AlreadyKnown > 0 ? table
            : asTable.AlreadyKnown is null ? (tool.Importer, CannotCheck)
            : tool;
    }

    static (IImporter Importer, Problem? Problem) Configure(
        IImporter importer,
        IEnumerable<KeyValuePair<string, StringValues>> parameters
    )
    {
        if (importer is IConfigurableImporter own)
            return own.Configure(parameters, out var configured) is { } invalid ? (own, invalid) : (configured, null);
        return parameters.Select(p => p.Key).FirstOrDefault(name => !ImportQuery.Has(name)) is { } unknown
            ? (
                importer,
                Problem.InvalidParameter(
                    Contracts.NearNames.Shown(unknown),
                    $"is not a parameter of sources/{importer.Name}, which reads this file. Remove it."
                )
            )
            : (importer, null);
    }
}
