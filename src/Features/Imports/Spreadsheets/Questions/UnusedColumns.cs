using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Suggestions.Profiles;
using static Pipeline.Features.Imports.Spreadsheets.TableProblems;

namespace Pipeline.Features.Imports.Spreadsheets.Questions;

/// <summary>Finds unused columns whose hours or breaks the hours in use don't account for.</summary>
sealed class UnusedColumns(TablePlan plan)
{
    /// <summary>Only this many rows are compared with totals of several rows.</summary>
    const int SumsMax = 100_000;

    /// <summary>A known export has no further hours. In a table with the columns w and h, h is a height.</summary>
    readonly UnusedColumn[] _columns =
    [
        .. from column in plan.Names.Index()
        where plan.Preset is null && !plan.Fields.FieldsAt(column.Index).Any()
        where column.Item is not ("h" or "H") || plan.Fields.IndexesOf("w") is []
        let part = plan.Parts.GetValueOrDefault(column.Index)
        select new UnusedColumn(column.Index, part ?? column.Item, isPart: part is not null),
    ];

    readonly bool _usesTotal =
        plan.Fields.IndexOf(TableField.Duration) is { } index
        && TotalLabels.Of(plan.Parts.GetValueOrDefault(index, plan.Names[index])) != TotalLabel.None;

    readonly bool _hasRates = plan.Names.Any(name => ColumnGuesses.IsRate(ColumnNames.Normalize(name)));

    readonly HashSet<UnusedColumn> _differing = [],
        _breaks = [],
        _counts = [];

    /// <summary>The first value of each column that equaled the row's hours. Null once another value did too.</summary>
    readonly Dictionary<UnusedColumn, double?> _equal = [];

    /// <summary>The hours by person, by person and day, and by row of the file.</summary>
    readonly Dictionary<object, double> _sums = [];
    readonly List<(UnusedColumn Column, double Hours, object[] Groups)> _totals = [];

    /// <param name="span">The hours of the row's shifts, or null.</param>
    public void Add(ReadRow row, double? span)
    {
        var (net, pause) = ((row.Time.End - row.Time.Begin).TotalHours, row.Work!.Break.TotalHours);
        bool IsCounted(double hours) => IsNear(hours, net) || IsNear(hours, net + pause) || IsNear(hours, span ?? 0);
        var isAnnotation = net < 0.25 && !row.Work.HasOnlyDate && !plan.Fields.Has(TableField.Count);
        List<(UnusedColumn Column, double Hours)> cells = [];
        foreach (var column in _columns)
        {
            var text = row.Source.At(column.Index);
            if (column.MayCount && RowReader.ParseCount(text) is not null)
                _counts.Add(column);
            // A duration that is shorter than its shift already excludes a break.
            if (column.IsBreak && net >= 0.25 && !(span - net - pause > 0.1) && text.Any(c => c is >= '1' and <= '9'))
                if (
                    ColumnProfile.ToDuration(text) is { } length
                    && !(pause > 0 && HoursOf(length, column).Any(h => IsNear(h, pause)))
                )
                    _breaks.Add(column);
            // In a list of single annotations, a reaction time or a size of 30m describes the object.
            if (isAnnotation && !column.NamesHours)
                continue;
            if (column.Read(text) is not { } duration || HoursOf(duration, column).ToList() is not [> 0, ..] readings)
                continue;
            // A range is longer than the hours by its break.
            var isShift =
                InformalDurations.RangeOf(text) is not null && net > 0 && readings[0] - net is >= 0 and <= 1.5;
            cells.Add((column, isShift && span is null ? net : readings.FirstOrDefault(IsCounted, readings[0])));
        }
        object[] groups = cells.Count > 0 || _sums.Count > 0 || _columns.Any(c => c.IsTotal) ? AddToSums(row, net) : [];
        var rest = cells.FindAll(cell => !IsCounted(cell.Hours));
        var hasTotal =
            _usesTotal || cells.Exists(c => c.Column.IsTotal && (IsNear(c.Hours, net) || IsNear(c.Hours, net + pause)));
        if (!hasTotal && plan.Fields.Has(TableField.Duration))
            foreach (var (column, hours) in cells.Except(rest).Where(cell => !cell.Column.RepeatsHours))
                _equal[column] = _equal.GetValueOrDefault(column, hours) == hours ? hours : null;
        if (IsCounted(rest.Where(cell => !cell.Column.IsTotal).Sum(cell => cell.Hours)))
            rest.RemoveAll(cell => !cell.Column.IsTotal);
        foreach (var (column, hours) in rest)
            if (!column.IsTotal && plan.Days is null)
            {
                if (!(hasTotal && hours <= net))
                    _differing.Add(column);
            }
            // A bare total can also be one of objects or money.
            else if (
                column.Unit is null
                && !column.IsOvertime
                && (hours < net || hours > 16 || _hasRates || plan.Fields.Has(TableField.Count))
            )
                continue;
            else if (_totals.Count < SumsMax && !IsSum(hours, groups))
                _totals.Add((column, hours, groups));
    }

    object[] AddToSums(ReadRow row, double hours)
    {
        var (user, day) = (row.Work!.UserId, row.Stated.Date);
        var week = (day?.DayNumber ?? 0) / 7;
        object[] groups = _sums.Count < SumsMax ? [user, (user, day), (user, week), row.Source.Number] : [];
        foreach (var group in groups)
            _sums[group] = _sums.GetValueOrDefault(group) + hours;
        return groups;
    }

    bool IsSum(double hours, object[] groups) => groups is [] || groups.Any(group => IsNear(hours, _sums[group]));

    /// <summary>Timesheets round durations, for example to tenths of an hour.</summary>
    static bool IsNear(double hours, double expected) =>
        expected > 0 && Math.Abs(hours - expected) <= Math.Min(0.051, expected / 10);

    /// <summary>The cell in each unit that it may have, starting with the most likely.</summary>
    IEnumerable<double> HoursOf(ParsedDuration duration, UnusedColumn column) =>
        (column.Unit is { } own ? [own] : DurationUnit.All.Prepend(plan.Formats.Unit ?? DurationUnit.Hours))
            .Select(unit => duration.Hours(unit, plan.Formats.Sign))
            .OfType<double>();

    public ImportWarning? Warning =>
        _counts.Count == 0 || plan.Fields.Has(TableField.Count) || plan.Mapping.Settles("count")
            ? null
            : new(
                "unused_column",
                $"These columns look like counts but aren't used: {Names(_counts)}. To use one, add a parameter such as "
                    + $"count={plan.Fields.IdOf(_counts.First().Index)}."
            );

    /// <param name="keep">The answer that changes nothing.</param>
    public ImportQuestion? AskAboutHours(ImportChoice keep)
    {
        // Four hours of one kind next to four of another are a coincidence, unless it happens with other values too.
        var unused = _differing
            .Union(_equal.Where(column => column.Value is not null).Select(column => column.Key))
            .Union(_totals.Where(total => !IsSum(total.Hours, total.Groups)).Select(total => total.Column))
            .Where(column => column.MayHaveHours)
            .OrderBy(column => column.Index)
            .ToList();
        if (unused is [])
            return null;
        var used = plan.Fields.IndexOf(TableField.Duration);
        var hasSpan = used is null && plan.Formats.FieldsWithTimeOfDay.Contains(TableField.Start);
        var parts = unused.FindAll(column => !column.IsTotal);
        int[] added = [.. new[] { used }.OfType<int>(), .. parts.Select(column => column.Index)];
        List<ImportChoice> choices = [];
        if (added.Length > 1)
            choices.Add(
                Choice(
                    $"Add up {string.Join(" and ", added.Select(NameOf))}",
                    ("duration", string.Join(',', added.Select(plan.Fields.IdOf))),
                    ("duration_unit", (plan.Formats.Unit ?? DurationUnit.Hours).Name)
                )
            );
        choices.AddRange(
            from column in unused
            where !column.IsOvertime || (used is null && !hasSpan)
            from unit in (column.Unit ?? plan.Formats.Unit) is { } known ? [known] : DurationUnit.All[..3]
            select Choice(
                column.Unit is null ? $"Count only {column.Shown} ({unit.Name})" : $"Count only {column.Shown}",
                ("duration", plan.Fields.IdOf(column.Index)),
                ("duration_unit", unit.Name)
            )
        );
        return Question(
            "duration",
            $"These columns seem to have hours that wouldn't count: {Names(unused)}. "
                + (
                    plan.Days is null
                        ? "Name the columns that count in the parameter duration, with commas between them."
                        : "Add the hours to their days."
                )
                + $" To leave them out, add duration={keep.Parameters["duration"]}.",
            [.. plan.Days is null ? choices.Take(5) : [], keep]
        );
    }

    public ImportQuestion? AskAboutBreaks()
    {
        if (_breaks.OrderBy(column => column.Index).ToList() is not [_, ..] breaks)
            return null;
        var used = plan.Fields.IndexOf(TableField.Break);
        var choices =
            breaks is [var start, var end] && start.Has(NameHint.Start | NameHint.End) && used is null
                ? [Deduct(start.Index, end.Index)]
                : breaks.Select(column => Deduct(column.Index, null));
        // Naming another break turns off the one that is deducted now.
        if (used is not null || plan.Fields.Has(TableField.BreakStart))
            choices = choices.Zip(breaks, (choice, column) => choice with { Label = $"Deduct only {column.Shown}" });
        return Question(
            "break",
            $"These columns seem to have breaks that wouldn't be deducted: {Names(breaks)}. Name one in the parameter "
                + "break, or add break= (with no value) to deduct none. To deduct several, add a column with their sum.",
            [
                .. plan.Days is null ? choices.Take(4) : [],
                used is { } own ? Deduct(own, null) : Choice("Don't deduct them", ("break", "")),
            ]
        );
    }

    /// <param name="end">The column of the break's end, or null if the first column has its length.</param>
    public ImportChoice Deduct(int index, int? end) =>
        end is { } last
            ? Choice(
                $"Deduct the time from {NameOf(index)} to {NameOf(last)}",
                ("break_start", plan.Fields.IdOf(index)),
                ("break_end", plan.Fields.IdOf(last))
            )
            : Choice($"Deduct {NameOf(index)}", ("break", plan.Fields.IdOf(index)));

    public string NameOf(int index) =>
        plan.Parts.GetValueOrDefault(index) ?? new ColumnProfile(index, plan.Names[index], []).Shown;

    static string Names(IEnumerable<UnusedColumn> columns) => string.Join(", ", columns.Take(10).Select(c => c.Shown));
}
