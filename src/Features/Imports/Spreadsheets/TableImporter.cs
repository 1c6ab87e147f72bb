using Microsoft.Extensions.Primitives;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>Imports any table of who did what and when: a spreadsheet saved as CSV, or JSON objects.</summary>
/// <param name="mapping">The parameters of one import.</param>
sealed class TableImporter(TableMapping mapping) : IConfigurableImporter
{
    public TableImporter()
        : this(new TableMapping()) { }

    public string Name => "table";

    public string Summary =>
        "Import a spreadsheet or other table as XLSX, CSV or JSON. Extra parameters, such as user_id=COLUMN, map its columns";

    public bool CanReadLabels => true;

    public Problem? Configure(IEnumerable<KeyValuePair<string, StringValues>> parameters, out IImporter configured)
    {
        var problem = TableMapping.Read(parameters, out var parsed);
        configured = new TableImporter(parsed);
        return problem;
    }

    public async Task<Problem?> ReadAsync(ImportFile file, ImportSession session, CancellationToken cancellationToken)
    {
        var zones = session.DefaultZones;
        var zoned = zones is null ? mapping : await zones.ApplyAsync(mapping, session.Tenant, cancellationToken);
        return await new TableImport(file, zoned, session, isTrial: false).RunAsync(cancellationToken);
    }
}
