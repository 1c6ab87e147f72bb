namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>
/// Finds names that differ only in case or punctuation. They may really be different, so they aren't merged, but the
/// report warns about them.
/// </summary>
sealed class SpellingCheck
{
    /// <summary>More than any team has of users, projects and annotation types.</summary>
    const int NamesMax = 10_000,
        PairsMax = 30;

    static readonly TableField[] Fields = [TableField.UserId, TableField.ProjectId, TableField.AnnotationType];

    readonly Dictionary<(TableField, string Normalized), string> _seen = [];
    readonly HashSet<(TableField, string)> _checked = [];
    readonly HashSet<(TableField Field, string Pair)> _pairs = [];

    public void Add(TableField field, string text)
    {
        if (_seen.Count == NamesMax || !Fields.Contains(field) || _pairs.Count == PairsMax)
            return;
        if (_checked.Count < NamesMax && !_checked.Add((field, text)))
            return;
        var key = (field, ColumnNames.Normalize(CellText.Ascii(text).ToLowerInvariant()));
        if (!_seen.TryAdd(key, text) && _seen[key] != text)
            _pairs.Add((field, $"{NearNames.Shown(_seen[key])} and {NearNames.Shown(text)}"));
    }

    /// <returns>Null if there are no similar names.</returns>
    public string? WarningFor(TableField field) =>
        string.Join(", ", _pairs.Where(p => p.Field == field).Select(p => p.Pair)) is { Length: > 0 } pairs
            ? $"{pairs} look alike but are counted separately"
            : null;
}
