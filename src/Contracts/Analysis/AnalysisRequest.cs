namespace Pipeline.Contracts.Analysis;

/// <summary>
/// The priority of a long job. The high, normal and low queues share the workers in the ratio 8:3:1. The numeric values
/// are stored and must not change.
/// </summary>
enum AnalysisPriority : byte
{
    High = 1,
    Normal = 2,
    Low = 3,
}

static class AnalysisPriorities
{
    public static string Name(this AnalysisPriority priority) =>
        priority switch
        {
            AnalysisPriority.High => "high",
            AnalysisPriority.Low => "low",
            _ => "normal",
        };

    public static bool TryParse(string? name, out AnalysisPriority priority)
    {
        priority = name switch
        {
            "high" => AnalysisPriority.High,
            "low" => AnalysisPriority.Low,
            _ => AnalysisPriority.Normal,
        };
        return name is "high" or "normal" or "low";
    }
}

/// <summary>A request to run an algorithm on numbers, texts, labels or stored events.</summary>
/// <param name="RequestId">An id of 1 to 128 characters, or null if the sender specified none.</param>
/// <param name="Algorithm">A name from <c>GET algorithms</c>. The engine checks that it exists.</param>
/// <param name="Parameters">A JSON object, or null. The engine validates it against the algorithm's schema.</param>
/// <param name="Input">Null if the parameters contain all the data, as for <c>matrix_multiply</c>.</param>
sealed record AnalysisRequest(
    string? RequestId,
    string Algorithm,
    JsonElement? Parameters,
    AnalysisPriority Priority,
    AnalysisInput? Input,
    AnalysisOptions Options
)
{
    /// <summary>
    /// The tenant whose events the request may read. It comes from the sender's identity, never from the request body.
    /// </summary>
    public string Tenant { get; init; } = Topics.DefaultTenant;
}

/// <param name="PreferNative">Whether to prefer an algorithm's native implementation to its Python version.</param>
/// <param name="AllowPython">Whether a Python worker may run the request.</param>
/// <param name="TimeoutMs">The timeout of each attempt, from 1 ms to 24 h. The default is 30 s.</param>
/// <param name="IncludeMetadata">Whether the result includes details of how it was computed.</param>
sealed record AnalysisOptions(
    bool PreferNative = true,
    bool AllowPython = true,
    int TimeoutMs = AnalysisLimits.TimeoutMsDefault,
    bool IncludeMetadata = false
)
{
    public static AnalysisOptions Default { get; } = new();
}

/// <summary>The input data of an algorithm. A request has at most one kind of input.</summary>
abstract record AnalysisInput;

/// <summary>A one-dimensional series of numbers.</summary>
sealed record ValuesInput(ReadOnlyMemory<double> Values) : AnalysisInput;

/// <summary>Named columns in request order. Each algorithm decides whether their lengths may differ.</summary>
sealed record ColumnsInput(IReadOnlyList<string> Names, IReadOnlyList<ReadOnlyMemory<double>> Columns) : AnalysisInput;

sealed record TextsInput(IReadOnlyList<string> Texts) : AnalysisInput;

/// <summary>A query that reads a metric of stored events as a series or columns, without an export.</summary>
/// <param name="From">The start of the time window, or null if it isn't specified.</param>
sealed record EventsInput(
    string Metric,
    string? ProjectId,
    string? UserId,
    DateTimeOffset? From,
    DateTimeOffset? To,
    string? Bucket
) : AnalysisInput
{
    /// <summary>The IANA time zone that buckets are aligned to, or null for UTC.</summary>
    public string? Zone { get; init; }

    /// <summary>The first day of the window in <see cref="Zone"/>. An alternative to <see cref="From"/>.</summary>
    public DateOnly? FromDate { get; init; }

    /// <summary>The last day of the window, inclusive. An alternative to <see cref="To"/>.</summary>
    public DateOnly? ToDate { get; init; }

    /// <summary>Whether the window ends now, including the current bucket. Replaces <see cref="To"/>.</summary>
    public bool EndsNow { get; init; }

    /// <summary>The length of the window in days. An alternative to a start and an end.</summary>
    public int? Days { get; init; }

    /// <summary>Whether buckets and users without a value are left out of the input.</summary>
    public bool SkipEmpty { get; init; }

    /// <summary>A custom event's name or an interaction's action. With it, the metric is a statistic, such as p95.</summary>
    public string? Name { get; init; }

    /// <summary>An event type, such as <c>annotation</c>. It selects events as <see cref="Name"/> does, or with it.</summary>
    public string? Type { get; init; }

    /// <summary>The name or else the type of the selected events. Null for a work metric.</summary>
    public string? NameOrType => Name ?? Type;

    /// <summary>The field to measure, such as <c>data.points</c>.</summary>
    public string? Value { get; init; }

    /// <summary>Fields that become one column each. In JSON, this is <c>value</c> as a list.</summary>
    public IReadOnlyList<string>? Values { get; init; }

    /// <summary><see cref="Value"/> or <see cref="Values"/>.</summary>
    public IReadOnlyList<string> Fields => Values ?? (Value is null ? [] : [Value]);

    /// <summary>The value that each key must have, as text.</summary>
    public IReadOnlyDictionary<string, string>? Filter { get; init; }

    /// <summary>Filters as texts, such as <c>data.ms&gt;=1000</c>. In JSON, this is <c>filter</c> as a list.</summary>
    public IReadOnlyList<string>? Conditions { get; init; }

    /// <summary>For the metric <c>share</c>, the filters that an event must match, such as <c>data.failed=true</c>.</summary>
    public IReadOnlyList<string>? Share { get; init; }

    /// <summary>For the metric <c>distinct_count</c>, the key whose different values are counted.</summary>
    public string? Distinct { get; init; }

    /// <summary>The keys that split the events into one column per group.</summary>
    public IReadOnlyList<string>? GroupBy { get; init; }
}

static class AnalysisLimits
{
    public const int TimeoutMsDefault = 30_000,
        TimeoutMsMax = 24 * 3600 * 1000;

    /// <summary>The maximum number of values in a JSON request. Larger inputs must be sent as raw float64.</summary>
    public const int ValuesMax = 8 * 1024 * 1024;

    public const int ColumnsMax = 4096;

    public const int TextsMax = 100_000;

    /// <summary>The maximum JSON nesting depth of a request.</summary>
    public const int DepthMax = 64;

    public const int RequestIdCharactersMax = 128,
        AlgorithmCharactersMax = 128,
        MetricCharactersMax = 128;
}
