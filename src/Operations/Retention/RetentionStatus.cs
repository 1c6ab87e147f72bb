using Pipeline.Sinks.Influx;

namespace Pipeline.Operations.Retention;

/// <summary>The state of retention as this process last saw it, for <c>/health</c> and the metrics.</summary>
sealed class RetentionStatus
{
    readonly Lock _sync = new();
    readonly TimeProvider _clock;

    public RetentionStatus(RetentionOptions options, RetentionMetrics metrics, TimeProvider clock)
    {
        (_clock, State) = (clock, new RetentionHealth { RowsS = options.Rows?.TotalSeconds });
        metrics.Observe(this);
    }

    public RetentionHealth State { get; private set; }

    public void Update(Func<RetentionHealth, RetentionHealth> change)
    {
        lock (_sync)
            State = change(State);
    }

    /// <summary>The time since the oldest week of any revision started. Null if there are no rows.</summary>
    public double? OldestWeekSeconds =>
        State.Revisions.Min(r => r.OldestWeek) is { } monday
            ? Math.Max(0, (_clock.GetUtcNow().UtcDateTime - monday).TotalSeconds)
            : null;

    public double? SecondsSincePass =>
        State.LastPassAt is { } at ? Math.Max(0, (_clock.GetUtcNow() - at).TotalSeconds) : null;
}

/// <summary>Counters are those of this process since it started. The rest is the same in every process.</summary>
sealed record RetentionHealth
{
    /// <summary>As configured. Null means forever.</summary>
    public double? RowsS { get; init; }

    /// <summary>
    /// How long ids are kept at least. Null means forever, or that the topics' retention isn't known yet.
    /// </summary>
    public double? LedgerS { get; init; }

    /// <summary>Why expired ids are still in the ledger.</summary>
    public string? LedgerHeldBy { get; init; }

    /// <summary>Why expired weeks haven't been dropped.</summary>
    public string? RowsHeldBy { get; init; }

    public IReadOnlyList<RevisionRetention> Revisions { get; init; } = [];

    /// <summary>When this process last completed a pass, or found another process running one.</summary>
    public DateTimeOffset? LastPassAt { get; init; }

    public long WeeksDropped { get; init; }

    public long IdsTrimmed { get; init; }

    public string? LastError { get; init; }

    /// <summary>InfluxDB's retention period, if one is configured.</summary>
    public PointRetention? Points { get; init; }
}
