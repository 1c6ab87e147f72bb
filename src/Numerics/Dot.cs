using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>
/// Computes a dot product with an error below 6 · 2⁻⁵³ · Σ|a·b|. Chunks of 128 values are summed with fused
/// multiply-adds in 32 lanes, and then combined with compensated summation. TensorPrimitives.Dot isn't used because its
/// result depends on the CPU's vector width.
/// </summary>
static unsafe class Dot
{
    public static double Of(ReadOnlySpan<double> a, ReadOnlySpan<double> b)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(b.Length, a.Length);
        fixed (
            double* first = a,
                other = b
        )
        {
            var total = Simd.Width switch
            {
                512 => Segments.Fold<DotFold<Lanes512>, Twofold>(a, new(first, other)),
                256 => Segments.Fold<DotFold<Lanes256>, Twofold>(a, new(first, other)),
                _ => Segments.Fold<DotFold<LanesScalar>, Twofold>(a, new(first, other)),
            };
            return total.Value;
        }
    }
}

readonly unsafe struct DotFold<T>(double* first, double* other) : IFold<Twofold>
    where T : struct, ILanes<T>
{
    const int BlockLength = 2048,
        ChunkLength = 128;

    public Twofold Of(double* values, int count)
    {
        var otherValues = other + (values - first);
        var total = default(Twofold);
        for (var offset = 0; offset < count; offset += BlockLength)
            total += SumBlock(values + offset, otherValues + offset, Math.Min(BlockLength, count - offset));
        return total;
    }

    public static Twofold Merge(in Twofold left, in Twofold right) => left + right;

    /// <summary>Sums in short chunks, so that small products aren't lost to rounding next to a large product.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static Twofold SumBlock(double* a, double* b, int count)
    {
        T sum = T.All(0),
            error = T.All(0);
        for (var offset = 0; offset < count; offset += ChunkLength)
        {
            var (previous, chunkSum) = (sum, SumChunk(a + offset, b + offset, Math.Min(ChunkLength, count - offset)));
            sum += chunkSum;
            error += Lanes.Lost(previous, chunkSum, sum);
        }
        return Lanes.Total(sum, error);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static T SumChunk(double* a, double* b, int count)
    {
        T s0 = T.All(0),
            s1 = T.All(0),
            s2 = T.All(0),
            s3 = T.All(0);
        var i = 0;
        for (; i <= count - (4 * Lanes.Count); i += 4 * Lanes.Count)
        {
            s0 = T.Fma(T.Load(a + i), T.Load(b + i), s0);
            s1 = T.Fma(T.Load(a + i + Lanes.Count), T.Load(b + i + Lanes.Count), s1);
            s2 = T.Fma(T.Load(a + i + (2 * Lanes.Count)), T.Load(b + i + (2 * Lanes.Count)), s2);
            s3 = T.Fma(T.Load(a + i + (3 * Lanes.Count)), T.Load(b + i + (3 * Lanes.Count)), s3);
        }
        for (; i <= count - Lanes.Count; i += Lanes.Count)
            s0 = T.Fma(T.Load(a + i), T.Load(b + i), s0);
        if (i < count)
            s1 = T.Fma(Lanes.Partial<T>(a + i, count - i, 0), Lanes.Partial<T>(b + i, count - i, 0), s1);
        return (s0 + s1) + (s2 + s3);
    }
}
