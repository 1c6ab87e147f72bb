namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>A file's new and changed rows, among which a stored row that the file lacks may have a correction.</summary>
sealed class RowPool(Upload upload)
{
    /// <summary>A numeric user id is matched with leading zeros up to this length.</summary>
    const int DigitsMax = 12;

    /// <summary>On a day with many rows, a stored row is compared with this many of those that begin around it.</summary>
    const int NearestMax = 200;

    static readonly Comparer<UploadRow> ByBegin = Comparer<UploadRow>.Create(
        (a, b) => a.BeginsAt.CompareTo(b.BeginsAt)
    );

    readonly Dictionary<(string UserId, DateOnly Day), List<UploadRow>> _days = [];
    readonly HashSet<Guid> _paired = [];

    /// <summary>The file's user id for each spelling that may be stored. Spreadsheets drop leading zeros.</summary>
    readonly Dictionary<string, string> _spellings = [];
    int _count;
    bool _isSorted;

    /// <summary>Whether rows were left out, because there are too many.</summary>
    public bool IsPartial => _count > RowComparison.RowsMax;

    /// <summary>The rows that aren't known to be another version of a stored row.</summary>
    public IEnumerable<UploadRow> New =>
        _days.Values.SelectMany(rows => rows).Where(row => !_paired.Contains(row.RowId));

    /// <summary>The first and the last day, also of the rows that were left out. Null if there are no rows.</summary>
    public (DateOnly First, DateOnly Last)? Days { get; private set; }

    public void Add(UploadRow row, bool isPaired)
    {
        var (first, last) = Days ?? (row.Day, row.Day);
        Days = (row.Day < first ? row.Day : first, row.Day > last ? row.Day : last);
        if (++_count > RowComparison.RowsMax)
            return;
        if (!_days.TryAdd((row.UserId, row.Day), [row]))
            _days[(row.UserId, row.Day)].Add(row);
        if (isPaired)
            _paired.Add(row.RowId);
        if (row.WrittenUser.All(char.IsAsciiDigit) && !_spellings.ContainsKey(row.UserId))
            foreach (var digits in Enumerable.Range(1, DigitsMax))
                _spellings[upload.StoredId(row.WrittenUser.TrimStart('0').PadLeft(digits, '0'))] = row.UserId;
    }

    /// <param name="isEntry">
    /// Whether a manual entry made the stored row. The file's row may then correct both it and a row of a table.
    /// </param>
    /// <returns>The row that may correct the stored one, or null.</returns>
    public UploadRow? Pair(UploadRow stored, bool isEntry)
    {
        foreach (var rows in _isSorted ? [] : _days.Values.AsEnumerable())
            rows.Sort(ByBegin);
        _isSorted = true;
        IEnumerable<UploadRow> Nearest(List<UploadRow> rows) =>
            rows.Skip(
                    Math.Min(Math.Abs(rows.BinarySearch(stored, ByBegin)) - (NearestMax / 2), rows.Count - NearestMax)
                )
                .Take(NearestMax);
        IEnumerable<UploadRow> On(DateOnly day) =>
            new[] { stored.UserId, _spellings.GetValueOrDefault(stored.UserId, stored.UserId) }
                .Distinct()
                .SelectMany(user => Nearest(_days.GetValueOrDefault((user, day), [])))
                .Where(row => isEntry || !_paired.Contains(row.RowId));
        var found = On(stored.Day).FirstOrDefault(row => row.MayCorrect(stored))
            ?? On(stored.Day)
                .Concat(On(stored.Day.AddDays(-1)))
                .Concat(On(stored.Day.AddDays(-2)))
                .FirstOrDefault(row => row.RangeAsTime == stored.BeginsAt || row.RangeAsTime == stored.EndsAt);
        if (found is not null)
            _paired.Add(found.RowId);
        return found;
    }
}
