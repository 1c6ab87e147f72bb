using Pipeline.Sinks.Queries;

namespace Pipeline.Operations;

/// <summary>What erasures and keys need to know about people.</summary>
interface IPeopleDirectory
{
    /// <summary>Reads which ids belong to the same person.</summary>
    Task<PersonMap> ReadPeopleAsync(string tenant, CancellationToken cancellationToken);

    /// <returns>A warning if no work is stored for the person, or else null.</returns>
    Task<string?> CheckUserAsync(string tenant, string userId, CancellationToken cancellationToken);
}
