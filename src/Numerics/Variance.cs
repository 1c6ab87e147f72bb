namespace Pipeline.Numerics;

/// <summary>
/// Computes the variance, Σ(x − mean)² / (n − ddof), and the standard deviation. <c>ddof</c> is 0 for a population and
/// 1 for a sample, and must be less than n. Both results are NaN if the input contains an infinity. The variance can
/// overflow, but the standard deviation overflows only if max − min overflows.
/// </summary>
static class Variance
{
    public static Outcome<double> Of(ReadOnlySpan<double> x, int ddof, NanPolicy nan)
    {
        var moments = ComputeMoments(x, ddof, nan);
        return moments.Failed ? moments.Error : CheckOverflow(moments.Value.Variance(ddof), moments.Value);
    }

    public static Outcome<double> Deviation(ReadOnlySpan<double> x, int ddof, NanPolicy nan)
    {
        var moments = ComputeMoments(x, ddof, nan);
        return moments.Failed ? moments.Error : CheckOverflow(moments.Value.Deviation(ddof), moments.Value);
    }

    static Outcome<Moments> ComputeMoments(ReadOnlySpan<double> x, int ddof, NanPolicy nan)
    {
        if (ddof < 0)
            return KernelError.Bad("ddof");
        var moments = Moment.Of<ToSecond>(x, nan);
        return moments.Failed || moments.Value.Count > ddof
            ? moments
            : KernelError.TooFew(ddof + 1, moments.Value.Count);
    }

    static Outcome<double> CheckOverflow(double value, in Moments moments) =>
        double.IsInfinity(value) && double.IsFinite(moments.Squares)
            ? new Outcome<double>(value, KernelError.Overflow)
            : value;
}
