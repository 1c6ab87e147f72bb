namespace Pipeline.Analysis;

/// <summary>Logs a failed query for an analysis's input, and turns it into a fault that names the cause.</summary>
sealed class StoredReadFaults(QueryFailureClassifier classifier, ILogger<StoredReadFaults> log)
{
    /// <param name="what">The data that was read, such as "events".</param>
    public async Task<AnalysisFault> ReportAsync(
        Exception exception,
        string what,
        string path,
        CancellationToken cancellationToken
    )
    {
        StoreErrors.SetOrigin(log, $"an analysis of stored {what}");
        StoreErrors.TryLog(exception);
        var cause = StoreErrors.Describe(exception);
        return await classifier.ClassifyAsync(exception, isReadOnly: true, cancellationToken) switch
        {
            QueryFailure.TooSlow => new(
                AnalysisFaultCode.Timeout,
                $"Reading the stored {what} took too long. Select fewer of them.",
                path
            ),
            QueryFailure.TooLarge => new(
                AnalysisFaultCode.TooLarge,
                $"Reading the stored {what} exceeds a size limit of PostgreSQL. Select fewer of them.",
                path
            ),
            QueryFailure.Bug => new(
                AnalysisFaultCode.AlgorithmFailed,
                $"PostgreSQL rejected the query for the stored {what}: {cause}.",
                path
            ),
            _ => new(AnalysisFaultCode.Unavailable, $"The stored {what} cannot be read now: {cause}", path),
        };
    }
}
