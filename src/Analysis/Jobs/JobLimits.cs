namespace Pipeline.Analysis.Jobs;

/// <summary>A job's request and its result must each fit into a Kafka record, which is 1 MB by default.</summary>
static class JobLimits
{
    /// <summary>Leaves room for the key and the header.</summary>
    public const int MaxRequestBytes = 960 * 1024;

    /// <summary>Leaves room for the metadata.</summary>
    public const int MaxResultBytes = 900_000;

    /// <summary>Returns an error instead of the outcome if it is too large for a Kafka record.</summary>
    public static AnalysisOutcome EnforceSizeLimit(AnalysisOutcome outcome)
    {
        // An escaped character takes at most six bytes, as in \uFFFD. Row timestamps need no escaping, which leaves 100
        // spare bytes per row. That is enough for the row's value, and for the time and date that are added when the
        // result refers to the row by index.
        var events = outcome.Metadata?.Events;
        var bytes =
            outcome.Result.Length
            + (events is null ? 0 : events.Texts.Sum(t => (6L * t.Length) + 3) + events.DateBytes);
        if (bytes + outcome.OutlierTimestampBytes > MaxResultBytes)
            outcome = outcome.WithoutOutlierTimestamps();
        return bytes <= MaxResultBytes
            ? outcome
            : AnalysisOutcome.Failed(
                AnalysisFaultCode.TooLarge,
                $"The result has up to {bytes} bytes, but the limit for a job is {MaxResultBytes}. Use POST analyze for larger results."
            );
    }
}
