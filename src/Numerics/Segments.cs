using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>Work that is divided into numbered segments, which can run independently.</summary>
interface ISegmentWork
{
    void Do(int segment);
}

/// <summary>A reduction that computes a partial result for each segment and merges adjacent results.</summary>
unsafe interface IFold<TPart>
    where TPart : unmanaged
{
    TPart Of(double* values, int count);

    static abstract TPart Merge(in TPart left, in TPart right);
}

/// <summary>
/// Splits long inputs into fixed-size segments and processes them in parallel. Partial results are merged from left to
/// right, so the result doesn't depend on the number of cores. A parallel call allocates one small object, and a
/// sequential call allocates nothing.
/// </summary>
static unsafe class Segments
{
    public const int Length = 1 << 15;

    /// <summary>The minimum size for parallel work. Below it, waking a thread takes as long as the work.</summary>
    public const int ParallelFrom = 1 << 17;

    /// <summary>Returns the number of segments for <paramref name="count"/> values.</summary>
    public static int Of(int count) => (count + Length - 1) / Length;

    public static TPart Fold<TFold, TPart>(ReadOnlySpan<double> x, TFold fold)
        where TFold : struct, IFold<TPart>
        where TPart : unmanaged
    {
        fixed (double* values = x)
        {
            if (x.Length <= Length)
                return fold.Of(values, x.Length);
            var segments = Of(x.Length);
            var partials = ArrayPool<TPart>.Shared.Rent(segments);
            fixed (TPart* partialsPtr = partials)
                Run(new FoldWork<TFold, TPart>(fold, values, x.Length, partialsPtr), segments, x.Length);
            var merged = partials[0];
            for (var i = 1; i < segments; i++)
                merged = TFold.Merge(merged, partials[i]);
            ArrayPool<TPart>.Shared.Return(partials);
            return merged;
        }
    }

    /// <param name="size">The total amount of work, expressed as a number of input values.</param>
    public static void Run<TWork>(TWork work, int segments, long size)
        where TWork : struct, ISegmentWork
    {
        if (size < ParallelFrom || Environment.ProcessorCount == 1 || segments == 1)
        {
            for (var i = 0; i < segments; i++)
                work.Do(i);
            return;
        }
        new Crew<TWork>(work, segments).Run();
    }

    readonly struct FoldWork<TFold, TPart>(TFold fold, double* values, int count, TPart* partials) : ISegmentWork
        where TFold : struct, IFold<TPart>
        where TPart : unmanaged
    {
        public void Do(int segment)
        {
            var start = segment * Length;
            partials[segment] = fold.Of(values + start, Math.Min(Length, count - start));
        }
    }
}
