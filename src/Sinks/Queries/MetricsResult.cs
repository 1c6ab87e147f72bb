namespace Pipeline.Sinks.Queries;

/// <summary>The range of receive times for which task metrics are complete. Null means unbounded.</summary>
sealed record TaskCompleteness(DateTime? From, DateTime? To);

/// <summary>
/// A query's sums by part and time bucket. A part is the group key: a user, project, tool or annotation type, or an
/// empty string if the query isn't grouped.
/// </summary>
/// <param name="Known">Whether any event of this user or project was ever stored.</param>
/// <param name="Time">
/// The working time, or null if the query excludes it. A user's time is merged across the selected projects, and isn't
/// split by project.
/// </param>
sealed record MetricsResult(
    bool Known,
    IReadOnlyDictionary<(string Part, int Bucket), WorkSums> Work,
    IReadOnlyDictionary<(string Part, int Bucket), TimeSums>? Time
)
{
    /// <summary>
    /// The bucket index for the whole window's working time. It is needed because active users can't be summed across
    /// buckets.
    /// </summary>
    public const int WholeWindow = -1;

    // Lookups avoid a linear search per part, because a user can have any number of projects.
    readonly Lazy<ILookup<string, WorkSums>> _byPart = new(() => Work.ToLookup(w => w.Key.Part, w => w.Value));
    readonly Lazy<ILookup<int, WorkSums>> _byBucket = new(() => Work.ToLookup(w => w.Key.Bucket, w => w.Value));
    readonly Lazy<ILookup<int, TimeSums>?> _timeByBucket = new(() => Time?.ToLookup(t => t.Key.Bucket, t => t.Value));

    public TaskCompleteness Tasks { get; init; } = new(null, null);

    /// <summary>The group keys, except the placeholder for unattributed work, which counts only in totals.</summary>
    public IEnumerable<string> Parts =>
        Work.Keys.Concat(Time?.Keys ?? []).Select(k => k.Part).Distinct().Where(p => !SourceIds.IsNobody(p));

    public WorkSums TotalWork => Sum(Work.Values);

    /// <summary>The total working time, or null if the query excludes it.</summary>
    public TimeSums? TotalTime => SumTime(WholeWindow);

    public WorkSums SumByPart(string part) => Sum(_byPart.Value[part]);

    public WorkSums SumByBucket(int bucket) => Sum(_byBucket.Value[bucket]);

    /// <summary>The metrics of all parts and buckets.</summary>
    public MetricValues Values() => new(TotalWork, TotalTime);

    /// <summary>The metrics of one part in all buckets.</summary>
    public MetricValues Values(string part) => new(SumByPart(part), Time?.GetValueOrDefault((part, WholeWindow)));

    /// <summary>The metrics of all parts in one bucket.</summary>
    public MetricValues Values(int bucket) => new(SumByBucket(bucket), SumTime(bucket));

    /// <summary>The metrics of one part in one bucket.</summary>
    public MetricValues ValuesAt(string part, int bucket) =>
        new(Work.GetValueOrDefault((part, bucket)) ?? new WorkSums(), Time?.GetValueOrDefault((part, bucket)));

    public TimeSums? SumTime(int bucket) =>
        _timeByBucket.Value?[bucket].Aggregate(default(TimeSums), (sum, t) => sum + t);

    static WorkSums Sum(IEnumerable<WorkSums> all)
    {
        var sum = new WorkSums();
        foreach (var work in all)
            sum.Add(work);
        return sum;
    }
}
