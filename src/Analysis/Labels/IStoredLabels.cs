namespace Pipeline.Analysis.Labels;

/// <summary>Provides the input of a request that names a project instead of sending labels.</summary>
interface IStoredLabels
{
    /// <param name="cancellationToken">Must have a deadline.</param>
    /// <exception cref="AnalysisException">The labels don't exist, are too many or can't be read now.</exception>
    Task<StoredInput> ReadAsync(
        string tenant,
        string algorithm,
        ProjectLabelsInput input,
        CancellationToken cancellationToken
    );
}
