using System.Buffers;
using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>
/// Computes r_k = Σ dᵢ dᵢ₊ₖ / Σ dᵢ², where d is the deviation from the mean of the whole series (Box and Jenkins;
/// NIST). The result is NaN for a constant series.
/// </summary>
/// <remarks>
/// The sums are computed directly, eight lags at a time, over blocks that fit in the L1 cache. This takes O(n × lags)
/// time and uses a pooled copy of the input. An FFT would be less accurate, and faster only for many hundreds of lags.
/// </remarks>
static unsafe class Autocorrelation
{
    public static Outcome<double> Of(ReadOnlySpan<double> x, int lag, NanPolicy nan)
    {
        Span<double> result = stackalloc double[1];
        var error = Of(x, lag, nan, result, CancellationToken.None);
        return error.Fault == KernelFault.None ? result[0] : error;
    }

    /// <param name="firstLag">The first lag, 0 or more. The last lag must be less than the number of values.</param>
    /// <param name="results">Receives one result per lag, starting at <paramref name="firstLag"/>.</param>
    public static KernelError Of(
        ReadOnlySpan<double> x,
        int firstLag,
        NanPolicy nan,
        Span<double> results,
        CancellationToken cancel
    )
    {
        if (firstLag < 0)
            return KernelError.Bad("lag");
        var minCount = (long)firstLag + results.Length;
        using var filtered = Kept.Of(x, nan);
        if (filtered.Error.Fault != KernelFault.None)
            return filtered.Error;
        if (filtered.Values.Length < minCount)
            return KernelError.TooFew(minCount, filtered.Values.Length);
        // Pad with zeros, so that lagged reads past the last value add nothing.
        var paddedLength = filtered.Values.Length + (int)minCount + (2 * Lanes.Count);
        var rented = ArrayPool<double>.Shared.Rent(paddedLength);
        rented.AsSpan(filtered.Values.Length, paddedLength - filtered.Values.Length).Clear();
        var sumOfSquares = Centered.Write(filtered.Values, rented.AsSpan(0, filtered.Values.Length));
        SumLaggedProducts(rented, filtered.Values.Length, firstLag, results, cancel);
        // Force lag 0 to exactly 1, because the products and the sum of squares are rounded differently.
        if (firstLag == 0 && !results.IsEmpty)
            results[0] = sumOfSquares;
        foreach (ref var r in results)
            r /= sumOfSquares;
        ArrayPool<double>.Shared.Return(rented);
        return KernelError.None;
    }

    static void SumLaggedProducts(
        double[] deviations,
        int count,
        int firstLag,
        Span<double> results,
        CancellationToken cancellationToken
    )
    {
        var segments = Segments.Of(count);
        var partialSums = ArrayPool<double>.Shared.Rent(checked(segments * results.Length));
        fixed (
            double* d = deviations,
                partialSumsPtr = partialSums
        )
        {
            var workSize = (long)count * ((results.Length / Lanes.Count) + 1);
            switch (Simd.Width)
            {
                case 512:
                    Segments.Run(
                        new LagWork<Lanes512>(d, count, firstLag, results.Length, partialSumsPtr, cancellationToken),
                        segments,
                        workSize
                    );
                    break;
                case 256:
                    Segments.Run(
                        new LagWork<Lanes256>(d, count, firstLag, results.Length, partialSumsPtr, cancellationToken),
                        segments,
                        workSize
                    );
                    break;
                default:
                    Segments.Run(
                        new LagWork<LanesScalar>(d, count, firstLag, results.Length, partialSumsPtr, cancellationToken),
                        segments,
                        workSize
                    );
                    break;
            }
        }
        for (var lag = 0; lag < results.Length; lag++)
        {
            var total = default(Twofold);
            for (var segment = 0; segment < segments; segment++)
                total += partialSums[(segment * results.Length) + lag];
            results[lag] = total.Value;
        }
        ArrayPool<double>.Shared.Return(partialSums);
        cancellationToken.ThrowIfCancellationRequested();
    }

    readonly struct LagWork<T>(
        double* d,
        int count,
        int firstLag,
        int lags,
        double* partialSums,
        CancellationToken cancellationToken
    ) : ISegmentWork
        where T : struct, ILanes<T>
    {
        const int BlockLength = 2048,
            ChunkLength = 128;

        public void Do(int segment)
        {
            var totals = partialSums + ((long)segment * lags);
            new Span<double>(totals, lags).Clear();
            var sums = stackalloc double[2 * Lanes.Count * Lanes.Count];
            var end = Math.Min(count, (segment + 1) * Segments.Length);
            for (
                var blockStart = segment * Segments.Length;
                blockStart < end && !cancellationToken.IsCancellationRequested;
                blockStart += BlockLength
            )
            {
                for (var lag = 0; lag < lags; lag += Lanes.Count)
                {
                    var length = Math.Min(BlockLength, end - blockStart);
                    new Span<double>(sums, 2 * Lanes.Count * Lanes.Count).Clear();
                    for (var chunkStart = 0; chunkStart < length; chunkStart += ChunkLength)
                        SumEightLags(
                            d + blockStart + chunkStart,
                            Math.Min(ChunkLength, length - chunkStart),
                            firstLag + lag,
                            sums
                        );
                    for (var i = 0; i < Math.Min(Lanes.Count, lags - lag); i++)
                    {
                        var sum = sums + (2 * i * Lanes.Count);
                        totals[lag + i] += Lanes.Total(T.Load(sum), T.Load(sum + Lanes.Count)).Value;
                    }
                }
            }
        }

        /// <summary>
        /// Sums the products for eight consecutive lags, so that each value is loaded once for all of them. The input
        /// must be zero-padded.
        /// </summary>
        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        static void SumEightLags(double* values, int length, int lag, double* sums)
        {
            T s0 = T.All(0),
                s1 = T.All(0),
                s2 = T.All(0),
                s3 = T.All(0),
                s4 = T.All(0),
                s5 = T.All(0),
                s6 = T.All(0),
                s7 = T.All(0);
            for (var i = 0; i < length; i += Lanes.Count)
            {
                var value = T.Load(values + i);
                var lagged = values + i + lag;
                s0 = T.Fma(value, T.Load(lagged), s0);
                s1 = T.Fma(value, T.Load(lagged + 1), s1);
                s2 = T.Fma(value, T.Load(lagged + 2), s2);
                s3 = T.Fma(value, T.Load(lagged + 3), s3);
                s4 = T.Fma(value, T.Load(lagged + 4), s4);
                s5 = T.Fma(value, T.Load(lagged + 5), s5);
                s6 = T.Fma(value, T.Load(lagged + 6), s6);
                s7 = T.Fma(value, T.Load(lagged + 7), s7);
            }
            AddCompensated(s0, sums);
            AddCompensated(s1, sums + 16);
            AddCompensated(s2, sums + 32);
            AddCompensated(s3, sums + 48);
            AddCompensated(s4, sums + 64);
            AddCompensated(s5, sums + 80);
            AddCompensated(s6, sums + 96);
            AddCompensated(s7, sums + 112);
        }

        /// <param name="accumulator">Eight sums, followed by their eight rounding errors.</param>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        static void AddCompensated(T chunkSum, double* accumulator)
        {
            var previous = T.Load(accumulator);
            var sum = previous + chunkSum;
            sum.Store(accumulator);
            (T.Load(accumulator + Lanes.Count) + Lanes.Lost(previous, chunkSum, sum)).Store(accumulator + Lanes.Count);
        }
    }
}
