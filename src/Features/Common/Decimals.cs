namespace Pipeline.Features.Common;

static class Decimals
{
    /// <summary>
    /// Converts a number as it is written, with up to 15 digits. A cast keeps the binary error, so that 0.015 would be
    /// rounded down to 0.01.
    /// </summary>
    public static decimal AsWritten(double number) =>
        decimal.Parse(
            number.ToString("G15", CultureInfo.InvariantCulture),
            NumberStyles.Float,
            CultureInfo.InvariantCulture
        );
}
