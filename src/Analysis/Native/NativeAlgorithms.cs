using Pipeline.Analysis.Labels;

namespace Pipeline.Analysis.Native;

/// <summary>All native algorithms, by name. To add an algorithm, add an entry to one of these lists.</summary>
static class NativeAlgorithms
{
    public static readonly IReadOnlyDictionary<string, NativeAlgorithm> ByName = MomentAlgorithms
        .All.Concat(OrderAlgorithms.All)
        .Concat(SeriesAlgorithms.All)
        .Concat(ColumnAlgorithms.All)
        .Concat(LabelAlgorithms.All)
        .ToDictionary(a => a.Name, StringComparer.Ordinal);
}
