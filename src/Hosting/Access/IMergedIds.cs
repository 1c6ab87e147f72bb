namespace Pipeline.Hosting.Access;

/// <summary>Finds a person's merged ids, so that a caller bound to one id can also query the others.</summary>
interface IMergedIds
{
    /// <returns>All ids of the person. Empty if the person isn't merged, or if the merges can't be read.</returns>
    Task<string[]> FindAsync(string tenant, string userId, CancellationToken cancellationToken);
}
