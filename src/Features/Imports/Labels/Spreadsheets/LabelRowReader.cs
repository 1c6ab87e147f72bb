using Pipeline.Contracts.Labels;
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
    /// <summary>The row's time if it is read in UTC. Set only if the team's zone applies instead.</summary>
    public DateTimeOffset? AtInUtc { get; init; }
}

/// <summary>Finds the labels in a row.</summary>
/// <param name="times">Null if the table has no times, or its work provides them.</param>
sealed class LabelRowReader(LabelColumns columns, TableMapping mapping, RowTimes? times, ImportSession session)
{
    const int CachedPeopleMax = 10_000;

    readonly HashSet<string> _people = [];
    bool _hasPlaceholder;

    /// <param name="workRow">The row's work, whose ids and time its label shares.</param>
    /// <param name="reports">Whether to report what is left out. Each row is read twice.</param>
    public IEnumerable<RowLabel> Read(TableRow row, ReadRow? workRow, bool reports)
    {
        var (work, zone) = (workRow?.Work, workRow?.Zone ?? mapping.Zone);
        var error = row.Error;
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

        var (answer, gold, taskCell) = (Cell(columns.Answer), Cell(LabelColumns.Gold), Cell(LabelColumns.Task));
        if (reports && answer.Length == 0)
            ReportPlaceholder(row);
        if (error is null && (answer.Length + gold.Length == 0 || (work is null && IsTotal(row))))
        {
            if (reports && work is null)
                session.Ignore("rows without a label");
            yield break;
        }
        var project = work?.ProjectId
            ?? Id("project", Cell(LabelColumns.Project), mapping.DefaultOf(TableField.ProjectId));
        var task = work?.TaskId ?? Id("task", FreeText.ToTaskId(taskCell), null);
        var question = Id("question", Cell(LabelColumns.Question), columns.DefaultQuestion);
        if (error is null && gold.Length > 0)
            yield return new(project, task, session.SystemUser, question, gold, LabelRole.Gold, null, row.Location);
        if (answer.Length > 0)
        {
            var name = columns.Fields.Has(TableField.UserId)
                ? columns.Fields.Cell(TableField.UserId, row.Cells)
                : Cell(LabelColumns.User);
            var user = work?.UserId ?? Id("person", name, mapping.DefaultOf(TableField.UserId));
            var isGold = LabelCells.ToFlag(Cell(LabelColumns.IsGold));
            if (isGold is null)
                error ??= $"Its gold mark must be yes or no, but it is {NearNames.Shown(Cell(LabelColumns.IsGold))}.";
            var time = work?.End;
            if (times is not null && Cell(LabelColumns.Time).Length > 0)
            {
                time = times.Read(row.Cells, null).End;
                error ??= times.Error?.Detail;
            }
            var role = isGold == true ? LabelRole.Gold : LabelRole.Annotation;
            if (error is null)
                yield return new(project, task, user, question, answer, role, time?.In(zone), row.Location)
                {
                    AtInUtc = mapping.ZoneSource == ZoneSource.Team ? time?.In(TimeZoneInfo.Utc) : null,
                };
        }
        if (reports && error is not null)
            session.Labels!.Reject(row.Location, error);
    }

    /// <summary>Remembers the names that aren't totals, because the check is slow and people repeat.</summary>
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
    void ReportPlaceholder(TableRow row)
    {
        if (
            _hasPlaceholder
            || row.Uncleaned?.ElementAtOrDefault(columns.IndexOf(columns.Answer) ?? -1)?.Trim()
                is not { Length: > 0 } text
        )
            return;
        _hasPlaceholder = true;
        var shown = NearNames.Shown(text);
        session.Warn(
            "blank_label",
            $"The value {shown} ({row.Location}) is read as no label. If it is a class, write it as [\"{shown}\"]."
        );
    }
}
