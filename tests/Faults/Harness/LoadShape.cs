namespace Pipeline.Faults.Harness;

/// <summary>The rate and mix of the events that are sent during a fault.</summary>
sealed record LoadShape
{
    public double BatchesPerSecond { get; init; } = 10;
    public int BatchEvents { get; init; } = 25;
    public int DirectPerSecond { get; init; } = 300;

    /// <summary>The share of events that lack a required field.</summary>
    public double InvalidShare { get; init; } = 0.01;

    /// <summary>The share of batches that are resent until they are accepted.</summary>
    public double ResendShare { get; init; } = 0.7;

    /// <summary>
    /// The share of batches and directly published records that are sent twice concurrently, regardless of the
    /// response.
    /// </summary>
    public double DuplicateShare { get; init; } = 0.03;

    /// <summary>The share of events that tell the test processor to fail. events-postgres ignores that field.</summary>
    public double FailShare { get; init; }

    /// <summary>Whether those events fail on every attempt, instead of mostly once or twice.</summary>
    public bool FailsPermanently { get; init; }
}
