using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>
/// Finds the minimum or maximum of a segment. Comparisons skip NaN and treat −0 and +0 as equal. To detect both cases,
/// the loop also multiplies each value by zero and sums the products. That sum is NaN if any value isn't finite, and −0
/// only if every product is −0.
/// </summary>
readonly unsafe struct ExtremeFold<T, TSide> : IFold<Extreme>
    where T : struct, ILanes<T>
    where TSide : struct, IExtreme
{
    public Extreme Of(double* values, int count)
    {
        T extreme = T.All(values[0]),
            signs = T.All(-0.0);
        var i = count - (count % (2 * Lanes.Count));
        if (i > 0)
            ScanVectorPairs(values, i, ref extreme, ref signs);
        for (; i < count; i += Lanes.Count)
        {
            var value =
                count - i < Lanes.Count ? Lanes.Partial<T>(values + i, count - i, values[i]) : T.Load(values + i);
            extreme = TSide.Outer(value, extreme);
            signs = T.Fma(value, T.All(TSide.OuterZero), signs);
        }
        var lanes = stackalloc double[Lanes.Count];
        extreme.Store(lanes);
        for (var lane = 1; lane < Lanes.Count; lane++)
            lanes[0] = TSide.Outer(lanes[lane], lanes[0]);
        return new(lanes[0], Lanes.Total(signs));
    }

    /// <summary>Scans pairs of full vectors. All calls are inlined, so the accumulators stay in registers.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    static void ScanVectorPairs(double* values, int count, ref T extreme, ref T signs)
    {
        T even = extreme,
            odd = extreme,
            evenSigns = signs,
            oddSigns = T.All(-0.0),
            zero = T.All(TSide.OuterZero);
        for (var i = 0; i < count; i += 2 * Lanes.Count)
        {
            T value = T.Load(values + i),
                next = T.Load(values + i + Lanes.Count);
            even = TSide.Outer(value, even);
            odd = TSide.Outer(next, odd);
            evenSigns = T.Fma(value, zero, evenSigns);
            oddSigns = T.Fma(next, zero, oddSigns);
        }
        extreme = TSide.Outer(even, odd);
        signs = evenSigns + oddSigns;
    }

    public static Extreme Merge(in Extreme left, in Extreme right) =>
        new(TSide.Outer(left.Value, right.Value), left.Signs + right.Signs);
}
