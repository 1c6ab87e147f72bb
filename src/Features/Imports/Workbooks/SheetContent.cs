using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Questions;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Suggestions.Profiles;
using Pipeline.Features.Imports.Suggestions.Work;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>Whether a sheet has work, and how much. It tells further work from notes and summaries.</summary>
sealed partial class SheetContent(SheetSurvey sheet)
{
    const int DaysMax = 100_000;

    /// <summary>A person or a project is null if the sheet has no such column.</summary>
    readonly Dictionary<(string? User, string? Project, DateOnly? Day), (double Hours, int Objects)> _work = [];

    public SheetSurvey Sheet => sheet;

    /// <summary>Whether the request finds the required columns.</summary>
    public bool IsTable { get; private set; }

    /// <summary>Whether English names are enough for that, and one of the columns is the date.</summary>
    public bool IsPlain { get; private set; }

    /// <summary>Whether it has dated rows of work, even if the request can't read them.</summary>
    public bool HasWork { get; private set; }

    /// <summary>The names of the columns, or empty if no rows follow them.</summary>
    public string Header { get; private set; } = "";

    /// <summary>
    /// Whether its name calls it a summary, and it has neither overtime nor further days. A summary may have the first
    /// and the last day of its period.
    /// </summary>
    public bool IsSummaryOf(IEnumerable<SheetContent> others)
    {
        var days = others
            .Where(other => other != this)
            .SelectMany(other => other._work.Keys)
            .Select(key => key.Day)
            .ToList();
        var (first, last) = (days.Min(), days.Max());
        return Summary().IsMatch(sheet.Name)
            && !new UnusedColumn(0, sheet.Name, isPart: false).IsOvertime
            && _work.Keys.Select(key => key.Day).Where(day => day < first || day > last).Distinct().Count() <= 2;
    }

    public static bool IsNoTable(Problem problem) =>
        problem.Code is "missing_column" or "unknown_column" or "invalid_table";

    public static async Task<SheetContent> ReadAsync(
        ImportFile csv,
        TableMapping mapping,
        CancellationToken cancellationToken
    )
    {
        var content = new SheetContent(mapping.Sheet!);
        var (plan, problem) = await TablePlanner.PlanAsync(csv, mapping, cancellationToken);
        content.IsTable = problem is null || !IsNoTable(problem);
        if (problem is { Code: "missing_column", Parameter: "user_id" or "project_id" })
            (plan, _) = await TablePlanner.PlanAsync(
                csv,
                mapping.With(("default_user_id", "-"), ("default_project_id", "-")),
                cancellationToken
            );
        var table = await TableProfile.ReadAsync(csv, mapping, plan?.Rows.Header, cancellationToken);
        var names = plan?.Rows.Columns ?? table?.Rows.Columns ?? [];
        content.Header = table?.RowCount == 0 ? "" : string.Join('\n', names.Select(ColumnNames.Normalize));
        var plain = new TableColumns(names, mapping, isPlain: true);
        var hasDates = TableFields.All.Any(f => f.IsTime() && table?.At(plain.IndexOf(f))?.HasDates == true);
        content.IsPlain =
            content.IsTable
            && (
                TablePreset.Find(names) is not null
                || (hasDates && (plain.Problem is null || !IsNoTable(plain.Problem)))
            );
        if (plan is not null)
            await content.SumAsync(csv, plan, cancellationToken);
        if (!content.HasWork && table is { RowCount: > 0 })
        {
            var guess = new WorkGuess(new(table, new TableMapping().With(content.Sheet), null, default));
            content.HasWork =
                guess.HasDate
                && (guess.HasClearHours || table.Columns.Any(HasOvertime))
                && !(guess.HasDayColumns && plan is not null)
                && guess.Times.Date?.Has(NameHint.Detail) != true;
        }
        return content;
    }

    static bool HasOvertime(ColumnProfile column) =>
        new UnusedColumn(column.Index, column.Name, isPart: false) is { IsOvertime: true, MayHaveHours: true }
        && column.Share(text => text.Any(c => c is >= '1' and <= '9')) > 0;

    async Task SumAsync(ImportFile csv, TablePlan plan, CancellationToken cancellationToken)
    {
        // A list of people or rates may have a date too.
        var hasObjects = IsTable && (plan.Fields.Has(TableField.TaskId) || plan.Fields.Has(TableField.AnnotationType));
        var timeline = new WorkTimeline(plan.Formats.Zone, DateTimeOffset.MaxValue.AddYears(-1));
        await foreach (var row in new WorkTable([(csv, plan)]).ReadAsync(timeline, cancellationToken))
        {
            var (user, project, day, hours, objects) = row.Stated;
            objects = plan.Fields.Has(TableField.Count) ? objects : 0;
            if (row.Ignored is not null || !(hours > 0 || objects > 0 || (hasObjects && row.Work is not null)))
                continue;
            HasWork = true;
            var key = (
                plan.Fields.Has(TableField.UserId) ? user : null,
                plan.Fields.Has(TableField.ProjectId) ? project : null,
                day
            );
            if (_work.TryGetValue(key, out var sum) || _work.Count < DaysMax)
                _work[key] = (sum.Hours + (hours ?? 0), sum.Objects + (objects ?? 0));
        }
    }

    /// <summary>Whether it only repeats the work of other sheets, by day or by person and day.</summary>
    public bool Repeats(List<SheetContent> others)
    {
        if (others.Exists(other => other.Header == Header) || _work.Count is 0 or DaysMax)
            return false;
        var (user, project, _) = _work.Keys.First();
        var sums = others
            .SelectMany(other => other._work)
            .ToLookup(
                w => (user is null ? null : w.Key.User, project is null ? null : w.Key.Project, w.Key.Day),
                w => w.Value
            );
        // Two sheets without names are those of two people.
        return (user is not null || others.TrueForAll(other => other._work.Keys.FirstOrDefault().User is not null))
            && _work.All(w =>
                w.Value.Hours > 0
                    ? Math.Abs(sums[w.Key].Sum(sum => sum.Hours) - w.Value.Hours) <= 0.051
                    : w.Value.Objects > 0 && sums[w.Key].Sum(sum => sum.Objects) == w.Value.Objects
            );
    }

    [GeneratedRegex(
        @"\b(summary|totals?|overview|pivot|dashboard|übersicht|zusammenfassung|resumen|résumé)\b|[汇匯][总總]|合[计計]|[统統][计計]|集計",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Summary();
}
