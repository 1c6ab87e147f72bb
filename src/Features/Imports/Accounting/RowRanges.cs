using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Accounting;

/// <summary>Summarizes locations such as <c>row 2</c> and <c>row 3</c> as <c>rows 2-3</c>.</summary>
sealed partial class RowRanges
{
    const int RangesMax = 50;

    readonly RangeSet _numbers = new();
    string _noun = "";
    string? _first;
    int _count,
        _unlisted;

    public void Add(string location)
    {
        _first ??= location;
        _count++;
        if (_numbers.Ranges.Count < RangesMax && Numbered().Match(location) is { Success: true } match)
        {
            var number = long.Parse(match.Groups[2].ValueSpan, CultureInfo.InvariantCulture);
            _noun = match.Groups[1].Value;
            _numbers.Add(number, number + 1);
        }
        else
            _unlisted++;
    }

    public override string ToString()
    {
        if (_count == 1 || _numbers.Ranges.Count == 0)
            return _first + More(_count - 1);
        var ranges = _numbers.Ranges.Select(r => r.End - r.Begin == 1 ? $"{r.Begin}" : $"{r.Begin}-{r.End - 1}");
        var plural = _numbers.Ranges.Sum(r => r.End - r.Begin) > 1 ? "s" : "";
        return $"{_noun}{plural} {string.Join(", ", ranges)}{More(_unlisted)}";
    }

    static string More(int count) => count > 0 ? $" and {count} more" : "";

    [GeneratedRegex("^([a-z]+) ([0-9]{1,10})")]
    private static partial Regex Numbered();
}
