namespace Pipeline.Features.Imports.Accounting;

/// <summary>A running total of work, before any rounding.</summary>
readonly record struct Tally(int Rows, double Milliseconds, long Objects)
{
    /// <summary>
    /// Splitting a duration into whole microseconds can leave a remainder below this value. It counts as zero.
    /// </summary>
    const double MillisecondsMin = 0.002;

    public bool IsEmpty => Rows == 0 && Objects == 0 && Math.Abs(Milliseconds) < MillisecondsMin;

    /// <summary>The rounded hours. Adding 0.0 turns a negative zero into a positive one.</summary>
    public double Hours => Math.Round(Milliseconds / TimeSpan.MillisecondsPerHour, 6) + 0.0;

    public static Tally Of(FileRow row) => new(1, row.Milliseconds ?? 0, row.Objects ?? 0);

    public static Tally operator +(Tally a, Tally b) =>
        new(a.Rows + b.Rows, a.Milliseconds + b.Milliseconds, a.Objects + b.Objects);

    public static Tally operator -(Tally a, Tally b) =>
        new(a.Rows - b.Rows, a.Milliseconds - b.Milliseconds, a.Objects - b.Objects);

    public WorkAmount ToAmount() => new(Rows, Hours, Objects);
}
