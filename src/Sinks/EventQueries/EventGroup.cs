namespace Pipeline.Sinks.EventQueries;

/// <summary>The events of one bucket and group. The statistics are null unless an event has a number.</summary>
/// <param name="Bucket">The index of the bucket's start in the query's edges.</param>
/// <param name="Keys">The group's values, in the order of the query's keys. Null if <paramref name="IsOther"/>.</param>
sealed record EventGroup(
    int Bucket,
    string?[]? Keys,
    bool IsOther,
    long Count,
    long? Missing,
    long? NonNumeric,
    double? Sum,
    double? Min,
    double? Max,
    double? Mean,
    double? P50,
    double? P95,
    double? P99,
    long? DistinctCount,
    double? Share
)
{
    /// <summary>Each statistic by its name. Null stands for a bucket without events.</summary>
    public static readonly IReadOnlyDictionary<string, Func<EventGroup?, double?>> Statistics = new Dictionary<
        string,
        Func<EventGroup?, double?>
    >
    {
        ["count"] = row => row?.Count ?? 0,
        ["sum"] = row => row?.Sum ?? 0,
        ["min"] = row => row?.Min,
        ["max"] = row => row?.Max,
        ["mean"] = row => row?.Mean,
        ["p50"] = row => row?.P50,
        ["p95"] = row => row?.P95,
        ["p99"] = row => row?.P99,
        ["share"] = row => row?.Share,
        ["distinct_count"] = row => row?.DistinctCount ?? 0,
    };
}
