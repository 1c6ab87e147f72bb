namespace Pipeline.Numerics;

/// <summary>
/// Computes skewness and excess kurtosis like <c>scipy.stats.skew</c> and <c>scipy.stats.kurtosis</c>. Bias correction
/// needs at least three values for skewness and four for kurtosis. The result is NaN if the series is constant or
/// contains an infinity.
/// </summary>
static class Shape
{
    public static Outcome<double> Skewness(ReadOnlySpan<double> x, bool bias, NanPolicy nan)
    {
        var moments = Moment.Of<ToFourth>(x, nan);
        return moments.Failed ? moments.Error
            : !bias && moments.Value.Count < 3 ? KernelError.TooFew(3, moments.Value.Count)
            : moments.Value.Skewness(bias);
    }

    public static Outcome<double> Kurtosis(ReadOnlySpan<double> x, bool bias, NanPolicy nan)
    {
        var moments = Moment.Of<ToFourth>(x, nan);
        return moments.Failed ? moments.Error
            : !bias && moments.Value.Count < 4 ? KernelError.TooFew(4, moments.Value.Count)
            : moments.Value.Kurtosis(bias);
    }
}
