using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Accounting;

/// <summary>Summarizes locations such as <c>row 2</c> and <c>row 3</c> as <c>rows 2-3</c>.</summary>
sealed partial class RowRanges
{
    const int RangesMax = 50;

    /// <summary>The numbers, by what follows them, such as <c>of sheet 2</c>.</summary>
    readonly OrderedDictionary<string, RangeSet> _numbers = [];
    string _noun = "";
    string? _first;
    int _count,
        _unlisted;

    public void Add(string location)
    {
        _first ??= location;
        _count++;
        if (
            _numbers.Values.Sum(set => set.Ranges.Count) < RangesMax
            && Numbered().Match(location) is { Success: true } match
        )
        {
            var number = long.Parse(match.Groups[2].ValueSpan, CultureInfo.InvariantCulture);
            _noun = match.Groups[1].Value;
            _numbers.TryAdd(match.Groups[3].Value, new());
            _numbers[match.Groups[3].Value].Add(number, number + 1);
        }
        else
            _unlisted++;
    }

    public override string ToString() =>
        _count == 1 || _numbers.Count == 0
            ? _first + More(_count - 1)
            : string.Join("; ", _numbers.Select(sheet => Describe(sheet.Value) + sheet.Key)) + More(_unlisted);

    string Describe(RangeSet numbers)
    {
        var ranges = numbers.Ranges.Select(r => r.End - r.Begin == 1 ? $"{r.Begin}" : $"{r.Begin}-{r.End - 1}");
        return $"{_noun}{(numbers.Ranges.Sum(r => r.End - r.Begin) > 1 ? "s" : "")} {string.Join(", ", ranges)}";
    }

    static string More(int count) => count > 0 ? $" and {count} more" : "";

    [GeneratedRegex("^([a-z]+) ([0-9]{1,10})( of sheet [0-9]+)?")]
    private static partial Regex Numbered();
}
