using Pipeline.Features.Common.Downloads;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Exports;

/// <summary>A column of the export: a metric, or the row's user, project or bucket.</summary>
/// <param name="Of">Returns a string, a time, a date, a number, or null.</param>
sealed record ExportColumn(TableColumn Column, Func<MemberRow, object?> Of)
{
    public string Name => Column.Name;

    static IReadOnlyList<ExportColumn> ListAll(WindowQuery window) =>
        [
            new(new("user_id"), r => r.UserId),
            new(new("project_id"), r => r.ProjectId),
            new(new("start"), r => r.Start),
            new(new("end"), r => r.End),
            .. MetricCatalog.All.Select(metric => new ExportColumn(metric.ToColumn(), metric.ValueOf)),
            new(new("user_name"), r => r.UserName),
            new(new("project_name"), r => r.ProjectName),
            new(new("date"), r => window.LocalDate(r.Start)),
        ];

    /// <param name="names">Separated by commas. Null selects all columns.</param>
    /// <returns>Null if the names are valid.</returns>
    public static Problem? Read(string? names, WindowQuery window, out IReadOnlyList<ExportColumn> columns)
    {
        var all = columns = ListAll(window);
        if (names is null)
            return null;
        var chosen = new List<ExportColumn>();
        foreach (var name in names.Split(',', StringSplitOptions.TrimEntries))
        {
            if (all.FirstOrDefault(c => c.Name == name) is not { } column)
                return Problem.InvalidParameter(
                    "columns",
                    $"contains the unknown column {NearNames.Shown(name)}. "
                        + $"Did you mean {string.Join(", ", NearNames.Of(name, all.Select(c => c.Name)))}? "
                        + "Separate names with commas."
                );
            if (chosen.Contains(column))
                return Problem.InvalidParameter("columns", $"contains {name} twice.");
            chosen.Add(column);
        }
        columns = chosen;
        return null;
    }
}
