using System.Text.Json;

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
    const double ScaleMin = 1e-6;

    /// <summary>Above 2^53, different integers can round to the same double.</summary>
    const double ExactMax = 1L << 53;

    /// <summary>The largest relative difference between two numbers that round to the same double.</summary>
    const double Rounding = 1.1e-16;

    const int CharactersMax = 200;

    static readonly JsonDocumentOptions Options = new() { MaxDepth = 1024 };

    static readonly Distance Equal = new(0, "", default, default);

    /// <param name="At">A JSON Pointer, relative to the compared values.</param>
    readonly record struct Distance(double Size, string At, JsonElement? Before, JsonElement? Now)
    {
        public Distance Within(string name) => this with { At = $"/{name}{At}" };
    }

    public static ResultDifference Compare(string before, string now)
    {
        if (before == now)
            return new ResultDifference(0, "", null, null);
        using var old = JsonDocument.Parse(before, Options);
        using var recent = JsonDocument.Parse(now, Options);
        var largest = Compare(old.RootElement, recent.RootElement);
        // PostgreSQL can't store NUL in text.
        var at = Truncate(largest.At).Replace("\0", "\\u0000", StringComparison.Ordinal);
        return new ResultDifference(largest.Size, at, Truncate(largest.Before), Truncate(largest.Now));
    }

    /// <summary>Truncates a long text without splitting a surrogate pair.</summary>
    public static string Truncate(string text) =>
        text.Length <= CharactersMax
            ? text
            : string.Concat(
                text.AsSpan(0, CharactersMax - (char.IsHighSurrogate(text[CharactersMax - 1]) ? 1 : 0)),
                "…"
            );

    static string? Truncate(JsonElement? value) => value is { } present ? Truncate(present.GetRawText()) : null;

    static Distance Compare(JsonElement before, JsonElement now) =>
        (before.ValueKind, now.ValueKind) switch
        {
            (JsonValueKind.Number, JsonValueKind.Number) => new(Relative(before, now), "", before, now),
            (JsonValueKind.Object, JsonValueKind.Object) => CompareFields(before, now),
            (JsonValueKind.Array, JsonValueKind.Array) => CompareItems(before, now),
            (JsonValueKind.String, JsonValueKind.String) when before.ValueEquals(now.GetString()) => Equal,
            var (one, other) when one == other && one != JsonValueKind.String => Equal,
            _ => new(double.PositiveInfinity, "", before, now),
        };

    static double Relative(JsonElement before, JsonElement now)
    {
        var (old, recent) = (before.GetDouble(), now.GetDouble());
        if (old.Equals(recent))
            return Math.Abs(old) < ExactMax ? 0 : Rounded(before, now);
        var scale = Math.Max(ScaleMin, Math.Max(Math.Abs(old), Math.Abs(recent)));
        if (double.IsInfinity(scale))
            return double.PositiveInfinity;
        var difference = Math.Abs(old - recent) / scale;
        // Subtracting two large numbers can overflow.
        return double.IsFinite(difference) ? difference : Math.Abs(old / scale - recent / scale);
    }

    /// <summary>Returns the difference between two numbers that parse to the same double.</summary>
    static double Rounded(JsonElement before, JsonElement now) =>
        double.IsInfinity(before.GetDouble()) ? (before.GetRawText() == now.GetRawText() ? 0 : double.PositiveInfinity)
        : before.TryGetDecimal(out var old) && now.TryGetDecimal(out var recent) && old != recent ? Rounding
        : 0;

    static Distance CompareFields(JsonElement before, JsonElement now)
    {
        var (largest, others) = (Equal, new Dictionary<string, JsonElement>(StringComparer.Ordinal));
        foreach (var field in now.EnumerateObject())
            others[field.Name] = field.Value;
        foreach (var field in before.EnumerateObject())
        {
            var distance = others.Remove(field.Name, out var other)
                ? Compare(field.Value, other)
                : new(double.PositiveInfinity, "", field.Value, null);
            if (distance.Size > largest.Size)
                largest = distance.Within(Escaped(field.Name));
        }
        return double.IsInfinity(largest.Size) || others.Count == 0
            ? largest
            : new(double.PositiveInfinity, $"/{Escaped(others.First().Key)}", null, others.First().Value);
    }

    static Distance CompareItems(JsonElement before, JsonElement now)
    {
        // Added or removed items shift the others, so only the array itself is reported.
        if (before.GetArrayLength() != now.GetArrayLength())
            return new(double.PositiveInfinity, "", before, now);
        var (largest, index) = (Equal, 0);
        foreach (var (old, recent) in before.EnumerateArray().Zip(now.EnumerateArray()))
        {
            var distance = Compare(old, recent);
            if (distance.Size > largest.Size)
                largest = distance.Within(index.ToString(System.Globalization.CultureInfo.InvariantCulture));
            index++;
        }
        return largest;
    }

    static string Escaped(string name) =>
        name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);
}
