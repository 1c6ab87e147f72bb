namespace Pipeline.Features.Imports.Workbooks;

/// <summary>
/// Writes typed cells as text that is unambiguous in every locale. It parses to the same values as the sheet saved as
/// CSV, so rows get the same ids.
/// </summary>
/// <param name="date1904">Whether dates count from 1904 instead of 1900.</param>
sealed class WorkbookCells(bool date1904)
{
    /// <summary>A time or duration is stored as a date shortly after the epoch.</summary>
    static readonly TimeSpan DurationMax = TimeSpan.FromDays(59);

    /// <summary>What the library returns for the value 0.</summary>
    readonly DateTime _epoch = date1904 ? new(1904, 1, 1) : new(1899, 12, 31);

    /// <param name="format">The cell's number format.</param>
    public string TextOf(object? value, string? format) =>
        value switch
        {
            string text => text,
            double number => Number(number, format),
            TimeSpan duration => Clock(duration, format),
            DateTime time when time - _epoch < DurationMax => Clock(time - _epoch, format),
            DateTime time => Date(time, format),
            bool flag => flag ? "TRUE" : "FALSE",
            _ => "",
        };

    static string Number(double number, string? format)
    {
        if (!(Math.Abs(number) < 1e18))
            return number.ToString(CultureInfo.InvariantCulture);
        // The time 17.30 is stored as 17.3.
        if (format == "0.00" && Math.Round(number, 2) == number)
            return number.ToString(format, CultureInfo.InvariantCulture);
        // A format such as 00000 gives an id its leading zeros.
        if (double.IsInteger(number))
            return ((long)number).ToString(
                format is { Length: > 1 and < 20 } && format.All(c => c == '0') ? format : "0",
                CultureInfo.InvariantCulture
            );
        // Ten decimals drop the noise of formulas, as in 7.499999999999993.
        var text = Decimals.AsWritten(number).ToString("0.##########", CultureInfo.InvariantCulture);
        // Append a zero to three decimals, because 1.125 could also be read as 1125, but 1.1250 can't.
        return text is [.., '.', _, _, _] ? text + "0" : text;
    }

    static string Date(DateTime time, string? format)
    {
        time = new DateTime(Round(time.Ticks, format));
        return time.ToString(
            time.TimeOfDay == TimeSpan.Zero && format?.Contains(':') != true ? "yyyy-MM-dd" : "yyyy-MM-dd HH:mm:ss.FFF",
            CultureInfo.InvariantCulture
        );
    }

    static string Clock(TimeSpan time, string? format)
    {
        var ticks = Round(Math.Abs(time.Ticks), format);
        var rest = new DateTime(ticks % TimeSpan.TicksPerHour).ToString("mm:ss.FFF", CultureInfo.InvariantCulture);
        return FormattableString.Invariant(
            $"{(time.Ticks < 0 && ticks > 0 ? "-" : "")}{ticks / TimeSpan.TicksPerHour}:{rest}"
        );
    }

    /// <summary>Times are fractions of a day, so 14:00 may be stored as 13:59:59.997.</summary>
    static long Round(long ticks, string? format)
    {
        var showsFraction = format?.Contains("s.0", StringComparison.OrdinalIgnoreCase) == true;
        var unit = showsFraction ? TimeSpan.TicksPerMillisecond : TimeSpan.TicksPerSecond;
        return (ticks + (unit / 2)) / unit * unit;
    }
}
