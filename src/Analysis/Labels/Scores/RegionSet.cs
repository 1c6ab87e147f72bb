using System.Buffers;
using Pipeline.Contracts.Labels;

namespace Pipeline.Analysis.Labels.Scores;

/// <summary>The spans or boxes of one answer, each with a positive size.</summary>
/// <param name="NotCompared">The number of regions that were left out because they can't be compared.</param>
sealed record RegionSet(LabelRegion[] Regions, int NotCompared)
{
    public static RegionSet Empty { get; } = new([], 0);

    /// <summary>False if the answer isn't empty, but none of its regions can be compared.</summary>
    public bool IsComparable => Regions.Length > 0 || NotCompared == 0;

    public static RegionSet Create(IReadOnlyList<LabelRegion> regions, int notCompared = 0)
    {
        if (regions is LabelRegion[] array && Array.TrueForAll(array, r => r.Width > 0 && HasArea(r)))
            return new(array, notCompared);
        LabelRegion[] valid = [.. regions.Select(NormalizeSize).Where(HasArea)];
        return new(valid, notCompared + regions.Count - valid.Length);
    }

    /// <summary>Returns the intersection over union of two regions, ignoring their classes.</summary>
    public static double Iou(in LabelRegion a, in LabelRegion b)
    {
        var (width, height) = (Overlap(a.X, a.Width, b.X, b.Width), Overlap(a.Y, a.Height, b.Y, b.Height));
        var intersection = width * height;
        return width > 0 && height > 0
            ? intersection / ((a.Width * a.Height) + (b.Width * b.Height) - intersection)
            : 0;
    }

    public double Score(RegionSet other)
    {
        var (smaller, larger) = Regions.Length <= other.Regions.Length ? (this, other) : (other, this);
        var (rows, columns) = (smaller.Regions.Length, larger.Regions.Length);
        if (rows == 0)
            return columns == 0 ? 1 : 0;
        var weights = ArrayPool<double>.Shared.Rent(rows * columns);
        var i = 0;
        foreach (ref readonly var a in smaller.Regions.AsSpan())
        foreach (ref readonly var b in larger.Regions.AsSpan())
            weights[i++] = Iou(a, b) is > 0 and var iou && a.Class == b.Class ? iou : 0;
        var total = Assignment.MaxTotal(weights, rows, columns);
        ArrayPool<double>.Shared.Return(weights);
        return total / Math.Max(1, Math.Max(CountScoredRegions(other), other.CountScoredRegions(this)));
    }

    /// <summary>
    /// Returns true if no region can be scored, because each region's counterpart may be one of the other answer's
    /// non-comparable regions.
    /// </summary>
    public bool HasNothingToCompareWith(RegionSet other) =>
        NotCompared > 0 && CountScoredRegions(other) + other.CountScoredRegions(this) == 0;

    /// <summary>
    /// Counts the regions that go into the score. An unmatched region is left out if its match may be one of the other
    /// answer's non-comparable regions.
    /// </summary>
    int CountScoredRegions(RegionSet other) =>
        other.NotCompared == 0
            ? Regions.Length
            : Math.Max(
                Regions.Length - other.NotCompared,
                Math.Min(other.Regions.Length, Regions.Count(a => other.Regions.Any(b => Iou(a, b) > 0)))
            );

    /// <summary>Returns the overlap of two intervals. This formula has no rounding error if they are equal.</summary>
    static double Overlap(double a, double aSize, double b, double bSize) =>
        a < b ? Math.Min(bSize, aSize - (b - a)) : Math.Min(aSize, bSize - (a - b));

    static bool HasArea(LabelRegion r) => r.Width * r.Height > 0;

    static LabelRegion NormalizeSize(LabelRegion r) =>
        new(r.X + Math.Min(r.Width, 0), r.Y + Math.Min(r.Height, 0), Math.Abs(r.Width), Math.Abs(r.Height), r.Class);
}
