using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>The character between a number's whole part and its fraction.</summary>
enum DecimalSign
{
    Unknown,
    Point,
    Comma,
}

/// <summary>
/// A number's value under each decimal sign, or NaN if it isn't valid with that sign. <c>1.234</c> is 1.234 or 1234,
/// while <c>1.234,5</c> can only be 1234.5.
/// </summary>
readonly partial record struct ParsedNumber(double IfPoint, double IfComma)
{
    /// <summary>Whether its value depends on the decimal sign.</summary>
    public bool IsAmbiguous => !double.IsNaN(IfPoint) && !double.IsNaN(IfComma) && IfPoint != IfComma;

    /// <summary>The only decimal sign with which it is valid, or Unknown.</summary>
    public DecimalSign ImpliedSign =>
        double.IsNaN(IfPoint) ? DecimalSign.Comma
        : double.IsNaN(IfComma) ? DecimalSign.Point
        : DecimalSign.Unknown;

    /// <summary>Its value as a whole number, or null.</summary>
    public double? Whole =>
        IfPoint % 1 == 0 ? IfPoint
        : IfComma % 1 == 0 ? IfComma
        : null;

    /// <summary>Whether it is a different whole number under each sign: <c>1.000</c> is 1 or 1000.</summary>
    public bool IsAmbiguousWhole => IsAmbiguous && IfPoint % 1 == 0 && IfComma % 1 == 0;

    /// <param name="sign">Ignored if the number isn't ambiguous.</param>
    public double Value(DecimalSign sign) =>
        ImpliedSign switch
        {
            DecimalSign.Point => IfPoint,
            DecimalSign.Comma => IfComma,
            _ => sign == DecimalSign.Comma ? IfComma : IfPoint,
        };

    public static bool TryParse(string text, out ParsedNumber number)
    {
        if (
            text is [.., >= '0' and <= '9']
            && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var whole)
        )
        {
            number = new ParsedNumber(whole, whole);
            return true;
        }
        text = CellText.Ascii(text);
        number = new ParsedNumber(
            Read(PointPattern().Match(text), ',', '.'),
            Read(CommaPattern().Match(text), '.', ',')
        );
        return !double.IsNaN(number.IfPoint) || !double.IsNaN(number.IfComma);
    }

    static double Read(Match match, char group, char sign) =>
        match.Success
        && double.TryParse(
            string.Concat(match.Value.Where(c => c != group && (c == sign || !IsGroup(c)))).Replace(sign, '.'),
            NumberStyles.Float,
            CultureInfo.InvariantCulture,
            out var value
        )
        && double.IsFinite(value)
            ? value
            : double.NaN;

    static bool IsGroup(char c) => c is '\'' or '’' || char.IsWhiteSpace(c);

    [GeneratedRegex(
        @"^[+-]?(?:[1-9]\d{0,2}(?:([,'’\s])\d{3})(?:\1\d{3})*|\d+|(?=\.\d))(?:\.\d*)?(?:[eE][+-]?\d{1,3})?$"
    )]
    private static partial Regex PointPattern();

    [GeneratedRegex(@"^[+-]?(?:[1-9]\d{0,2}(?:([.'’\s])\d{3})(?:\1\d{3})*|\d+|(?=,\d))(?:,\d*)?(?:[eE][+-]?\d{1,3})?$")]
    private static partial Regex CommaPattern();
}
