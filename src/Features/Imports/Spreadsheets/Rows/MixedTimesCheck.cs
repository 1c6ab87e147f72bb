namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>
/// Warns if a person's day has rows with clock times and rows with only hours. Both are paid in full, but the hours
/// may be the day's total.
/// </summary>
sealed class MixedTimesCheck
{
    /// <summary>Only the start of a large file is checked.</summary>
    const int DaysMax = 100_000;

    readonly Dictionary<(string UserId, DateOnly Day), (bool HasOnlyDate, string Location)> _firstRows = [];

    /// <summary>Describes the first such day. Null if there is none.</summary>
    public ImportWarning? Warning { get; private set; }

    /// <param name="row">A row with work.</param>
    public void Add(ReadRow row)
    {
        if (Warning is not null || row.Time.End == row.Time.Begin || _firstRows.Count == DaysMax)
            return;
        var (work, location) = (row.Work!, row.Source.Location);
        var day = (work.UserId, (work.Start ?? work.End).Date);
        if (_firstRows.TryAdd(day, (work.HasOnlyDate, location)) || _firstRows[day].HasOnlyDate == work.HasOnlyDate)
            return;
        Warning = new(
            "mixed_times",
            $"One day has rows with and without clock times, such as {_firstRows[day].Location} and {location} "
                + $"({NearNames.Shown(work.UserId)}). Their hours are added. If one row is the day's total, delete it."
        );
    }
}
