namespace Pipeline.Analysis.Jobs;

/// <summary>A job's request and its result must each fit into a Kafka record, which is 1 MB by default.</summary>
static class JobLimits
{
    /// <summary>Leaves room for the key and the header.</summary>
    public const int MaxRequestBytes = 960 * 1024;

    /// <summary>Leaves room for the metadata.</summary>
    public const int MaxResultBytes = 900_000;

    /// <summary>Replaces an outcome that is too large for a record with an error.</summary>
    public static AnalysisOutcome EnforceSizeLimit(AnalysisOutcome outcome)
    {
        // An escaped character takes at most six bytes, as in \uFFFD. The timestamps in Rows need no escaping, so this
        // overestimates each row by 100 bytes. That covers the row's value, and the time and date that are added for a
        // row index in the result.
        var events = outcome.Metadata?.Events;
        var bytes =
            outcome.Result.Length
            + (events is null ? 0 : events.Texts.Sum(t => (6L * t.Length) + 3) + events.DateBytes);
        if (bytes + outcome.DurationTimeBytes > MaxResultBytes)
            outcome = outcome.WithoutDurationTimes();
        return bytes <= MaxResultBytes
            ? outcome
            : AnalysisOutcome.Failed(
                AnalysisFaultCode.TooLarge,
                $"The result has up to {bytes} bytes, but the limit for a job is {MaxResultBytes}. Use POST analyze for larger results."
            );
    }
}
