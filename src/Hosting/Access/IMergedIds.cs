namespace Pipeline.Hosting.Access;

/// <summary>
/// Finds the merged ids of a person, so that a caller bound to one of them can also query the others.
/// </summary>
interface IMergedIds
{
    /// <returns>All ids of the person. Empty if the person isn't merged, or if the merges can't be read.</returns>
    Task<string[]> FindAsync(string tenant, string userId, CancellationToken cancellationToken);
}
