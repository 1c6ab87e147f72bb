namespace Pipeline.Faults.Requests;

/// <summary>The rate and mix of the analysis jobs that are sent during a fault.</summary>
sealed record RequestShape
{
    public double HttpPerSecond { get; init; } = 15;
    public double DirectPerSecond { get; init; } = 30;

    /// <summary>
    /// The share of medians of about 100 values. They are long jobs if <c>LongFrom</c> is between their cost and a
    /// sum's.
    /// </summary>
    public double MedianShare { get; init; } = 0.2;

    /// <summary>The share of sums that a Python worker computes slowly.</summary>
    public double PythonShare { get; init; }

    /// <summary>The share of jobs that no engine can execute.</summary>
    public double InvalidShare { get; init; } = 0.06;

    /// <summary>The share of malformed requests. Ingest rejects them, but the topic accepts them.</summary>
    public double UnreadableShare { get; init; } = 0.03;

    /// <summary>The share of accepted jobs whose id is reused for a different job.</summary>
    public double ConflictShare { get; init; } = 0.04;

    /// <summary>The share of jobs that are sent twice concurrently, regardless of the response.</summary>
    public double DuplicateShare { get; init; } = 0.06;

    /// <summary>The share of HTTP jobs that are resent until they get a definite response.</summary>
    public double ResendShare { get; init; } = 0.8;

    /// <summary>The share of HTTP jobs that are cancelled after they are accepted.</summary>
    public double CancelShare { get; init; } = 0.06;

    /// <summary>
    /// Whether <c>UnreadAfter</c> is short enough for the hosts to abandon jobs without a record during the test.
    /// </summary>
    public bool AbandonsUnread { get; init; }
}
