using System.Numerics;
using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>Collects the values inside each <see cref="Bracket"/> and fills in its counts, in one pass.</summary>
static unsafe class Sieve
{
    /// <summary>Small enough that a block stays in the L1 cache while it is scanned for each bracket.</summary>
    const int BlockLength = 2048;

    public static void Run(ReadOnlySpan<double> x, Span<Bracket> brackets, Span<double> kept)
    {
        fixed (
            double* values = x,
                scratch = kept
        )
        fixed (Bracket* bracketsPtr = brackets)
        {
            var segments = Segments.Of(x.Length);
            switch (Simd.Width)
            {
                case 512:
                    Segments.Run(
                        new ScanWork<Lanes512>(values, x.Length, bracketsPtr, brackets.Length, scratch),
                        segments,
                        x.Length
                    );
                    break;
                case 256:
                    Segments.Run(
                        new ScanWork<Lanes256>(values, x.Length, bracketsPtr, brackets.Length, scratch),
                        segments,
                        x.Length
                    );
                    break;
                default:
                    Segments.Run(
                        new ScanWork<LanesScalar>(values, x.Length, bracketsPtr, brackets.Length, scratch),
                        segments,
                        x.Length
                    );
                    break;
            }
        }
    }

    /// <summary>Counts the values below the limit, or above it if <paramref name="above"/> is true.</summary>
    public static int Below(ReadOnlySpan<double> x, double limit, bool above = false) =>
        Simd.Width switch
        {
            512 => Count<Lanes512>(x, limit, above),
            256 => Count<Lanes256>(x, limit, above),
            _ => Count<LanesScalar>(x, limit, above),
        };

    static int Count<T>(ReadOnlySpan<double> x, double limit, bool above)
        where T : struct, ILanes<T>
    {
        var bound = T.All(limit);
        int count = 0,
            i = 0;
        fixed (double* values = x)
        {
            for (; i <= x.Length - Lanes.Count; i += Lanes.Count)
                count += BitOperations.PopCount(
                    above ? T.Less(bound, T.Load(values + i)) : T.Less(T.Load(values + i), bound)
                );
            for (; i < x.Length; i++)
                count += above
                    ? values[i] > limit
                        ? 1
                        : 0
                    : values[i] < limit
                        ? 1
                        : 0;
        }
        return count;
    }

    readonly struct ScanWork<T>(double* values, int count, Bracket* brackets, int bracketCount, double* scratch)
        : ISegmentWork
        where T : struct, ILanes<T>
    {
        [SkipLocalsInit]
        public void Do(int segment)
        {
            var matches = stackalloc double[BlockLength + Lanes.Count];
            var end = Math.Min(count, (segment + 1) * Segments.Length);
            var above = stackalloc long[bracketCount];
            var below = stackalloc long[bracketCount];
            new Span<long>(above, bracketCount).Clear();
            new Span<long>(below, bracketCount).Clear();
            for (var blockStart = segment * Segments.Length; blockStart < end; blockStart += BlockLength)
            {
                var length = Math.Min(BlockLength, end - blockStart);
                for (var i = 0; i < bracketCount; i++)
                    AppendToBracket(
                        matches,
                        Scan(
                            values + blockStart,
                            length,
                            brackets[i].Low,
                            brackets[i].High,
                            matches,
                            ref above[i],
                            ref below[i]
                        ),
                        brackets + i
                    );
            }
            for (var i = 0; i < bracketCount; i++)
            {
                Interlocked.Add(ref brackets[i].AboveLow, above[i]);
                Interlocked.Add(ref brackets[i].BelowHigh, below[i]);
            }
        }

        void AppendToBracket(double* matches, int insideCount, Bracket* bracket)
        {
            if (insideCount == 0)
                return;
            var end = Interlocked.Add(ref bracket->Inside, insideCount);
            if (end <= bracket->Room)
                new ReadOnlySpan<double>(matches, insideCount).CopyTo(
                    new Span<double>(scratch + bracket->Start + end - insideCount, insideCount)
                );
        }

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        static int Scan(
            double* source,
            int length,
            double low,
            double high,
            double* matches,
            ref long aboveLow,
            ref long belowHigh
        )
        {
            T lows = T.All(low),
                highs = T.All(high);
            long above = 0,
                below = 0;
            int insideCount = 0,
                i = 0;
            for (; i <= length - Lanes.Count; i += Lanes.Count)
                insideCount += T.Keep(T.Load(source + i), lows, highs, matches + insideCount, ref above, ref below);
            for (; i < length; i++)
            {
                above += source[i] > low ? 1 : 0;
                below += source[i] < high ? 1 : 0;
                if (source[i] > low && source[i] < high)
                    matches[insideCount++] = source[i];
            }
            aboveLow += above;
            belowHigh += below;
            return insideCount;
        }
    }
}
