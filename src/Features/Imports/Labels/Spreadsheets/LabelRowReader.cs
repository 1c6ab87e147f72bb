using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <summary>A person's answer or the gold in a row, with its cell still unparsed.</summary>
/// <param name="At">Null if the row has no time.</param>
sealed record RowLabel(
    string ProjectId,
    string TaskId,
    string UserId,
    string Question,
    string Cell,
    LabelRole Role,
    DateTimeOffset? At,
    string Location
)
{
    /// <summary>
    /// The row's time as it would be read in UTC. Set only if the row was read in the team's time zone.
    /// </summary>
    public DateTimeOffset? AtInUtc { get; init; }
}

/// <summary>Finds the labels in a row, and accounts for every answer that doesn't become one.</summary>
/// <param name="times">Null if the table has no times, or its work provides them.</param>
sealed class LabelRowReader(LabelColumns columns, TableMapping mapping, RowTimes? times, ImportSession session)
{
    const int CachedPeopleMax = 10_000;

    static readonly LeftOutReason OnlyLabels = new("only_labels", "These rows hold labels, and no work.", false),
        NoLabel = new("no_label", "These cells have a value that stands for a missing answer.", false),
        InTotalRow = new("total_row", "These rows add up other rows.", false),
        WithoutWork =
            new(
                "row_left_out",
                "These labels are in rows that don't count as work. Fix the rows, or add labels_only=true."
            );

    readonly HashSet<string> _people = [],
        _noLabel = [.. LabelCells.Split(mapping.Given.GetValueOrDefault("no_label", ""), ",")];
    readonly int[] _answersAndGold = [.. columns.Answers.Select(a => a.Index), .. columns.IndexesOf(LabelColumns.Gold)];
    bool _hasPlaceholder;

    /// <summary>The rows that have answers, but are ignored as work. Null if there are none.</summary>
    public RowRanges? RowsWithoutWork { get; private set; }

    /// <param name="position">The row's position among the table's rows, from 0.</param>
    /// <param name="workRow">
    /// The row's work, whose ids and time its labels share. Null if the table has no work.
    /// </param>
    /// <param name="reports">
    /// Whether to report what is left out. Each row is read twice, and only one pass reports.
    /// </param>
    public List<RowLabel> Read(TableRow row, int position, ReadRow? workRow, bool reports)
    {
        var (work, zone) = (workRow?.Work, workRow?.Zone ?? mapping.Zone);
        string? error = null;
        string Cell(string field) => row.At(columns.IndexOf(field));
        string Id(string field, string cell, string? fallback)
        {
            var id = cell.Length > 0 ? LabelCells.NormalizeNumber(cell) : fallback ?? "";
            if (id.Length == 0)
                error ??= $"Its {field} is empty. Fill in the cell.";
            else if (LabelCells.IsError(id))
                error ??= $"Its {field} is the error {NearNames.Shown(id)}. Fix the cell's formula.";
            else if (!IdRules.IsValid(id))
                error ??= $"Its {field} must be 1 to 128 characters on one line, but it is {NearNames.Shown(id)}.";
            return id;
        }

        List<RowLabel> labels = new(_answersAndGold.Length);
        void Add(RowLabel label)
        {
            if (error is null)
                labels.Add(label);
            else if (reports)
                session.Labels!.Reject(row.Location, error);
        }

        if (reports)
            Report(row, workRow);
        else if (workRow is { Ignored: not (null or IgnoredRows.Totals) } && HasAnswers(row))
            (RowsWithoutWork ??= new()).Add(row.Location);
        var hasGold = HasAnswer(Cell(LabelColumns.Gold));
        if (row.Error is not null || WhyLeftOut(row, workRow) is not null)
            return labels;
        var project = work?.ProjectId
            ?? Id("project", Cell(LabelColumns.Project), mapping.DefaultOf(TableField.ProjectId));
        var task = (columns.Has(LabelColumns.TaskColumns) ? null : work?.TaskId)
            ?? Id("task", FreeText.ToTaskId(TaskCell(row, position)), null);
        var question = Id("question", Cell(LabelColumns.Question), columns.DefaultQuestion);
        if (hasGold)
            Add(
                new(
                    project,
                    task,
                    session.SystemUser,
                    question,
                    Cell(LabelColumns.Gold),
                    LabelRole.Gold,
                    null,
                    row.Location
                )
            );
        var name = columns.Fields.Has(TableField.UserId)
            ? columns.Fields.Cell(TableField.UserId, row.Cells)
            : Cell(LabelColumns.User);
        var isGold = LabelCells.ToFlag(Cell(LabelColumns.IsGold));
        if (isGold is null)
            error ??= $"Its gold mark must be yes or no, but it is {NearNames.Shown(Cell(LabelColumns.IsGold))}.";
        var time = work?.End;
        if (times is not null && Cell(LabelColumns.Time).Length > 0)
        {
            time = times.Read(row.Cells, null).End;
            error ??= times.Error?.Detail;
        }
        var (at, atInUtc) = error is not null
            ? default
            : (time?.In(zone), mapping.ZoneSource == ZoneSource.Team ? time?.In(TimeZoneInfo.Utc) : null);
        var role = isGold == true ? LabelRole.Gold : LabelRole.Annotation;
        foreach (var column in columns.Answers)
            if (row.At(column.Index) is var answer && HasAnswer(answer))
            {
                if (reports && column.HasRatings && error is null)
                    session.RatedQuestions.Declare(project, column.Question ?? question);
                var user = column.Person ?? work?.UserId ?? Id("person", name, mapping.DefaultOf(TableField.UserId));
                Add(
                    new(project, task, user, column.Question ?? question, answer, role, at, row.Location)
                    {
                        AtInUtc = atInUtc,
                    }
                );
            }
        return labels;
    }

    bool HasAnswer(string cell) => cell.Length > 0 && !_noLabel.Contains(cell);

    bool HasAnswers(TableRow row) => _answersAndGold.Any(index => HasAnswer(row.At(index)));

    LeftOutReason? WhyLeftOut(TableRow row, ReadRow? workRow) =>
        workRow is null ? (IsTotal(row) ? InTotalRow : null)
        : workRow.Ignored == IgnoredRows.Totals ? InTotalRow
        : workRow.Work is null ? WithoutWork
        : null;

    /// <summary>Without a column for the task, each row is a task.</summary>
    string TaskCell(TableRow row, int position) =>
        columns.IndexesOf(LabelColumns.TaskColumns) is [_, ..] parts
            ? string.Join('/', parts.Select(index => LabelCells.NormalizeNumber(row.At(index)))).TrimEnd('/')
        : columns.IndexOf(LabelColumns.Task) is { } task ? row.At(task)
        : $"row-{position + 1}";

    /// <summary>
    /// Counts the row's filled cells, and accounts for those that are left out before they are parsed.
    /// </summary>
    void Report(TableRow row, ReadRow? workRow)
    {
        var labels = session.Labels!;
        var (filled, hasAnswer, reason) = (0, false, WhyLeftOut(row, workRow));
        foreach (var index in _answersAndGold)
        {
            var (cell, written) = (row.At(index), row.Uncleaned?.ElementAtOrDefault(index)?.Trim() ?? "");
            if (cell.Length + written.Length == 0)
                continue;
            filled++;
            hasAnswer |= HasAnswer(cell) && reason is null;
            if (cell.Length == 0)
                WarnOfPlaceholder(written, row.Location);
            if ((HasAnswer(cell) ? reason : NoLabel) is { } why)
                labels.LeaveOut(row.Location, why);
        }
        labels.InFile = labels.InFile.GetValueOrDefault() + (row.Error is null ? filled : 1);
        if (row.Error is not null)
            labels.Reject(row.Location, row.Error);
        if (workRow is not null)
            return;
        session.Account.LeaveOut(new(row.Location), OnlyLabels);
        if (!hasAnswer && row.Error is null)
            session.Ignore("rows without a label");
    }

    /// <summary>
    /// Whether the row is a total. Names that aren't totals are cached, because the check is slow and the same people
    /// occur in many rows.
    /// </summary>
    bool IsTotal(TableRow row)
    {
        var name = columns.Fields.Cell(TableField.UserId, row.Cells);
        if (_people.Contains(name))
            return false;
        var isTotal = ColumnNames.IsTotal(name);
        if (!isTotal && _people.Count < CachedPeopleMax && name.Length <= EventLimits.KeyCharactersMax)
            _people.Add(name);
        return isTotal;
    }

    /// <summary>A value such as N/A means an empty cell in any table, but here it may be meant as a class.</summary>
    void WarnOfPlaceholder(string text, string location)
    {
        if (_hasPlaceholder)
            return;
        _hasPlaceholder = true;
        var shown = NearNames.Shown(text);
        session.Warn(
            "blank_label",
            $"The value {shown} ({location}) is read as no label. If it is a class, write it as [\"{shown}\"]."
        );
    }
}
