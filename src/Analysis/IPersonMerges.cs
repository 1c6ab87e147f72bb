using Pipeline.Sinks.Queries;

namespace Pipeline.Analysis;

/// <summary>Reads which ids belong to the same person. The feature that merges people implements it.</summary>
interface IPersonMerges
{
    Task<PersonMap> ReadAsync(string tenant, CancellationToken cancellationToken);
}
