namespace Pipeline.Features.Imports;

static class ImporterCatalog
{
    /// <summary>The table importer, which reads every file that no other importer recognizes.</summary>
    public static readonly IImporter Table = new Features.Imports.Spreadsheets.TableImporter();

    /// <summary>The routes, the OpenAPI document and <c>pipeline import --from</c> are built from this list.</summary>
    public static readonly IReadOnlyList<IImporter> All =
    [
        Table,
        new Features.Imports.LabelStudio.LabelStudioImporter(),
        new Features.Imports.Cvat.CvatImporter(),
    ];
}
