namespace Pipeline.Numerics;

/// <summary>
/// Estimates a <see cref="Bracket"/> for each rank from a sorted sample. The sample takes one value from each of up to
/// 4,096 equal ranges. The positions are pseudorandom, so periodic patterns in the input don't bias it.
/// </summary>
public static class Sample
{
    const int SizeMax = 4096;

    /// <summary>
    /// A bracket's half-width, in standard deviations of the sample rank. About 1 in 15,000 brackets misses its rank.
    /// </summary>
    const double Deviations = 4;

    /// <returns>The number of brackets after merging overlaps, or 0 if they don't fit in the span.</returns>
    public static int Brackets(ReadOnlySpan<double> x, ReadOnlySpan<int> ranks, Span<Bracket> brackets)
    {
        Span<double> sample = stackalloc double[SizeMax];
        sample = sample[..Math.Min(SizeMax, x.Length / 8)];
        Take(x, sample);
        sample.Sort();
        var count = 0;
        var last = 0;
        for (var i = 0; i < ranks.Length; i++)
        {
            var share = (ranks[i] + 0.5) / x.Length;
            var half = (Deviations * Math.Sqrt(sample.Length * share * (1 - share))) + 2;
            var from = (int)Math.Floor((share * sample.Length) - half);
            var to = (int)Math.Ceiling((share * sample.Length) + half);
            if (count > 0 && from <= last)
            {
                brackets[count - 1].High = High(sample, to);
                brackets[count - 1].EndRank = i + 1;
                brackets[count - 1].Room += Room(x.Length, sample.Length, to - last);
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
                    High = High(sample, to),
                    FirstRank = i,
                    EndRank = i + 1,
                    Room = Room(x.Length, sample.Length, to - from) + 4096,
                };
            }
            last = to;
        }
        return count;
    }

    static double High(ReadOnlySpan<double> sample, int at) =>
        at >= sample.Length ? double.PositiveInfinity : sample[at];

    /// <summary>Returns twice the expected number of values in a bracket, capped at the input's length.</summary>
    static int Room(int values, int sample, int stretch) => (int)Math.Min(values, 2L * values * stretch / sample);

    static void Take(ReadOnlySpan<double> x, Span<double> sample)
    {
        for (var i = 0; i < sample.Length; i++)
        {
            var start = (long)i * x.Length / sample.Length;
            var length = ((long)(i + 1) * x.Length / sample.Length) - start;
            // Hash the range's index with the SplitMix64 finalizer (Steele, Lea and Flood 2014).
            var mixed = ((ulong)i + 1) * 0x9E3779B97F4A7C15;
            mixed = (mixed ^ mixed >> 30) * 0xBF58476D1CE4E5B9;
            mixed = (mixed ^ mixed >> 27) * 0x94D049BB133111EB;
            sample[i] = x[(int)(start + (long)((mixed ^ mixed >> 31) % (ulong)length))];
        }
    }
}
