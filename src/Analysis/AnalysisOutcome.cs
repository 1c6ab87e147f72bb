namespace Pipeline.Analysis;

/// <summary>Describes how a result was computed.</summary>
/// <param name="Engine"><c>native</c> or <c>python</c>.</param>
/// <param name="N">The number of input values.</param>
/// <param name="Worker">The process id of the Python worker.</param>
/// <param name="Attempts">The number of times that the request was executed. Set only for analysis jobs.</param>
sealed record AnalysisMetadata(
    string Engine,
    string AlgorithmVersion,
    TimeSpan Duration,
    long N,
    int? Worker = null,
    bool IsCached = false,
    int? Attempts = null
)
{
    /// <summary>Set only if the input was read from stored events or labels.</summary>
    public AnalysedEvents? Events { get; init; }

    /// <summary>What a Python algorithm printed or logged. It can quote personal data, so never store it.</summary>
    public string? Output { get; init; }

    /// <summary>The number of time buckets in which a Python algorithm's input has NaN.</summary>
    public int EmptyBuckets { get; init; }
}

/// <summary>
/// Describes the stored events that were analyzed. User ids have their own fields, so that an erasure can find the
/// result.
/// </summary>
/// <param name="Rows">The start of each value's time bucket, or null if the input has no buckets.</param>
/// <param name="Users">The users that the values belong to, or null if the input isn't split by user.</param>
/// <param name="UserId">The user that the request filtered by, if any.</param>
sealed record AnalysedEvents(IReadOnlyList<string>? Rows, IReadOnlyList<string>? Users, string? UserId)
{
    public StoredWindow? Window { get; init; }

    /// <summary>The request's input, if it names an event.</summary>
    public EventsInput? Event { get; init; }

    /// <summary>The names of the columns, if events are grouped.</summary>
    public IReadOnlyList<string>? Groups { get; init; }

    /// <summary>The local dates of <see cref="Rows"/>. Null for hourly buckets.</summary>
    public IReadOnlyList<string>? Dates { get; init; }

    /// <summary>The metric's value in each bucket. A missing value is NaN.</summary>
    public IReadOnlyList<double>? Values { get; init; }

    /// <summary>The event time of each duration or value. The final outcome omits these, as there can be a million.</summary>
    public DateTime[]? EventTimes { get; init; }

    /// <summary>The times of the input values whose indexes are in the result, such as outliers.</summary>
    public IReadOnlyList<string>? IndexRows { get; init; }

    /// <summary>The local dates of <see cref="IndexRows"/>. Null for hourly buckets.</summary>
    public IReadOnlyList<string>? IndexDates { get; init; }

    /// <summary>The bucket start for each value in the result's <c>forecast</c>.</summary>
    public IReadOnlyList<string>? ForecastRows { get; init; }

    /// <summary>The local dates of <see cref="ForecastRows"/>. Null for hourly buckets.</summary>
    public IReadOnlyList<string>? ForecastDates { get; init; }

    public bool HasSkippedBuckets { get; init; }

    public IReadOnlyList<AnalysisWarning> Warnings { get; init; } = [];

    public IEnumerable<string> Texts =>
        [
            .. Rows ?? [],
            .. Users ?? [],
            .. Groups ?? [],
            .. Event?.Filter?.Values ?? [],
            .. Event?.Conditions ?? [],
            .. Event?.Share ?? [],
            .. Warnings.Select(warning => warning.Message),
            UserId ?? "",
        ];

    /// <summary>The JSON size of the buckets' dates and the forecast times, which need no escaping.</summary>
    public int DateBytes => CountJsonBytes(Dates, ForecastRows, ForecastDates);

    public int IndexBytes => CountJsonBytes(IndexRows, IndexDates);

    static int CountJsonBytes(params IReadOnlyList<string>?[] lists) =>
        lists.Sum(texts => texts?.Sum(t => t.Length + 3) ?? 0);
}

/// <summary>A reason why a result of stored events may not be what the caller meant.</summary>
sealed record AnalysisWarning(string Code, string Message);

/// <summary>The outcome of a request: a result or a fault.</summary>
/// <param name="Result">A UTF-8 JSON object, or empty after a fault. NaN and infinity are written as null.</param>
/// <param name="Metadata">Null if the request failed before it reached an algorithm.</param>
sealed record AnalysisOutcome(ReadOnlyMemory<byte> Result, AnalysisFault? Fault, AnalysisMetadata? Metadata)
{
    public static AnalysisOutcome Failed(AnalysisFaultCode code, string message, string path = "") =>
        new(default, new AnalysisFault(code, message, path), null);

    /// <summary>
    /// For an input of durations, the JSON size of the outliers' timestamps. They can be larger than the result.
    /// </summary>
    public int OutlierTimestampBytes => Metadata?.Events is { Rows: null } events ? events.IndexBytes : 0;

    /// <summary>Removes the outliers' timestamps, so that a request at a size limit doesn't have to fail.</summary>
    public AnalysisOutcome WithoutOutlierTimestamps() =>
        Metadata?.Events is { Rows: null } events
            ? this with
            {
                Metadata = Metadata with { Events = events with { IndexRows = null, IndexDates = null } },
            }
            : this;

    public AnalysisOutcome WithEmptyBucketsWarning()
    {
        if (Metadata is not { EmptyBuckets: > 0 and var count, Events: { Rows: { } rows } events })
            return this;
        var warning = new AnalysisWarning(
            "empty_buckets",
            $"A value is missing in {count} of {rows.Count} buckets. The algorithm gets NaN instead."
        );
        return this with
        {
            Metadata = Metadata with { Events = events with { Warnings = [.. events.Warnings, warning] } },
        };
    }
}

/// <summary>Executes analyses in this process.</summary>
interface IAnalysisEngine
{
    /// <summary>The available algorithms and their schemas, sorted by name.</summary>
    IReadOnlyList<AlgorithmDescription> Algorithms { get; }

    /// <summary>Returns one entry of <see cref="Algorithms"/>, without building the list.</summary>
    AlgorithmDescription? FindAlgorithm(string name);

    /// <summary>
    /// Executes one request within its timeout. An invalid request or a failure of the algorithm or worker is returned
    /// as a fault, never thrown.
    /// </summary>
    Task<AnalysisOutcome> ExecuteAsync(AnalysisRequest request, CancellationToken cancellationToken);
}
