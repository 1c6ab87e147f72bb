using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Pipeline.Numerics;

/// <summary>
/// A vector of eight doubles, independent of the CPU's SIMD width. Each kernel is written once against this interface,
/// and the JIT specializes it for each implementation. Multiply-adds are always fused, so all implementations round
/// identically.
/// </summary>
unsafe interface ILanes<T>
    where T : struct, ILanes<T>
{
    /// <summary>Broadcasts a value to all lanes.</summary>
    static abstract T All(double value);

    static abstract T Load(double* from);

    void Store(double* to);

    static abstract T operator +(T a, T b);

    static abstract T operator -(T a, T b);

    static abstract T operator *(T a, T b);

    /// <summary>Computes a · b + c with a single rounding (fused multiply-add).</summary>
    static abstract T Fma(T a, T b, T c);

    /// <summary>
    /// Computes a + b on the FMA units, with the same result as an addition. AMD Zen has two add units and two FMA
    /// units, so a loop of plain additions would leave half of them idle.
    /// </summary>
    static abstract T SumFused(T a, T b);

    /// <summary>Computes a − b on the FMA units, like <see cref="SumFused"/>.</summary>
    static abstract T DifferenceFused(T a, T b);

    /// <summary>Returns the lane-wise minimum, choosing b if a and b are equal or either is NaN.</summary>
    static abstract T Min(T a, T b);

    /// <summary>Returns the lane-wise maximum, choosing b if a and b are equal or either is NaN.</summary>
    static abstract T Max(T a, T b);

    static abstract T Abs(T a);

    /// <summary>Returns a bit mask of the lanes in which a is less than b.</summary>
    static abstract uint Less(T a, T b);

    /// <summary>Returns a bit mask of the lanes that are NaN.</summary>
    static abstract uint Nan(T a);

    /// <summary>Stores the lanes that are strictly between the bounds, in order, and returns their count.</summary>
    /// <param name="to">The destination. All eight elements can be overwritten.</param>
    /// <param name="aboveLow">Incremented for each lane above <paramref name="low"/>.</param>
    /// <param name="belowHigh">Incremented for each lane below <paramref name="high"/>.</param>
    static abstract int Keep(T value, T low, T high, double* to, ref long aboveLow, ref long belowHigh);
}

static unsafe class Lanes
{
    public const int Count = 8;

    /// <summary>
    /// The prefetch distance, in doubles. The kernels do ten or more operations per value, so without prefetching the
    /// CPU would have only a few cache lines in flight.
    /// </summary>
    const int PrefetchDistance = 256;

    /// <summary>Prefetches 16 values at the prefetch distance. Prefetching past the end of a buffer is safe.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Fetch(double* from)
    {
        if (!Sse.IsSupported)
            return;
        Sse.Prefetch0(from + PrefetchDistance);
        Sse.Prefetch0(from + PrefetchDistance + Count);
    }

    /// <summary>Loads fewer than eight values, and sets the remaining lanes to <paramref name="fill"/>.</summary>
    public static T Partial<T>(double* from, int count, double fill)
        where T : struct, ILanes<T>
    {
        var padded = stackalloc double[Count];
        for (var i = 0; i < Count; i++)
            padded[i] = i < count ? from[i] : fill;
        return T.Load(padded);
    }

    /// <summary>Keeps the first <paramref name="count"/> lanes and sets the others to zero.</summary>
    public static T Kept<T>(T lanes, int count)
        where T : struct, ILanes<T>
    {
        var v = stackalloc double[Count];
        lanes.Store(v);
        return Partial<T>(v, count, 0);
    }

    /// <summary>Sums the lanes pairwise, in the same order at every SIMD width.</summary>
    public static double Total<T>(T lanes)
        where T : struct, ILanes<T>
    {
        var v = stackalloc double[Count];
        lanes.Store(v);
        return ((v[0] + v[4]) + (v[2] + v[6])) + ((v[1] + v[5]) + (v[3] + v[7]));
    }

    /// <summary>Returns the exact rounding error of an addition, a + b − sum (TwoSum; Knuth, TAOCP 2, 4.2.2).</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static T Lost<T>(T a, T b, T sum)
        where T : struct, ILanes<T>
    {
        var bVirtual = T.DifferenceFused(sum, a);
        return T.SumFused(a - (sum - bVirtual), T.DifferenceFused(b, bVirtual));
    }

    /// <summary>Sums the lanes and their rounding errors in double-double precision.</summary>
    public static Twofold Total<T>(T lanes, T lost)
        where T : struct, ILanes<T>
    {
        var v = stackalloc double[Count];
        var e = stackalloc double[Count];
        lanes.Store(v);
        lost.Store(e);
        return ((GetLane(v, e, 0) + GetLane(v, e, 4)) + (GetLane(v, e, 2) + GetLane(v, e, 6)))
            + ((GetLane(v, e, 1) + GetLane(v, e, 5)) + (GetLane(v, e, 3) + GetLane(v, e, 7)));
    }

    static Twofold GetLane(double* v, double* e, int i) =>
        double.IsFinite(v[i]) ? Twofold.Sum(v[i], e[i]) : new(v[i], 0);
}
