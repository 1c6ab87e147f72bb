namespace Pipeline.Processors.Retries;

/// <summary>The next step for a failed record: a retry after a delay, or a dead letter.</summary>
/// <param name="Delay">Null if the record becomes a dead letter.</param>
readonly record struct RetryStep(TimeSpan? Delay, FaultReason DeadLetterReason)
{
    public static RetryStep RetryAfter(TimeSpan delay) => new(delay, FaultReason.None);

    public static RetryStep GiveUp(FaultReason reason) => new(null, reason);
}

/// <summary>Decides whether and when a failed record is retried. It does no I/O.</summary>
sealed class RetrySchedule(IReadOnlyList<TimeSpan> delays, int maxAttempts)
{
    static readonly FailureCause TransientCause = new("processing", FailureCause.Transient, FaultReason.None, "");

    /// <summary>The sum of all delays for a record that fails every attempt.</summary>
    public TimeSpan TotalDelay =>
        Enumerable
            .Range(1, maxAttempts)
            .Aggregate(TimeSpan.Zero, (sum, attempt) =>
                sum + (GetNextStep(attempt, TransientCause).Delay ?? TimeSpan.Zero)
            );

    /// <param name="attempt">The number of the attempt that failed, starting at 1.</param>
    public RetryStep GetNextStep(int attempt, FailureCause cause)
    {
        if (cause.Kind != FailureCause.Transient)
            return RetryStep.GiveUp(cause.Reason);
        return attempt >= maxAttempts
            ? RetryStep.GiveUp(FaultReason.RetriesExhausted)
            : RetryStep.RetryAfter(delays[Math.Clamp(attempt, 1, delays.Count) - 1]);
    }
}
