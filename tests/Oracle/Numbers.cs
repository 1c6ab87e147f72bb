namespace Pipeline.Oracle;

static class Numbers
{
    /// <summary>
    /// Method R-7 of Hyndman and Fan (1996), which interpolates linearly between the two values around index p (n − 1).
    /// Returns null if there are no values.
    /// </summary>
    public static decimal? Percentile(IEnumerable<decimal> values, decimal p)
    {
        var sorted = values.Order().ToList();
        if (sorted.Count == 0)
            return null;
        var index = p * (sorted.Count - 1);
        var below = (int)decimal.Floor(index);
        var above = Math.Min(below + 1, sorted.Count - 1);
        return sorted[below] + ((index - below) * (sorted[above] - sorted[below]));
    }

    public static decimal? Ratio(decimal part, decimal whole) => whole == 0 ? null : part / whole;

    public static decimal Ms(long us) => us / 1000m;
}
