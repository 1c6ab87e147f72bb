using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>
/// Computes a compensated sum (Ogita, Rump and Oishi 2005), which is as accurate as summing in twice the precision and
/// rounding once. For any order of the values, the error is within 1 ulp if Σ|x| / |Σx| is below about 10¹⁴.
/// Intermediate overflow is handled. A result that doesn't fit in a double causes <see cref="KernelFault.Overflow"/>.
/// </summary>
static class Sum
{
    public static Outcome<double> Of(ReadOnlySpan<double> x, NanPolicy nan) => SumAndDivide(x, nan, 1);

    internal static Outcome<double> SumAndDivide(ReadOnlySpan<double> x, NanPolicy nan, long divisor)
    {
        if (x.IsEmpty)
            return KernelError.Empty;
        var value = (ComputeUnchecked(x) / divisor).Value;
        return double.IsFinite(value) ? value : ComputeSlowPath(x, nan, divisor);
    }

    /// <summary>Returns the double-double sum, without handling NaN, infinities or overflow.</summary>
    internal static Twofold ComputeUnchecked(ReadOnlySpan<double> x) =>
        Simd.Width switch
        {
            512 => Segments.Fold<SumFold<Lanes512>, Twofold>(x, default),
            256 => Segments.Fold<SumFold<Lanes256>, Twofold>(x, default),
            _ => Segments.Fold<SumFold<LanesScalar>, Twofold>(x, default),
        };

    [MethodImpl(MethodImplOptions.NoInlining)]
    static Outcome<double> ComputeSlowPath(ReadOnlySpan<double> x, NanPolicy nan, long divisor)
    {
        using var filtered = Kept.Of(x, nan);
        if (filtered.Error.Fault != KernelFault.None)
            return filtered.Error;
        if (filtered.Values.Length < x.Length)
            return SumAndDivide(filtered.Values, nan, divisor == 1 ? 1 : filtered.Values.Length);
        if (NotFinite.Count(x) is { None: false } nonFinite)
            return nonFinite.Total;
        // All values are finite, so the sum overflowed. Scaling by 2⁻⁶⁴ prevents that for any input length, and the
        // bits that it drops are below the result's precision.
        var scaled = filtered.Scaled(-64);
        var value = Math.ScaleB((ComputeUnchecked(scaled) / divisor).Value, 64);
        return double.IsFinite(value) ? value : new Outcome<double>(value, KernelError.Overflow);
    }
}

static class Mean
{
    public static Outcome<double> Of(ReadOnlySpan<double> x, NanPolicy nan) => Sum.SumAndDivide(x, nan, x.Length);
}

readonly unsafe struct SumFold<T> : IFold<Twofold>
    where T : struct, ILanes<T>
{
    public Twofold Of(double* values, int count)
    {
        T sum0 = T.All(0),
            sum1 = T.All(0),
            error0 = T.All(0),
            error1 = T.All(0);
        var i = count - (count % (2 * Lanes.Count));
        if (i > 0)
            SumVectorPairs(values, i, ref sum0, ref error0, ref sum1, ref error1);
        if (i <= count - Lanes.Count)
        {
            AddCompensated(ref sum0, ref error0, T.Load(values + i));
            i += Lanes.Count;
        }
        if (i < count)
            AddCompensated(ref sum1, ref error1, Lanes.Partial<T>(values + i, count - i, 0));
        return Lanes.Total(sum0, error0) + Lanes.Total(sum1, error1);
    }

    /// <summary>Sums pairs of full vectors. All calls are inlined, so the sums stay in registers.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    static void SumVectorPairs(double* values, int count, ref T even, ref T evenError, ref T odd, ref T oddError)
    {
        T sum0 = even,
            sum1 = odd,
            error0 = evenError,
            error1 = oddError;
        for (var i = 0; i < count; i += 2 * Lanes.Count)
        {
            Lanes.Fetch(values + i);
            AddCompensated(ref sum0, ref error0, T.Load(values + i));
            AddCompensated(ref sum1, ref error1, T.Load(values + i + Lanes.Count));
        }
        (even, evenError, odd, oddError) = (sum0, error0, sum1, error1);
    }

    public static Twofold Merge(in Twofold left, in Twofold right) => left + right;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static void AddCompensated(ref T sum, ref T error, T value)
    {
        var next = sum + value;
        error += Lanes.Lost(sum, value, next);
        sum = next;
    }
}
