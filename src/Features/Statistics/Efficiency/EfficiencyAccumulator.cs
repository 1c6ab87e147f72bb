using System.Runtime.InteropServices;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.Efficiency;

/// <summary>Sums the entries that match a query, by part and time bucket.</summary>
sealed class EfficiencyAccumulator(MetricsQuery query)
{
    readonly long[] _edges = [.. query.Edges.Select(edge => edge.Ticks)];

    /// <summary>Bucket -1 collects the work outside the window.</summary>
    readonly Dictionary<(string Part, int Bucket), WorkSums> _work = [];

    public void Add(string userId, ReadOnlySpan<byte> entries)
    {
        while (!entries.IsEmpty)
        {
            var entry = new EfficiencyEntry(ref entries);
            if (Matches(query.Tool, entry.Tool) && Matches(query.AnnotationType, entry.AnnotationType))
                Add(PartOf(userId, entry), entry);
        }
    }

    /// <summary>Omits groups without events, as <see cref="MetricsSql.SelectWork"/> does.</summary>
    public Dictionary<(string Part, int Bucket), WorkSums> Finish() =>
        _work.Where(work => work is { Key.Bucket: >= 0, Value.Events: > 0 }).ToDictionary();

    static bool Matches(string? filter, string value) => filter is null || filter == value;

    string PartOf(string userId, EfficiencyEntry entry) =>
        query.Split switch
        {
            MetricsSplit.User => query.PersonOf(userId),
            MetricsSplit.Tool => entry.Tool,
            MetricsSplit.AnnotationType => entry.AnnotationType,
            _ => "",
        };

    void Add(string part, EfficiencyEntry entry)
    {
        // Most of an entry falls into one time bucket, so the last lookup is reused.
        (int Bucket, WorkSums? Sums) last = default;
        entry.AddTo(start =>
        {
            var bucket = ActiveTime.BucketOf(start.Ticks, _edges);
            if (last.Sums is null || last.Bucket != bucket)
                last = (bucket, CollectionsMarshal.GetValueRefOrAddDefault(_work, (part, bucket), out _) ??= new());
            return last.Sums;
        });
    }
}
