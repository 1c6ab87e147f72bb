using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>
/// Explains to the user how a table is interpreted, using the first value of each column as an example.
/// </summary>
static class PlanText
{
    const string Unreadable = "can't be read";

    public const int SampleRows = 5;

    public static IReadOnlyList<string> Header(TableRows rows) => [.. rows.Columns.Select(NearNames.Shown)];

    /// <summary>The first rows as they are written, aligned with the header.</summary>
    public static async Task<string[][]> SampleAsync(
        ImportFile file,
        TableRows rows,
        CancellationToken cancellationToken
    ) =>
        await rows.ReadAsync(file, cancellationToken)
            .Take(SampleRows)
            .Select(row => rows.Columns.Select((_, index) => NearNames.Shown(row.At(index))).ToArray())
            .ToArrayAsync(cancellationToken);

    /// <summary>The columns that were recognized in a table that can't be imported yet.</summary>
    public static ColumnReport[] Recognized(TableRows rows, TableColumns fields) =>
        [
            .. from column in rows.Columns.Index()
            from field in fields.FieldsAt(column.Index)
            select new ColumnReport(NearNames.Shown(column.Item), field.Parameter(), null, "not read yet"),
        ];

    public static IEnumerable<ColumnReport> DescribeColumns(
        IReadOnlyList<string> names,
        TableColumns fields,
        TableScan scan,
        TableFormats formats
    )
    {
        foreach (var (index, name) in names.Index())
        {
            var (mapped, example) = (fields.FieldsAt(index).ToList(), scan.Examples.GetValueOrDefault(index));
            // Spreadsheet programs also save empty columns.
            if (name.Length > 0 || example is not null)
                yield return new ColumnReport(
                    NearNames.Shown(name),
                    mapped.Count == 0 ? null : string.Join(", ", mapped.Select(f => f.Parameter())),
                    example,
                    mapped.Count == 0 ? "not used"
                        : example is null ? "empty"
                        : How(mapped[0], fields.WithUnit(index, example), formats)
                            + (scan.SpellingWarning(mapped[0]) is { } similar ? $"; {similar}" : "")
                );
        }
    }

    public static IEnumerable<ColumnReport> DescribeDefaults(
        TableColumns fields,
        TableMapping mapping,
        TableFormats formats,
        RowDefaults defaults
    )
    {
        ColumnReport All(TableField field, string how) => new(null, field.Parameter(), null, how);
        foreach (
            var field in (TableField[])
                [TableField.UserId, TableField.ProjectId, TableField.TaskId, TableField.AnnotationType]
        )
            if (mapping.DefaultOf(field) is { } value)
                yield return All(field, $"{value}, {(fields.Has(field) ? "if the cell is empty" : "in all rows")}");
        if (
            !fields.Has(TableField.Start)
            && !fields.Has(TableField.TimeOfDay)
            && !formats.FieldsWithTimeOfDay.Contains(TableField.Timestamp)
        )
            yield return All(
                TableField.Start,
                $"each day starts at {WorkTimeline.DayStart:hh\\:mm} in {formats.Zone.Id}, and a person's rows "
                    + "follow one after another"
            );
        if (!fields.Has(TableField.Count))
            yield return All(
                TableField.Count,
                defaults.Objects == 0
                    ? "0 in each row; add default_count=1 if each row is one annotation"
                    : $"{defaults.Objects} in each row{(defaults.NeedsTime ? " with a time of day" : "")}; add "
                        + "default_count=0 if the rows only record time"
            );
        if (!fields.Has(TableField.Status) && (fields.Has(TableField.TaskId) || defaults.Status is not null))
            yield return All(
                TableField.Status,
                defaults.Status is { } status
                    ? $"{status} in each row"
                    : "none; add default_status=submit if each row completes its task"
            );
    }

    static string How(TableField field, string example, TableFormats formats) =>
        field switch
        {
            _ when field.IsTime() => Time(field, example, formats),
            TableField.Duration => Duration(formats.Milliseconds(example)),
            TableField.Break => Duration(formats.BreakMilliseconds(example)),
            TableField.HoursType => "a kind of hours; breaks and time off aren't counted",
            TableField.Count => formats.Count(RowReader.ParseCount(example)) is { } count
                ? $"{count:0} objects"
                : Unreadable,
            TableField.Status => string.Join(
                " and ",
                TaskStates.EventsOf(ChineseText.Status(example)).Select(e => e.Type)
            ),
            _ => "text",
        };

    static string Duration(double? milliseconds) =>
        milliseconds is { } ms ? $"{TimeSpan.FromMilliseconds(ms):c} (hours:minutes:seconds)" : Unreadable;

    static string Time(TableField field, string example, TableFormats formats)
    {
        if (formats.Time(field, example) is not { } time)
            return Unreadable;
        var zone = time.Offset is { } offset
            ? $" {(offset < TimeSpan.Zero ? '-' : '+')}{offset:hh\\:mm}"
            : $" in {formats.Zone.Id} (set time_zone to change this)";
        return string.Create(CultureInfo.InvariantCulture, $"{time.Date:yyyy-MM-dd} {time.TimeOfDay:hh\\:mm\\:ss}")
                .Trim() + zone;
    }
}
