using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>Selects the highest moment that <see cref="MomentFold{T, TOrder}"/> computes.</summary>
interface IOrder
{
    static abstract bool Fourth { get; }
}

/// <summary>Selects moments up to the second (the variance).</summary>
readonly struct ToSecond : IOrder
{
    public static bool Fourth => false;
}

/// <summary>Selects moments up to the fourth, and also the minimum and maximum, which take no extra time.</summary>
readonly struct ToFourth : IOrder
{
    public static bool Fourth => true;
}

/// <summary>Selects the reference value (origin) from which a block's deviations are measured.</summary>
interface IOrigin
{
    /// <summary>
    /// Whether the origin is only an estimate of the mean. If so, the deviations are also summed, to correct the higher
    /// moments afterwards.
    /// </summary>
    static abstract bool Guessed { get; }
}

/// <summary>The block's own mean, in double-double precision.</summary>
readonly struct OwnMean : IOrigin
{
    public static bool Guessed => false;
}

/// <summary>The previous block's mean, as a single double.</summary>
readonly struct MeanBefore : IOrigin
{
    public static bool Guessed => true;
}

/// <summary>
/// Computes moments block by block. Deviations are measured from the previous block's mean and corrected afterwards
/// (Pébay 2008), so a block needs only one pass.
/// </summary>
/// <remarks>
/// A block uses the two-pass algorithm if it is the first of its segment, or if the mean shifts by more than 1/8 of the
/// block's standard deviation, which would make the correction inaccurate. Deviations are rounded before they are
/// summed, so the mean's error is up to Σ|x| / |Σx| ulps. For last-bit accuracy, use the <see cref="Sum"/> class
/// instead.
/// </remarks>
readonly unsafe struct MomentFold<T, TOrder> : IFold<Moments>
    where T : struct, ILanes<T>
    where TOrder : struct, IOrder
{
    /// <summary>64 KB, to fit the L2 cache. The overhead of L1-sized blocks would double the run time.</summary>
    const int BlockLength = 8192;

    /// <summary>Enough to estimate the mean of unordered values to about 1/30 of their standard deviation.</summary>
    const int FirstBlockLength = 1024;

    /// <summary>
    /// The limit on the squared distance from the origin to the mean, relative to the variance. The correction then
    /// changes the sum of squares by at most 1/64.
    /// </summary>
    const double MaxSquaredShift = 1.0 / 64;

    public Moments Of(double* values, int count)
    {
        var offset = Math.Min(FirstBlockLength, count);
        var block = ComputeTwoPass(values, offset);
        var (total, isDrifting) = (block, false);
        for (; offset < count; offset += BlockLength)
        {
            var length = Math.Min(BlockLength, count - offset);
            var origin = (block.Sum / block.Count).High;
            // Once the mean drifts, as in sorted input, assume that it drifts for the rest of the segment.
            isDrifting = isDrifting || !TryComputeSinglePass(values + offset, length, origin, out block);
            if (isDrifting)
                block = ComputeTwoPass(values + offset, length);
            total = Moments.Merge(total, block);
        }
        return total;
    }

    public static Moments Merge(in Moments left, in Moments right) => Moments.Merge(left, right);

    /// <summary>
    /// The number of values (four per lane) that are summed before each compensated addition to the block's totals. In
    /// longer chunks, rounding would lose too many small terms that are added to a large term.
    /// </summary>
    const int ChunkLength = 64;

    static Moments ComputeTwoPass(double* values, int count)
    {
        var sum = default(SumFold<T>).Of(values, count);
        var mean = sum / count;
        var totals = Accumulate<OwnMean>(values, count, T.All(mean.High), T.All(mean.Low));
        return CreateMoments(
            count,
            sum,
            Lanes.Total(totals.S2, totals.E2),
            TOrder.Fourth ? Lanes.Total(totals.S3, totals.E3) : default,
            TOrder.Fourth ? Lanes.Total(totals.S4, totals.E4) : default,
            totals
        );
    }

    /// <returns>False if the origin is too far from the block's mean, or if the sums are NaN.</returns>
    static bool TryComputeSinglePass(double* values, int count, double origin, out Moments block)
    {
        var totals = Accumulate<MeanBefore>(values, count, T.All(origin), T.All(0));
        Twofold s1 = Lanes.Total(totals.S1, totals.E1),
            s2 = Lanes.Total(totals.S2, totals.E2);
        var shift = (s1 / count).Value;
        // Σ(d − shift)² = Σd² − shift · Σd, and similarly for the higher powers.
        var squares = s2 - (s1 * shift);
        var shiftSquared = shift * shift;
        if (!TOrder.Fourth)
            block = CreateMoments(count, Twofold.Product(origin, count) + s1, squares, default, default, totals);
        else
            block = CreateMoments(
                count,
                Twofold.Product(origin, count) + s1,
                squares,
                Lanes.Total(totals.S3, totals.E3) - (s2 * (3 * shift)) + (s1 * (2 * shiftSquared)),
                Lanes.Total(totals.S4, totals.E4)
                    - (Lanes.Total(totals.S3, totals.E3) * (4 * shift))
                    + (s2 * (6 * shiftSquared))
                    - (s1 * (3 * shiftSquared * shift)),
                totals
            );
        return count * shiftSquared <= MaxSquaredShift * squares.Value;
    }

    static Moments CreateMoments(
        int count,
        Twofold sum,
        Twofold squares,
        Twofold cubes,
        Twofold fourths,
        in Totals totals
    )
    {
        var mean = sum.High / count;
        var hasVariance = !(squares.High <= Moments.NothingSquared * mean * mean);
        return !TOrder.Fourth
            ? new(count, sum, hasVariance ? squares : default, default, default, 0, 0)
            : new(
                count,
                sum,
                hasVariance ? squares : default,
                hasVariance ? cubes : default,
                hasVariance ? fourths : default,
                HorizontalMin(T.Min(totals.OddMin, totals.EvenMin)),
                HorizontalMax(T.Max(totals.OddMax, totals.EvenMax))
            );
    }

    static Totals Accumulate<TOrigin>(double* values, int count, T originHigh, T originLow)
        where TOrigin : struct, IOrigin
    {
        var totals = new Totals(T.All(0), T.All(values[0]));
        var fullChunksLength = count - (count % ChunkLength);
        if (fullChunksLength > 0)
            AccumulateFullChunks<TOrigin>(values, fullChunksLength, originHigh, originLow, ref totals);
        if (fullChunksLength < count)
            AccumulateRemainder<TOrigin>(
                values + fullChunksLength,
                count - fullChunksLength,
                originHigh,
                originLow,
                ref totals
            );
        return totals;
    }

    /// <summary>
    /// Accumulates full chunks. Struct fields or calls that aren't inlined would force the sums out of registers, so
    /// the loop uses only local variables.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    static void AccumulateFullChunks<TOrigin>(double* values, int count, T originHigh, T originLow, ref Totals totals)
        where TOrigin : struct, IOrigin
    {
        T s1 = totals.S1,
            s2 = totals.S2,
            s3 = totals.S3,
            s4 = totals.S4,
            e1 = totals.E1,
            e2 = totals.E2,
            e3 = totals.E3,
            e4 = totals.E4;
        T evenMin = totals.EvenMin,
            oddMin = totals.OddMin,
            evenMax = totals.EvenMax,
            oddMax = totals.OddMax;
        for (var offset = 0; offset < count; offset += ChunkLength)
        {
            T even1 = T.All(0),
                even2 = T.All(0),
                even3 = T.All(0),
                even4 = T.All(0),
                odd1 = T.All(0),
                odd2 = T.All(0),
                odd3 = T.All(0),
                odd4 = T.All(0);
            for (var i = offset; i < offset + ChunkLength; i += 2 * Lanes.Count)
            {
                Lanes.Fetch(values + i);
                T value = T.Load(values + i),
                    next = T.Load(values + i + Lanes.Count);
                Add<TOrigin>(
                    value,
                    TOrigin.Guessed ? value - originHigh : (value - originHigh) - originLow,
                    ref even1,
                    ref even2,
                    ref even3,
                    ref even4,
                    ref evenMin,
                    ref evenMax
                );
                Add<TOrigin>(
                    next,
                    TOrigin.Guessed ? next - originHigh : (next - originHigh) - originLow,
                    ref odd1,
                    ref odd2,
                    ref odd3,
                    ref odd4,
                    ref oddMin,
                    ref oddMax
                );
            }
            if (TOrigin.Guessed)
                AddCompensated(ref s1, ref e1, even1 + odd1);
            AddCompensated(ref s2, ref e2, even2 + odd2);
            if (!TOrder.Fourth)
                continue;
            AddCompensated(ref s3, ref e3, even3 + odd3);
            AddCompensated(ref s4, ref e4, even4 + odd4);
        }
        (totals.S1, totals.S2, totals.S3, totals.S4) = (s1, s2, s3, s4);
        (totals.E1, totals.E2, totals.E3, totals.E4) = (e1, e2, e3, e4);
        (totals.EvenMin, totals.OddMin, totals.EvenMax, totals.OddMax) = (evenMin, oddMin, evenMax, oddMax);
    }

    static void AccumulateRemainder<TOrigin>(double* values, int count, T originHigh, T originLow, ref Totals totals)
        where TOrigin : struct, IOrigin
    {
        T s1 = T.All(0),
            s2 = T.All(0),
            s3 = T.All(0),
            s4 = T.All(0);
        for (var i = 0; i < count; i += Lanes.Count)
        {
            var laneCount = Math.Min(Lanes.Count, count - i);
            var value =
                laneCount == Lanes.Count ? T.Load(values + i) : Lanes.Partial<T>(values + i, laneCount, values[i]);
            var deviation = (value - originHigh) - originLow;
            Add<TOrigin>(
                value,
                laneCount == Lanes.Count ? deviation : Lanes.Kept(deviation, laneCount),
                ref s1,
                ref s2,
                ref s3,
                ref s4,
                ref totals.EvenMin,
                ref totals.EvenMax
            );
        }
        if (TOrigin.Guessed)
            AddCompensated(ref totals.S1, ref totals.E1, s1);
        AddCompensated(ref totals.S2, ref totals.E2, s2);
        if (!TOrder.Fourth)
            return;
        AddCompensated(ref totals.S3, ref totals.E3, s3);
        AddCompensated(ref totals.S4, ref totals.E4, s4);
    }

    /// <summary>A block's sums of powers of deviations (S1–S4), rounding errors (E1–E4) and extremes.</summary>
    struct Totals(T zero, T firstValue)
    {
        public T S1 = zero,
            S2 = zero,
            S3 = zero,
            S4 = zero,
            E1 = zero,
            E2 = zero,
            E3 = zero,
            E4 = zero,
            EvenMin = firstValue,
            OddMin = firstValue,
            EvenMax = firstValue,
            OddMax = firstValue;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static void Add<TOrigin>(T value, T deviation, ref T s1, ref T s2, ref T s3, ref T s4, ref T min, ref T max)
        where TOrigin : struct, IOrigin
    {
        if (TOrigin.Guessed)
            s1 += deviation;
        if (!TOrder.Fourth)
        {
            s2 = T.Fma(deviation, deviation, s2);
            return;
        }
        var square = deviation * deviation;
        s2 += square;
        s3 = T.Fma(square, deviation, s3);
        s4 = T.Fma(square, square, s4);
        min = T.Min(value, min);
        max = T.Max(value, max);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static void AddCompensated(ref T sum, ref T error, T chunkSum)
    {
        var next = sum + chunkSum;
        error += Lanes.Lost(sum, chunkSum, next);
        sum = next;
    }

    static double HorizontalMin(T lanes)
    {
        var v = stackalloc double[Lanes.Count];
        lanes.Store(v);
        for (var i = 1; i < Lanes.Count; i++)
            v[0] = Math.Min(v[0], v[i]);
        return v[0];
    }

    static double HorizontalMax(T lanes)
    {
        var v = stackalloc double[Lanes.Count];
        lanes.Store(v);
        for (var i = 1; i < Lanes.Count; i++)
            v[0] = Math.Max(v[0], v[i]);
        return v[0];
    }
}
