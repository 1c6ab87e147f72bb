using System.Numerics;
using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>Eight scalar doubles. This is the fallback for CPUs without SIMD, and the reference for tests.</summary>
readonly unsafe struct LanesScalar : ILanes<LanesScalar>
{
    readonly LaneArray _v;

    LanesScalar(LaneArray v) => _v = v;

    public static LanesScalar All(double value)
    {
        LaneArray v = default;
        ((Span<double>)v).Fill(value);
        return new(v);
    }

    public static LanesScalar Load(double* from)
    {
        LaneArray v = default;
        new ReadOnlySpan<double>(from, Lanes.Count).CopyTo(v);
        return new(v);
    }

    public void Store(double* to) => ((ReadOnlySpan<double>)_v).CopyTo(new Span<double>(to, Lanes.Count));

    public static LanesScalar operator +(LanesScalar a, LanesScalar b)
    {
        LaneArray v = default;
        for (var i = 0; i < Lanes.Count; i++)
            v[i] = a._v[i] + b._v[i];
        return new(v);
    }

    public static LanesScalar operator -(LanesScalar a, LanesScalar b)
    {
        LaneArray v = default;
        for (var i = 0; i < Lanes.Count; i++)
            v[i] = a._v[i] - b._v[i];
        return new(v);
    }

    public static LanesScalar operator *(LanesScalar a, LanesScalar b)
    {
        LaneArray v = default;
        for (var i = 0; i < Lanes.Count; i++)
            v[i] = a._v[i] * b._v[i];
        return new(v);
    }

    public static LanesScalar Fma(LanesScalar a, LanesScalar b, LanesScalar c)
    {
        LaneArray v = default;
        for (var i = 0; i < Lanes.Count; i++)
            v[i] = Math.FusedMultiplyAdd(a._v[i], b._v[i], c._v[i]);
        return new(v);
    }

    /// <summary>Uses a plain addition, because CPUs without SIMD have no FMA units.</summary>
    public static LanesScalar SumFused(LanesScalar a, LanesScalar b) => a + b;

    public static LanesScalar DifferenceFused(LanesScalar a, LanesScalar b) => a - b;

    public static LanesScalar Min(LanesScalar a, LanesScalar b)
    {
        LaneArray v = default;
        for (var i = 0; i < Lanes.Count; i++)
            v[i] = a._v[i] < b._v[i] ? a._v[i] : b._v[i];
        return new(v);
    }

    public static LanesScalar Max(LanesScalar a, LanesScalar b)
    {
        LaneArray v = default;
        for (var i = 0; i < Lanes.Count; i++)
            v[i] = a._v[i] > b._v[i] ? a._v[i] : b._v[i];
        return new(v);
    }

    public static LanesScalar Abs(LanesScalar a)
    {
        LaneArray v = default;
        for (var i = 0; i < Lanes.Count; i++)
            v[i] = Math.Abs(a._v[i]);
        return new(v);
    }

    public static uint Less(LanesScalar a, LanesScalar b)
    {
        var bits = 0u;
        for (var i = 0; i < Lanes.Count; i++)
            bits |= a._v[i] < b._v[i] ? 1u << i : 0;
        return bits;
    }

    public static uint Nan(LanesScalar a)
    {
        var bits = 0u;
        for (var i = 0; i < Lanes.Count; i++)
            bits |= double.IsNaN(a._v[i]) ? 1u << i : 0;
        return bits;
    }

    public static int Keep(
        LanesScalar value,
        LanesScalar low,
        LanesScalar high,
        double* to,
        ref long aboveLow,
        ref long belowHigh
    )
    {
        var above = Less(low, value);
        var below = Less(value, high);
        aboveLow += BitOperations.PopCount(above);
        belowHigh += BitOperations.PopCount(below);
        Compression.Write(value, above & below, to);
        return BitOperations.PopCount(above & below);
    }

    [InlineArray(Lanes.Count)]
    struct LaneArray
    {
        double _first;
    }
}
