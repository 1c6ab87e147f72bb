using Microsoft.Extensions.Primitives;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Doubts;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Suggestions;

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
        if (file.Workbook is { } workbook)
            return await new Features.Imports.Workbooks.SheetImport(workbook, mapping, session).ReadAsync(
                mapping.Sheet,
                cancellationToken
            );
        var zones = session.DefaultZones;
        var zoned = zones is null ? mapping : await zones.ApplyAsync(mapping, session.Tenant, cancellationToken);
        var (plan, problem) = await PlanAsync(file, zoned, cancellationToken);
        // Before anything is stored, check that the content of the columns fits the fields that their names suggest.
        var suggester = await MappingSuggester.CreateAsync(file, zoned, plan, session, cancellationToken);
        problem = suggester?.Objection ?? await ImportAsync(file, zoned, plan, problem, session, cancellationToken);
        return suggester is null ? problem : await suggester.CompleteAsync(problem, cancellationToken);
    }

    /// <summary>Imports a table with exactly these parameters, and suggests no others.</summary>
    public static async Task<Problem?> ImportAsync(
        ImportFile file,
        TableMapping mapping,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        var (plan, problem) = await PlanAsync(file, mapping, cancellationToken);
        return await ImportAsync(file, mapping, plan, problem, session, cancellationToken);
    }

    static async Task<(TablePlan? Plan, Problem? Problem)> PlanAsync(
        ImportFile file,
        TableMapping mapping,
        CancellationToken cancellationToken
    ) => mapping.IsLabelsOnly ? default : await TablePlanner.PlanAsync(file, mapping, cancellationToken);

    /// <param name="plan">Null if the table can't be read as work.</param>
    /// <param name="notWork">Why it can't.</param>
    static async Task<Problem?> ImportAsync(
        ImportFile file,
        TableMapping zoned,
        TablePlan? plan,
        Problem? notWork,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        var labels = new LabelTableImport(file, zoned, session);
        if (plan is null)
            return await labels.ReadAsync(notWork, cancellationToken);
        session.Columns = plan.Columns;
        session.Header = PlanText.Header(plan.Rows);
        session.Sample = await PlanText.SampleAsync(file, plan.Rows, cancellationToken);
        session.Format = plan.Preset?.Format ?? session.Format;
        foreach (var (reason, detail) in plan.Warnings)
            session.Warn(reason, detail);
        var work = new WorkImport(new([(file, plan)]), session);
        await CheckAsync(work.ScanAsync(cancellationToken), plan, session);
        // Invalid rows are rejected individually. The plan has already found any problem with the table as a whole.
        if ((await labels.CheckAsync(plan, cancellationToken) ?? await work.RunAsync(cancellationToken)) is { } problem)
            return problem;
        await labels.AddToWorkAsync();
        return null;
    }

    /// <summary>Reads all rows once before any is imported, and warns about what may make the numbers wrong.</summary>
    static async Task CheckAsync(IAsyncEnumerable<ReadRow> rows, TablePlan plan, ImportSession session)
    {
        var (unused, hours, cells) = (new UnusedColumns(plan), new UnusedHours(plan), new CellCheck(plan));
        var (longRows, mixedTimes, notes) = (new LongRowCheck(plan), new MixedTimesCheck(), new Layout.RowNotes());
        HashSet<int> withHours = [];
        await foreach (var row in rows.Where(row => row.Work is not null))
        {
            unused.Add(row);
            cells.Add(row);
            longRows.Add(row);
            mixedTimes.Add(row);
            withHours.UnionWith(hours.Find(row).Columns);
            if (row.Warning is { } warning)
                notes.Add(row.Source, warning.Reason, warning.Detail);
        }
        var warnings = unused.Warnings(withHours).Concat(cells.Warnings).Concat(notes.Warnings);
        foreach (var (reason, detail) in warnings.Concat(longRows.Warnings()))
            session.Warn(reason, detail);
        if (mixedTimes.Warning is { } mixed)
            session.Warn(mixed.Reason, mixed.Detail);
    }
}
