namespace Pipeline.Numerics;

/// <summary>
/// Estimates a <see cref="Bracket"/> for each rank from a sorted sample. The sample has one value from each of up to
/// 4,096 equal slices of the input. The positions are pseudorandom, so periodic input causes no bias.
/// </summary>
static class Sample
{
    const int MaxSampleSize = 4096;

    /// <summary>
    /// A bracket's half-width, in standard deviations of the sample rank. About 1 in 15,000 brackets misses its rank.
    /// </summary>
    const double HalfWidthSigmas = 4;

    /// <returns>The number of brackets after merging overlaps, or 0 if they don't fit in the span.</returns>
    public static int Brackets(ReadOnlySpan<double> x, ReadOnlySpan<int> ranks, Span<Bracket> brackets)
    {
        Span<double> sample = stackalloc double[MaxSampleSize];
        sample = sample[..Math.Min(MaxSampleSize, x.Length / 32)];
        DrawSample(x, sample);
        sample.Sort();
        var count = 0;
        var previousEnd = 0;
        for (var i = 0; i < ranks.Length; i++)
        {
            var quantile = (ranks[i] + 0.5) / x.Length;
            var halfWidth = (HalfWidthSigmas * Math.Sqrt(sample.Length * quantile * (1 - quantile))) + 2;
            var from = (int)Math.Floor((quantile * sample.Length) - halfWidth);
            var to = (int)Math.Ceiling((quantile * sample.Length) + halfWidth);
            if (count > 0 && from <= previousEnd)
            {
                brackets[count - 1].High = GetUpperBound(sample, to);
                brackets[count - 1].EndRank = i + 1;
                brackets[count - 1].Room += EstimateCapacity(x.Length, sample.Length, to - previousEnd);
            }
            else if (count == brackets.Length)
            {
                return 0;
            }
            else
            {
                brackets[count++] = new Bracket
                {
                    Low = from < 0 ? double.NegativeInfinity : sample[from],
                    High = GetUpperBound(sample, to),
                    FirstRank = i,
                    EndRank = i + 1,
                    Room = EstimateCapacity(x.Length, sample.Length, to - from) + 4096,
                };
            }
            previousEnd = to;
        }
        return count;
    }

    static double GetUpperBound(ReadOnlySpan<double> sample, int index) =>
        index >= sample.Length ? double.PositiveInfinity : sample[index];

    /// <summary>Returns twice the expected number of values in a bracket, capped at the input's length.</summary>
    static int EstimateCapacity(int valueCount, int sampleSize, int bracketWidth) =>
        (int)Math.Min(valueCount, 2L * valueCount * bracketWidth / sampleSize);

    static void DrawSample(ReadOnlySpan<double> x, Span<double> sample)
    {
        for (var i = 0; i < sample.Length; i++)
        {
            var start = (long)i * x.Length / sample.Length;
            var length = ((long)(i + 1) * x.Length / sample.Length) - start;
            // Hash the slice's index with the SplitMix64 finalizer (Steele, Lea and Flood 2014).
            var hash = ((ulong)i + 1) * 0x9E3779B97F4A7C15;
            hash = (hash ^ hash >> 30) * 0xBF58476D1CE4E5B9;
            hash = (hash ^ hash >> 27) * 0x94D049BB133111EB;
            sample[i] = x[(int)(start + (long)((hash ^ hash >> 31) % (ulong)length))];
        }
    }
}
