namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>Finds the decimal sign of a table, for numbers that are ambiguous on their own.</summary>
/// <param name="defaultSign">The usual sign of this file format, or Unknown.</param>
sealed class DecimalSignDetector(DecimalSign defaultSign)
{
    readonly HashSet<DecimalSign> _seen = [];
    string? _ambiguous;

    public void Add(string location, string text, ParsedNumber number)
    {
        if (number.ImpliedSign != DecimalSign.Unknown)
            _seen.Add(number.ImpliedSign);
        else if (number.IsAmbiguous)
            _ambiguous ??= $"{text} ({location})";
    }

    /// <summary>
    /// Uses the fact that a count is a whole number. <c>1.234</c> must be 1234, so the decimal sign is a comma.
    /// <c>1,000</c> is a thousand, because 1 is never written that way. <c>1.000</c> is ambiguous: programs write 1
    /// that way, and in some countries it is a thousand.
    /// </summary>
    public void AddCount(string location, string text, ParsedNumber number)
    {
        if (number.IsAmbiguousWhole && number.IfPoint < number.IfComma)
            Add(location, text, number);
        else if (number.IsAmbiguous)
            _seen.Add(number.IfPoint % 1 == 0 ? DecimalSign.Point : DecimalSign.Comma);
    }

    /// <param name="specified">The <c>decimal_sign</c> parameter, or Unknown.</param>
    /// <returns>Null, or which number is ambiguous.</returns>
    public Problem? Resolve(DecimalSign specified, out DecimalSign sign)
    {
        sign =
            specified != DecimalSign.Unknown ? specified
            : _seen.Count == 1 ? _seen.Single()
            : defaultSign;
        return _ambiguous is null || sign != DecimalSign.Unknown
            ? null
            : TableProblems.Ambiguous(
                "decimal_sign",
                $"The number {_ambiguous} is ambiguous: its separator could mark decimals or thousands. Add the "
                    + "parameter decimal_sign=point if you write one and a half as 1.5, or decimal_sign=comma if you "
                    + "write it as 1,5."
            );
    }
}
