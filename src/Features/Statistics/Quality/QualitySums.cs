namespace Pipeline.Features.Statistics.Quality;

/// <summary>Everything that <see cref="QualityMetrics"/> is computed from.</summary>
sealed class QualitySums
{
    public long Received { get; set; }
    public long Late { get; set; }
    public long Skewed { get; set; }
    public long Outliers { get; set; }
    public long Duplicates { get; set; }
    public long Sessions { get; set; }
    public long SessionsWithPerformance { get; set; }
    public long ClientDropped { get; set; }

    /// <summary>In microseconds.</summary>
    public LogLinearHistogram Deliveries { get; } = new();

    public CountsByReason DeadLetters { get; } = new();
    public CountsByReason Rejected { get; } = new();
    public CountsByReason RefusedBatches { get; } = new();
    public CountsByReason ReadOtherwise { get; } = new();

    public void Add(QualitySums other)
    {
        Received += other.Received;
        Late += other.Late;
        Skewed += other.Skewed;
        Outliers += other.Outliers;
        Duplicates += other.Duplicates;
        Sessions += other.Sessions;
        SessionsWithPerformance += other.SessionsWithPerformance;
        ClientDropped += other.ClientDropped;
        Deliveries.Add(other.Deliveries);
        DeadLetters.Increase(other.DeadLetters);
        Rejected.Increase(other.Rejected);
        RefusedBatches.Increase(other.RefusedBatches);
        ReadOtherwise.Increase(other.ReadOtherwise);
    }
}

/// <summary>Counts by reason or code, in byte order.</summary>
sealed class CountsByReason() : SortedDictionary<string, long>(StringComparer.Ordinal)
{
    public void Increase(string reason, long count = 1) => this[reason] = this.GetValueOrDefault(reason) + count;

    public void Increase(CountsByReason other)
    {
        foreach (var (reason, count) in other)
            Increase(reason, count);
    }
}
