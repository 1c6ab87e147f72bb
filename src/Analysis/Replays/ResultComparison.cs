namespace Pipeline.Analysis.Replays;

/// <summary>
/// Finds the largest difference between two results. Numbers have a relative difference, and everything else is either
/// equal or not. The order of an object's fields doesn't matter.
/// </summary>
static class ResultComparison
{
    /// <summary>
    /// The minimum denominator of a relative difference. Without it, two rounding errors near zero would count as the
    /// largest possible difference.
    /// </summary>
    const double MinScale = 1e-6;

    /// <summary>Above 2^53, different integers can round to the same double.</summary>
    const double MaxExactInteger = 1L << 53;

    /// <summary>The largest relative difference between two numbers that round to the same double.</summary>
    const double RoundingError = 1.1e-16;

    const int MaxLength = 200;

    static readonly JsonDocumentOptions Options = new() { MaxDepth = 1024 };

    static readonly Distance Equal = new(0, "", default, default);

    /// <param name="Path">A JSON Pointer, relative to the compared values.</param>
    readonly record struct Distance(double Size, string Path, JsonElement? Original, JsonElement? Replayed)
    {
        public Distance PrependPath(string name) => this with { Path = $"/{name}{Path}" };
    }

    public static ResultDifference Compare(string original, string replayed)
    {
        if (original == replayed)
            return new ResultDifference(0, "", null, null);
        using var left = JsonDocument.Parse(original, Options);
        using var right = JsonDocument.Parse(replayed, Options);
        var largest = Compare(left.RootElement, right.RootElement);
        // PostgreSQL can't store NUL in text.
        var path = Truncate(largest.Path).Replace("\0", "\\u0000", StringComparison.Ordinal);
        return new ResultDifference(largest.Size, path, Truncate(largest.Original), Truncate(largest.Replayed));
    }

    /// <summary>Truncates a long text without splitting a surrogate pair.</summary>
    public static string Truncate(string text) =>
        text.Length <= MaxLength
            ? text
            : string.Concat(text.AsSpan(0, MaxLength - (char.IsHighSurrogate(text[MaxLength - 1]) ? 1 : 0)), "…");

    static string? Truncate(JsonElement? value) => value is { } present ? Truncate(present.GetRawText()) : null;

    static Distance Compare(JsonElement original, JsonElement replayed) =>
        (original.ValueKind, replayed.ValueKind) switch
        {
            (JsonValueKind.Number, JsonValueKind.Number) => new(
                RelativeDifference(original, replayed),
                "",
                original,
                replayed
            ),
            (JsonValueKind.Object, JsonValueKind.Object) => CompareFields(original, replayed),
            (JsonValueKind.Array, JsonValueKind.Array) => CompareItems(original, replayed),
            (JsonValueKind.String, JsonValueKind.String) when original.ValueEquals(replayed.GetString()) => Equal,
            var (leftKind, rightKind) when leftKind == rightKind && leftKind != JsonValueKind.String => Equal,
            _ => new(double.PositiveInfinity, "", original, replayed),
        };

    static double RelativeDifference(JsonElement original, JsonElement replayed)
    {
        var (left, right) = (original.GetDouble(), replayed.GetDouble());
        if (left.Equals(right))
            return Math.Abs(left) < MaxExactInteger ? 0 : RoundingDifference(original, replayed);
        var scale = Math.Max(MinScale, Math.Max(Math.Abs(left), Math.Abs(right)));
        if (double.IsInfinity(scale))
            return double.PositiveInfinity;
        var difference = Math.Abs(left - right) / scale;
        // Subtracting two large numbers can overflow.
        return double.IsFinite(difference) ? difference : Math.Abs(left / scale - right / scale);
    }

    /// <summary>Returns the difference between two numbers that parse to the same double.</summary>
    static double RoundingDifference(JsonElement original, JsonElement replayed) =>
        double.IsInfinity(original.GetDouble())
            ? (original.GetRawText() == replayed.GetRawText() ? 0 : double.PositiveInfinity)
        : original.TryGetDecimal(out var left) && replayed.TryGetDecimal(out var right) && left != right ? RoundingError
        : 0;

    static Distance CompareFields(JsonElement original, JsonElement replayed)
    {
        var (largest, unmatched) = (Equal, new Dictionary<string, JsonElement>(StringComparer.Ordinal));
        foreach (var field in replayed.EnumerateObject())
            unmatched[field.Name] = field.Value;
        foreach (var field in original.EnumerateObject())
        {
            var distance = unmatched.Remove(field.Name, out var other)
                ? Compare(field.Value, other)
                : new(double.PositiveInfinity, "", field.Value, null);
            if (distance.Size > largest.Size)
                largest = distance.PrependPath(EscapePointer(field.Name));
        }
        return double.IsInfinity(largest.Size) || unmatched.Count == 0
            ? largest
            : new(double.PositiveInfinity, $"/{EscapePointer(unmatched.First().Key)}", null, unmatched.First().Value);
    }

    static Distance CompareItems(JsonElement original, JsonElement replayed)
    {
        // Added or removed items shift the others, so only the array itself is reported.
        if (original.GetArrayLength() != replayed.GetArrayLength())
            return new(double.PositiveInfinity, "", original, replayed);
        var (largest, index) = (Equal, 0);
        foreach (var (left, right) in original.EnumerateArray().Zip(replayed.EnumerateArray()))
        {
            var distance = Compare(left, right);
            if (distance.Size > largest.Size)
                largest = distance.PrependPath(index.ToString(System.Globalization.CultureInfo.InvariantCulture));
            index++;
        }
        return largest;
    }

    static string EscapePointer(string name) =>
        name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);
}
