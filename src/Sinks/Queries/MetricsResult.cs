namespace Pipeline.Sinks.Queries;

/// <summary>
/// The range of receipt times that the task metrics cover. An end is null if nothing is missing there.
/// </summary>
sealed record TaskCompleteness(DateTime? From, DateTime? To);

/// <summary>
/// Sums by part and bucket. A part is a user, project, tool or annotation type, or "" if the query has no split.
/// </summary>
/// <param name="Known">Whether any event of this user or project was ever stored.</param>
/// <param name="Time">
/// Null if the query has no time. A user's time is the union over the selected projects, and is not split by project.
/// </param>
sealed record MetricsResult(
    bool Known,
    IReadOnlyDictionary<(string Part, int Bucket), WorkSums> Work,
    IReadOnlyDictionary<(string Part, int Bucket), TimeSums>? Time
)
{
    /// <summary>
    /// The bucket for the time of the whole window, whose active users are not the sum of the buckets'.
    /// </summary>
    public const int WholeWindow = -1;

    // A user can have any number of projects, so parts are indexed instead of searched.
    readonly Lazy<ILookup<string, WorkSums>> _byPart = new(() => Work.ToLookup(w => w.Key.Part, w => w.Value));
    readonly Lazy<ILookup<int, WorkSums>> _byBucket = new(() => Work.ToLookup(w => w.Key.Bucket, w => w.Value));
    readonly Lazy<ILookup<int, TimeSums>?> _timeByBucket = new(() => Time?.ToLookup(t => t.Key.Bucket, t => t.Value));

    public TaskCompleteness Tasks { get; init; } = new(null, null);

    /// <summary>Work that no person did is not a part. It counts only in the totals.</summary>
    public IEnumerable<string> Parts =>
        Work.Keys.Concat(Time?.Keys ?? []).Select(k => k.Part).Distinct().Where(p => !SourceIds.IsNobody(p));

    public WorkSums TotalWork => Sum(Work.Values);

    /// <summary>Null if the query has no time.</summary>
    public TimeSums? TotalTime => TimeOf(WholeWindow);

    public WorkSums OfPart(string part) => Sum(_byPart.Value[part]);

    public WorkSums OfBucket(int bucket) => Sum(_byBucket.Value[bucket]);

    /// <summary>The metrics of all parts and buckets.</summary>
    public MetricValues Values() => new(TotalWork, TotalTime);

    /// <summary>The metrics of one part in all buckets.</summary>
    public MetricValues Values(string part) => new(OfPart(part), Time?.GetValueOrDefault((part, WholeWindow)));

    /// <summary>The metrics of all parts in one bucket.</summary>
    public MetricValues Values(int bucket) => new(OfBucket(bucket), TimeOf(bucket));

    /// <summary>The metrics of one part in one bucket.</summary>
    public MetricValues ValuesAt(string part, int bucket) =>
        new(Work.GetValueOrDefault((part, bucket)) ?? new WorkSums(), Time?.GetValueOrDefault((part, bucket)));

    public TimeSums? TimeOf(int bucket) =>
        _timeByBucket.Value?[bucket].Aggregate(default(TimeSums), (sum, t) => sum + t);

    static WorkSums Sum(IEnumerable<WorkSums> all)
    {
        var sum = new WorkSums();
        foreach (var work in all)
            sum.Add(work);
        return sum;
    }
}
