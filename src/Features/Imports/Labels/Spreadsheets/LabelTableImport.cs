using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <summary>
/// Decides whether a table has labels, and reports how they are read. A table that can be read as work is still
/// imported as work, so that turning labels on doesn't change anyone's hours or pay.
/// </summary>
sealed class LabelTableImport(ImportFile file, TableMapping mapping, ImportSession session)
{
    public const string Format = "Label table",
        LabelsOff = "labels_off";

    ScannedLabels? _besideWork;

    bool IsRequested => mapping.IsLabelsOnly || mapping.LabelColumns.Values.Any(name => name.Length > 0);

    public static string DescribeLabelsOff(ImportSession session) =>
        $"This table has labels, but labels are off for the source {session.Source}. A lead can turn them on under "
        + $"Sources in the console, with pipeline labels on {session.Source}, or with PUT "
        + $"/api/v1/label-sources/{session.Source}.";

    /// <summary>Checks the labels of a table of work. Call it before any of the work is stored.</summary>
    /// <returns>Null, or why nothing may be imported.</returns>
    public async Task<Problem?> CheckAsync(TablePlan work, CancellationToken cancellationToken)
    {
        if (session.Labels is null && IsRequested)
            session.Warn(LabelsOff, DescribeLabelsOff(session));
        if (session.Labels is null || work.Days is not null)
            return null;
        try
        {
            var table = await LabelTable.OpenAsync(file, work.Mapping, work, cancellationToken);
            return await ScanBesideWorkAsync(table, cancellationToken) is { } question ? session.Ask(question) : null;
        }
        catch (InvalidDataException e)
        {
            return TableProblems.Invalid(e.Message);
        }
    }

    /// <summary>Adds the labels that <see cref="CheckAsync"/> found, after the work.</summary>
    public Task AddToWorkAsync() => _besideWork?.WriteAsync() ?? Task.CompletedTask;

    async Task<ImportQuestion?> ScanBesideWorkAsync(LabelTable table, CancellationToken cancellationToken)
    {
        if (table.Columns.Missing is not null && !IsRequested && !table.Columns.Has(table.Columns.Answer))
            return (await LabelQuestions.CreateAsync(table, session, cancellationToken)).AboutUnrecognized();
        (_besideWork, var problem) = await ScanAsync(table, cancellationToken);
        if (problem is not null)
            return (await LabelQuestions.CreateAsync(table, session, cancellationToken)).AboutUnreadable(problem);
        AddToColumns(table.Columns.Describe([]));
        return _besideWork!.Question;
    }

    /// <summary>Reads a table that has only labels.</summary>
    /// <param name="notWork">Why it can't be read as work. Null if only its labels are requested.</param>
    /// <returns>Null, or why nothing was imported.</returns>
    public async Task<Problem?> ReadAsync(Problem? notWork, CancellationToken cancellationToken)
    {
        var mayHaveOnlyLabels = (notWork?.Code, notWork?.Parameter) switch
        {
            (null, _) or ("missing_column", "timestamp") => true,
            // These errors can come from a label table: the rules for work don't know names such as "rater", and they
            // read a column named labels or boxes as a count.
            ("missing_column", "user_id") or ("unreadable_column", "count") => session.Labels is not null,
            _ => false,
        };
        if (!mayHaveOnlyLabels)
            return notWork;
        try
        {
            return await ReadAsync(
                await LabelTable.OpenAsync(file, mapping, null, cancellationToken),
                notWork,
                cancellationToken
            );
        }
        catch (InvalidDataException e)
        {
            return session.Labels is null && notWork is not null ? notWork : TableProblems.Invalid(e.Message);
        }
    }

    async Task<Problem?> ReadAsync(LabelTable table, Problem? notWork, CancellationToken cancellationToken)
    {
        var columns = table.Columns;
        var sample = await PlanText.SampleAsync(file, table.Rows, cancellationToken);
        if (!IsRequested && columns.Missing is not null)
            return notWork;
        if (notWork is not null && (notWork.Parameter == "count" || MayBeWork(columns, sample)))
            return session.Labels is null && !IsRequested
                ? notWork
                : notWork with
                {
                    Detail = $"If the table has no work, add labels_only=true. {notWork.Detail}",
                };
        var (header, described) = (PlanText.Header(table.Rows), columns.Describe(sample));
        var (labels, problem) = session.Labels is null
            ? (null, new Problem(400, LabelsOff, DescribeLabelsOff(session)))
            : await ScanAsync(table, cancellationToken);
        if (labels?.Question is { } question)
            problem = session.Ask(question);
        if (problem is not null)
            return problem.WithTable(header, sample, described);
        await labels!.WriteAsync();
        (session.Format, session.Header, session.Sample, session.Columns) = (Format, header, sample, described);
        session.Labels!.IsRequestedWithoutWork = mapping.IsLabelsOnly;
        return null;
    }

    async Task<(ScannedLabels?, Problem?)> ScanAsync(LabelTable table, CancellationToken cancellationToken) =>
        Check(table) is { } problem ? (null, problem) : await table.ScanAsync(session, cancellationToken);

    /// <summary>Whether the table has durations, counts or dates that labels don't use.</summary>
    static bool MayBeWork(LabelColumns columns, string[][] sample) =>
        columns.Fields.Has(TableField.Duration)
        || (columns.Fields.IndexOf(TableField.Count) is { } count && columns.FieldAt(count) is null)
        || sample
            .SelectMany(row =>
                row.Where((cell, i) => columns.FieldAt(i) is null && cell.Count(c => !char.IsDigit(c)) > 1)
            )
            .Any(cell => ParsedTime.Parse(cell) is { HasDate: true });

    static Problem? Check(LabelTable table)
    {
        var columns = table.Columns;
        var hasProject = columns.Has(LabelColumns.Project) || table.Mapping.DefaultOf(TableField.ProjectId) is not null;
        if (
            columns.Problem is not null
            || (columns.Missing ?? (hasProject ? null : LabelColumns.Project)) is not { } field
        )
            return columns.Problem;
        var hint = field is LabelColumns.Project or LabelColumns.User
            ? $" To use one value for all rows, add default_{field}=NAME instead."
            : "";
        return TableProblems.MissingColumn(
            field,
            $"No column was recognized as {field}. Add the parameter {field}=COLUMN to choose one.{hint}"
        );
    }

    void AddToColumns(ColumnReport[] ofLabels) =>
        session.Columns = [
            .. session.Columns!.Select(column =>
                Array.Find(ofLabels, c => c.Column == column.Column && LabelColumns.Parameters.Contains(c.ReadAs))
                    is { } label
                    ? column with
                    {
                        ReadAs = column.ReadAs is null ? label.ReadAs : $"{column.ReadAs}, {label.ReadAs}",
                        How = label.How,
                    }
                    : column
            ),
        ];
}
