using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Primitives;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>
/// The parameters of a table import. Whatever they don't specify is detected from column names and cells.
/// </summary>
sealed partial class TableMapping
{
    /// <summary>Applies the value of one parameter.</summary>
    /// <returns>Null, or the rest of an error message that starts with the parameter's name.</returns>
    delegate string? Reader(TableMapping mapping, string text);

    /// <summary>The fields that can have a default value for all rows.</summary>
    static readonly TableField[] WithDefault =
    [
        TableField.UserId,
        TableField.ProjectId,
        TableField.TaskId,
        TableField.AnnotationType,
        TableField.Count,
        TableField.Status,
    ];

    static readonly Dictionary<string, Reader> Parameters = new(
        [
            .. TableFields.All.Select(f => Parameter(f.Parameter(), (m, text) => m.SetColumn(f, text))),
            .. WithDefault.Select(f => Parameter($"default_{f.Parameter()}", (m, text) => m.SetDefault(f, text))),
            Parameter("duration_unit", (m, text) => m.SetUnit(text)),
            Parameter("date_order", (m, text) => m.SetOrder(text)),
            Parameter("decimal_sign", (m, text) => m.SetSign(text)),
            Parameter("time_zone", (m, text) => m.SetZone(text)),
            Parameter("sheet", (_, text) => text == "" ? "must be the name or number of a sheet." : null),
            Parameter("as_table", (_, text) => text == "true" ? null : "must be true."),
            Parameter("fill_down", (m, text) => m.SetFillDown(text)),
            Parameter("total_rows", (_, text) => text is "keep" or "skip" ? null : "must be skip or keep."),
            Parameter("day_cells", (_, text) =>
                text is "hours" or "minutes" or "count" ? null : "must be hours, minutes or count."
            ),
            Parameter("month", (m, text) => m.SetMonth(text)),
            Parameter("header_row", (m, text) => m.SetHeaderRow(text)),
            .. Features.Imports.Labels.Spreadsheets.LabelColumns.Parameters.Select(name =>
                Parameter(name, (m, text) => m.SetLabelColumn(name, text))
            ),
            Parameter("default_question", (m, text) => m.SetQuestion(text)),
            Parameter("labels_only", (_, text) => text is "true" or "false" ? null : "must be true or false."),
            Parameter("label_separator", (m, text) => text.Length == 1 || text == "" ? null : "must be one character."),
            Parameter("person_in_name", (_, text) => text is "first" or "last" ? null : "must be first or last."),
            Parameter("no_label", (_, _) => null),
            Parameter("skip_answers", (_, text) => text is "true" or "false" ? null : "must be true or false."),
            // ImportQuery reads these. They are listed to be suggested for a misspelled name.
            Parameter("source", (_, _) => null),
            Parameter("dry_run", (_, _) => null),
            Parameter("api_key", (_, _) => null),
        ],
        StringComparer.OrdinalIgnoreCase
    );

    Dictionary<TableField, string> _columns = [],
        _defaults = [];

    /// <summary>The parameters as they were given, by their lowercase names.</summary>
    public ImmutableSortedDictionary<string, string> Given { get; private set; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The parameters that the sender chose. The others were detected or suggested.</summary>
    ImmutableHashSet<string> _chosen = [];

    /// <summary>The fields whose empty cells take the value above them, or null to detect them.</summary>
    public IReadOnlyList<TableField>? FillDown { get; private set; }

    /// <summary>Whether a row with a person and a date is work even if it is labeled like a total.</summary>
    public bool KeepsTotals => Given.GetValueOrDefault("total_rows") == "keep";

    /// <summary>What a table with one column per day holds: hours, minutes or count. Null to detect it.</summary>
    public string? DayCells => Given.GetValueOrDefault("day_cells");

    /// <summary>The month of the first day column, as its first day.</summary>
    public DateOnly? Month { get; private set; }

    /// <summary>
    /// The number of the header row, 0 if the table has no header, or null to detect the header.
    /// </summary>
    public int? HeaderRow { get; private set; }

    public DurationUnit? Unit { get; private set; }

    /// <summary>None if the order has to be inferred from the dates.</summary>
    public DateOrder Order { get; private set; }

    public DecimalSign Sign { get; private set; }

    public TimeZoneInfo Zone { get; private set; } = TimeZoneInfo.Utc;

    public ZoneSource ZoneSource { get; private set; }

    /// <summary>
    /// The zone that decides what a name such as <c>PST</c> means. The offset is part of a row's key, so it must not
    /// depend on the team's zone.
    /// </summary>
    public TimeZoneInfo NamingZone => ZoneSource == ZoneSource.Request ? Zone : TimeZoneInfo.Utc;

    /// <summary>The workbook's sheet that is being read. Null for a text file.</summary>
    public Workbooks.SheetSurvey? Sheet { get; private set; }

    /// <summary>The columns chosen for labels, by parameter. Empty means "no column".</summary>
    public ImmutableSortedDictionary<string, string> LabelColumns { get; private set; } =
        ImmutableSortedDictionary<string, string>.Empty;

    public string? DefaultQuestion { get; private set; }

    /// <summary>Whether the rows are only labels, even if they could be read as work.</summary>
    public bool IsLabelsOnly => Given.GetValueOrDefault("labels_only") == "true";

    /// <summary>The names and numbers of all chosen columns.</summary>
    public IEnumerable<string> ChosenColumns =>
        _columns.Values.Concat(LabelColumns.Values.SelectMany(list => list.Split(',').Append(list)));

    /// <summary>The column chosen for a field. Empty means "no column", and null means "detect it".</summary>
    public string? ColumnOf(TableField field) => _columns.GetValueOrDefault(field);

    /// <summary>The value for rows that don't have one, or null.</summary>
    public string? DefaultOf(TableField field) => _defaults.GetValueOrDefault(field);

    public static Problem? Read(IEnumerable<KeyValuePair<string, StringValues>> parameters, out TableMapping mapping)
    {
        mapping = new TableMapping();
        foreach (var (name, values) in parameters)
        {
            if (ImportQuery.Has(name))
                continue;
            if (!Parameters.ContainsKey(name))
                return Unknown(NearNames.Shown(name));
            var error =
                values.Distinct().Count() == 1
                    ? mapping.Set(name, values[0]!.Trim())
                    : "is given twice. Remove one of them.";
            if (error is not null)
                return Problem.InvalidParameter(name, error);
        }
        mapping._chosen = [.. mapping.Given.Keys];
        return null;
    }

    /// <summary>A copy with further parameters, which must be valid.</summary>
    public TableMapping With(params IEnumerable<(string Name, string Value)> parameters)
    {
        var copy = Copy();
        foreach (var (name, value) in parameters)
            copy.Set(name, value);
        return copy;
    }

    /// <summary>Whether the sender has set the parameter, so that no question about it is open.</summary>
    public bool Settles(string parameter) => _chosen.Contains(parameter);

    /// <summary>The parameters of a request that gives this answer.</summary>
    public TableMapping With(ImportChoice answer)
    {
        var copy = With(answer.Parameters.Select(p => (p.Key, p.Value)));
        copy._chosen = _chosen.Union(answer.Parameters.Keys);
        return copy;
    }

    public TableMapping With(Workbooks.SheetSurvey sheet)
    {
        var copy = Copy();
        copy.Sheet = sheet;
        return copy;
    }

    public TableMapping With(TimeZoneInfo zone, ZoneSource source)
    {
        var copy = Copy();
        (copy.Zone, copy.ZoneSource) = (zone, source);
        return copy;
    }

    /// <summary>For a file that is known to be in UTC. Only the parameter <c>time_zone</c> takes precedence.</summary>
    public TableMapping InUtc() => ZoneSource == ZoneSource.Request ? this : With(TimeZoneInfo.Utc, ZoneSource.Request);

    /// <summary>A column such as <c>Start (UTC)</c> takes precedence over the team's zone, if its times are used.</summary>
    public TableMapping WithZoneOf(IReadOnlyList<string> header)
    {
        var columns = new TableColumns(header, this);
        var times = header.Where((_, index) => columns.FieldsAt(index).Any(field => field.IsTime()));
        return times.Any(NamesUtc().IsMatch) ? InUtc() : this;
    }

    [GeneratedRegex(@"(?<![a-z])(utc|gmt)(?![a-z]| ?[+＋−-] ?0?[1-9])", RegexOptions.IgnoreCase)]
    private static partial Regex NamesUtc();

    TableMapping Copy()
    {
        var copy = (TableMapping)MemberwiseClone();
        (copy._columns, copy._defaults) = (new(_columns), new(_defaults));
        return copy;
    }

    static Problem Unknown(string name) =>
        Problem.InvalidParameter(
            name,
            "is not a parameter of this endpoint. Did you mean "
                + $"{string.Join(", ", NearNames.Of(name, Parameters.Keys))}? To choose a column, put the field "
                + "first, as in user_id=Annotator."
        );

    static KeyValuePair<string, Reader> Parameter(string name, Reader read) => new(name, read);

    string? Set(string name, string text)
    {
        Given = Given.SetItem(name.ToLowerInvariant(), text);
        return Parameters[name](this, text);
    }

    string? SetColumn(TableField field, string text)
    {
        _columns[field] = text;
        return null;
    }

    string? SetDefault(TableField field, string text)
    {
        text = IdText.Normal(text);
        _defaults[field] = text;
        if (field != TableField.Count)
            return IdRules.IsValid(text) ? null : "must be 1 to 128 characters long, without control characters.";
        return
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            && count <= RowEvents.ObjectsMax
            ? null
            : $"must be a whole number from 0 to {RowEvents.ObjectsMax}.";
    }

    string? SetLabelColumn(string parameter, string text)
    {
        LabelColumns = LabelColumns.SetItem(parameter, text);
        return null;
    }

    string? SetQuestion(string text)
    {
        DefaultQuestion = IdText.Normal(text);
        return IdRules.IsValid(DefaultQuestion)
            ? null
            : "must be 1 to 128 characters long, without control characters.";
    }

    string? SetFillDown(string text)
    {
        var names = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).ToHashSet();
        FillDown = [.. Features.Imports.Spreadsheets.Layout.FillDown.Fields.Where(f => names.Contains(f.Parameter()))];
        return FillDown.Count == names.Count
            ? null
            : "must be empty, or list some of user_id, timestamp, start_date and project_id, separated by commas.";
    }

    string? SetMonth(string text)
    {
        Month = ParsedTime.Parse($"{text}-01")?.Date(DateOrder.YearFirst);
        return Month is null ? "must be a year and a month, such as 2026-11." : null;
    }

    string? SetHeaderRow(string text)
    {
        HeaderRow = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var row) ? row : null;
        return HeaderRow <= TableRows.HeaderRowMax
            ? null
            : $"must be a row number up to {TableRows.HeaderRowMax}, or 0 if the table has no header.";
    }

    string? SetUnit(string text)
    {
        Unit = DurationUnit.Find(text);
        return Unit is null ? $"must be {DurationUnit.Choices}." : null;
    }

    string? SetOrder(string text)
    {
        Order = text.ToLowerInvariant() switch
        {
            "dmy" => DateOrder.DayFirst,
            "mdy" => DateOrder.MonthFirst,
            "ymd" => DateOrder.YearFirst,
            _ => DateOrder.None,
        };
        return Order == DateOrder.None ? "must be dmy (31/12/2026), mdy (12/31/2026) or ymd (26/12/31)." : null;
    }

    string? SetSign(string text)
    {
        Sign = text.ToLowerInvariant() switch
        {
            "point" or "." => DecimalSign.Point,
            "comma" or "," => DecimalSign.Comma,
            _ => DecimalSign.Unknown,
        };
        return Sign == DecimalSign.Unknown ? "must be point (1.5) or comma (1,5)." : null;
    }

    string? SetZone(string text)
    {
        var isKnown = ZoneNames.TryFind(text, out var zone);
        (Zone, ZoneSource) = (zone, ZoneSource.Request);
        return isKnown ? null : "must be an IANA time zone, such as Europe/Berlin.";
    }
}
