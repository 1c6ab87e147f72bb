using System.Numerics.Tensors;
using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>
/// Computes the <see cref="Moments"/> of a series. If the computation would overflow or underflow, the values are first
/// scaled by a power of two to a magnitude of about 1.
/// </summary>
static class Moment
{
    /// <summary>
    /// If the variance is within these limits, the fourth powers or squares of deviations safely fit in a double.
    /// </summary>
    const double MinFourthOrderVariance = 1e-130,
        MaxFourthOrderVariance = 1e130,
        MinSecondOrderVariance = 1e-260,
        MaxSecondOrderVariance = 1e260;

    static readonly Twofold Undefined = new(double.NaN, 0);

    public static Outcome<Moments> Of<TOrder>(ReadOnlySpan<double> x, NanPolicy nan)
        where TOrder : struct, IOrder
    {
        if (x.IsEmpty)
            return KernelError.Empty;
        var moments = ComputeUnchecked<TOrder>(x);
        var variance = moments.Squares / moments.Count;
        return TOrder.Fourth
            ? variance is > MinFourthOrderVariance and < MaxFourthOrderVariance
                ? moments
                : ComputeSlowPath<TOrder>(x, nan)
            : variance is > MinSecondOrderVariance and < MaxSecondOrderVariance
                ? moments
                : ComputeSlowPath<TOrder>(x, nan);
    }

    static Moments ComputeUnchecked<TOrder>(ReadOnlySpan<double> x)
        where TOrder : struct, IOrder =>
        Simd.Width switch
        {
            512 => Segments.Fold<MomentFold<Lanes512, TOrder>, Moments>(x, default),
            256 => Segments.Fold<MomentFold<Lanes256, TOrder>, Moments>(x, default),
            _ => Segments.Fold<MomentFold<LanesScalar, TOrder>, Moments>(x, default),
        };

    [MethodImpl(MethodImplOptions.NoInlining)]
    static Outcome<Moments> ComputeSlowPath<TOrder>(ReadOnlySpan<double> x, NanPolicy nan)
        where TOrder : struct, IOrder
    {
        using var filtered = Kept.Of(x, nan);
        if (filtered.Error.Fault != KernelFault.None)
            return filtered.Error;
        if (filtered.Values.Length < x.Length)
            return Of<TOrder>(filtered.Values, nan);
        double min = TensorPrimitives.Min(x),
            max = TensorPrimitives.Max(x);
        if (NotFinite.Count(x) is { None: false } nonFinite)
            return new Moments(x.Length, new(nonFinite.Total, 0), Undefined, Undefined, Undefined, min, max);
        var maxMagnitude = Math.Max(Math.Abs(min), Math.Abs(max));
        var exponent = maxMagnitude == 0 ? 0 : -Math.ILogB(maxMagnitude);
        return ComputeUnchecked<TOrder>(filtered.Scaled(exponent)) with { Exponent = exponent, Min = min, Max = max };
    }
}
