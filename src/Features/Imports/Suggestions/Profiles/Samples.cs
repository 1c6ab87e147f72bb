namespace Pipeline.Features.Imports.Suggestions.Profiles;

/// <summary>Statistics that compare the columns of a <see cref="TableProfile"/> row by row.</summary>
static class Samples
{
    /// <returns>NaN if there are no values, so that any comparison with it is false.</returns>
    public static double Quantile(this IEnumerable<double?> values, double share) =>
        values.OfType<double>().Order().ToList() is { Count: > 0 } sorted
            ? sorted[(int)(share * (sorted.Count - 1))]
            : double.NaN;

    public static double Median(this IEnumerable<double?> values) => values.Quantile(0.5);

    /// <summary>The share of the rows with both values that meet the condition. NaN if there are none.</summary>
    public static double Share(double?[] first, double?[] second, Func<double, double, bool> condition) =>
        first
            .Zip(second)
            .Where(row => row is (not null, not null))
            .Select(row => condition(row.First!.Value, row.Second!.Value) ? 1.0 : 0)
            .DefaultIfEmpty(double.NaN)
            .Average();

    /// <summary>One key for each row, from the cells of these columns.</summary>
    public static string[] Keys(this TableProfile table, params IEnumerable<ColumnProfile?> columns) =>
        [.. Enumerable.Range(0, table.RowCount).Select(row => string.Join('\0', columns.Select(c => c?.Cells[row])))];

    /// <summary>The number of distinct keys per row. It is 1 if the columns together distinguish all rows.</summary>
    public static double Uniqueness(this TableProfile table, params IEnumerable<ColumnProfile?> columns) =>
        table.Keys(columns).Distinct().Count() / (double)table.RowCount;

    /// <summary>How often a value equals the previous one with the same key.</summary>
    /// <returns>1 if the key determines the value. NaN if no key repeats.</returns>
    public static double Consistency(this ColumnProfile column, IReadOnlyList<string> keys)
    {
        Dictionary<string, string> previous = [];
        var (same, pairs) = (0, 0);
        foreach (var (key, cell) in keys.Zip(column.Cells).Where(row => ColumnProfile.IsValue(row.Second)))
        {
            if (previous.TryGetValue(key, out var before))
                (same, pairs) = (same + (before == cell ? 1 : 0), pairs + 1);
            previous[key] = cell;
        }
        return same / (double)pairs;
    }
}
