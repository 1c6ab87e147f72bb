using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>Recognizes the log of a time clock, whose rows would otherwise count as annotations.</summary>
sealed partial class ClockPunches(IReadOnlyList<string> names, TableColumns columns, TableMapping mapping)
{
    const int SampleSize = 200;

    readonly int[] _punches = new int[names.Count];
    int _rows;

    public void Add(TableRow row)
    {
        if (_rows == SampleSize)
            return;
        _rows++;
        for (var i = 0; i < _punches.Length; i++)
            _punches[i] += Punch().IsMatch(Normalize(row.At(i))) ? 1 : 0;
    }

    /// <returns>The error for every row, or null if the rows aren't punches.</returns>
    public RowError? Resolve()
    {
        TableField[] ofWork = [TableField.Duration, TableField.Start, TableField.Count, TableField.TaskId];
        if (!mapping.IsCurrent || ofWork.Any(columns.Has) || mapping.DefaultOf(TableField.Count) is not (null or "0"))
            return null;
        // In a list of labeled objects, "in" and "out" describe the objects.
        if (columns.NormalizedName(TableField.AnnotationType) is not ("" or "type" or "category"))
            return null;
        bool HoldsPunches(string name, int index) =>
            PunchColumn().IsMatch(Normalize(name)) || _punches[index] * 2 > _rows;
        return names.Where(HoldsPunches).FirstOrDefault() is { } column
            ? new(
                "clock_punches",
                $"The column {NearNames.Shown(column)} shows that the rows are punches of a time clock. Send one row "
                    + "per shift, with the columns Clock in and Clock out. If each row is an annotation, add the "
                    + "parameter default_count=1."
            )
            : null;
    }

    static string Normalize(string text) => ColumnNames.Normalize(ChineseText.Simplify(text));

    [GeneratedRegex(
        "^(((clock|check|punch|sign|log|time|break|lunch|overtime|c)(g?ed)? ?)?(in|out)|[上下]班(打卡|签到|签退)?|签[到退]|kommen|gehen)$"
    )]
    private static partial Regex Punch();

    [GeneratedRegex(@"\bpunch\b|^in out\b|^check ?type$|打卡")]
    private static partial Regex PunchColumn();
}
