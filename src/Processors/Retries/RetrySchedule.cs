using Pipeline.Contracts.Events;

namespace Pipeline.Processors.Retries;

/// <summary>The next step for a failed record: a retry after a delay, or a dead letter.</summary>
/// <param name="Delay">Null if the record becomes a dead letter.</param>
readonly record struct RetryStep(TimeSpan? Delay, FaultReason DeadLetter)
{
    public static RetryStep After(TimeSpan delay) => new(delay, FaultReason.None);

    public static RetryStep Dead(FaultReason reason) => new(null, reason);
}

/// <summary>Decides whether and when a failed record is retried. It does no I/O.</summary>
sealed class RetrySchedule(IReadOnlyList<TimeSpan> delays, int attemptsMax)
{
    static readonly FailureCause Passing = new("processing", FailureCause.Transient, FaultReason.None, "");

    /// <summary>The sum of all delays for a record that fails every attempt.</summary>
    public TimeSpan Whole =>
        Enumerable
            .Range(1, attemptsMax)
            .Aggregate(TimeSpan.Zero, (sum, attempt) => sum + (Next(attempt, Passing).Delay ?? TimeSpan.Zero));

    /// <param name="attempt">The number of the attempt that failed, starting at 1.</param>
    public RetryStep Next(int attempt, FailureCause cause)
    {
        if (cause.Kind != FailureCause.Transient)
            return RetryStep.Dead(cause.Reason);
        return attempt >= attemptsMax
            ? RetryStep.Dead(FaultReason.RetriesExhausted)
            : RetryStep.After(delays[Math.Clamp(attempt, 1, delays.Count) - 1]);
    }
}
