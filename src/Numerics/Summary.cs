namespace Pipeline.Numerics;

/// <summary>
/// Summary statistics of a series. The standard deviation is NaN for fewer than ddof + 1 values. Skewness and kurtosis
/// are NaN for a constant series.
/// </summary>
readonly record struct SummaryFigures(
    long Count,
    double Min,
    double Max,
    double Mean,
    double Deviation,
    double Skewness,
    double Kurtosis
);

/// <summary>
/// Computes summary statistics in one pass. A minimum or maximum of zero can be either −0 or +0, because finding the
/// sign would take a second pass. Use <see cref="Extremes"/> if the sign matters.
/// </summary>
static class Summary
{
    public static Outcome<SummaryFigures> Of(ReadOnlySpan<double> x, int ddof, bool bias, NanPolicy nan)
    {
        if (ddof < 0)
            return KernelError.Bad("ddof");
        var moments = Moment.Of<ToFourth>(x, nan);
        if (moments.Failed)
            return moments.Error;
        var m = moments.Value;
        return new SummaryFigures(
            m.Count,
            m.Min,
            m.Max,
            m.Average,
            m.Count > ddof ? m.Deviation(ddof) : double.NaN,
            m.Skewness(bias),
            m.Kurtosis(bias)
        );
    }
}
