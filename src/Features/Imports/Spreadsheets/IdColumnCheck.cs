using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>
/// Checks that the id column identifies rows. If it held user ids instead, all but the first row of each user would be
/// dropped as duplicates.
/// </summary>
sealed class IdColumnCheck
{
    readonly Dictionary<UInt128, (UInt128 Content, string Location)> _seen = [];

    public Problem? Duplicate { get; private set; }

    public void Add(TableRow row, TableColumns columns)
    {
        string Cell(TableField field) => columns.Cell(field, row.Cells);
        if (Duplicate is not null || columns.HasRowNumbers || Cell(TableField.Id) is not { Length: > 0 } id)
            return;
        var key = RowKeys.Digest($"{Cell(TableField.ProjectId)}\n{id}");
        var content = RowKeys.Digest(
            $"{Cell(TableField.UserId)}\n{Cell(TableField.Timestamp)}\n{Cell(TableField.Start)}"
        );
        if (!_seen.TryAdd(key, (content, row.Location)) && _seen[key] is var other && other.Content != content)
            Duplicate = TableProblems.Ambiguous(
                "id",
                $"The column {columns.NameOf(TableField.Id)} can't be used as the row id, because "
                    + $"{Contracts.NearNames.Shown(id)} appears in two different rows ({other.Location}, "
                    + $"{row.Location}). Add the parameter id=COLUMN to choose another column, or id= (with no value) "
                    + "to import without row ids."
            );
    }
}
