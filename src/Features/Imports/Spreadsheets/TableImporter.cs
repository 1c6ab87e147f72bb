using Microsoft.Extensions.Primitives;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Doubts;
using Pipeline.Features.Imports.Spreadsheets.History;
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
        var legacy = await TablePlanner.PlanLegacyAsync(file, plan, zoned, cancellationToken);
        if (session.DefaultZones is { } zones)
            plan = await zones.KeepStoredAsync(file, plan, legacy, session, cancellationToken);
        var doubts = new RowDoubts(plan);
        var today = await CheckAsync(file, plan, legacy, doubts, session, cancellationToken);

        // Invalid rows are rejected individually. The plan has already found any problem with the table as a whole.
        var reader = new TableReader(
            plan,
            legacy,
            file,
            new WorkTimeline(plan.Formats.Zone, session.ReceivedAt, today)
        );
        var writer = new RowWriter(plan, legacy, doubts, session);
        await foreach (var row in plan.ReadAsync(file, cancellationToken))
            await writer.AddAsync(reader.Read(row), cancellationToken);
        await writer.CompleteAsync(cancellationToken);
        await labels.AddToWorkAsync(plan, cancellationToken);
        return null;
    }

    /// <summary>Reads all rows once before any is imported, and warns about what may make the numbers wrong.</summary>
    /// <returns>How long each user worked today. That work must end before now.</returns>
    static async Task<IReadOnlyDictionary<string, TimeSpan>> CheckAsync(
        ImportFile file,
        TablePlan plan,
        IReadOnlyList<TablePlan> legacy,
        RowDoubts doubts,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        var timeline = new WorkTimeline(plan.Formats.Zone, session.ReceivedAt);
        var reader = new TableReader(plan, legacy, file, timeline);
        var (unused, resaved) = (new UnusedColumns(plan), new ResaveCheck(plan.Formats.Zone, session));
        var check = new CellCheck(plan);
        await foreach (var cells in plan.ReadAsync(file, cancellationToken))
            if (reader.Read(cells) is { Work: not null } row)
            {
                unused.Add(row);
                check.Add(row);
                doubts.Scan(row);
                resaved.Add(row);
                if (plan.Fields.HasRowNumbers)
                    session.Upload?.Rows.Numbered.Add(row, session);
            }
        foreach (var (reason, detail) in unused.Warnings(doubts.ColumnsWithHours).Concat(check.Warnings))
            session.Warn(reason, detail);
        await resaved.WarnAsync(cancellationToken);
        return timeline.WorkedToday;
    }
}
