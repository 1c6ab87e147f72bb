using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.People.Team;

sealed class MergedIds([FromKeyedServices(QueryPool.Key)] NpgsqlDataSource database, Pseudonyms pseudonyms) : IMergedIds
{
    public async Task<string[]> FindAsync(string tenant, string userId, CancellationToken cancellationToken)
    {
        try
        {
            await using var session = await database.OpenConnectionAsync(cancellationToken);
            var people = await MergeReader.ReadAsync(session, tenant, cancellationToken);
            var own = MergedWith(userId).ToHashSet();
            // A query for an id also covers its pseudonym, which may be merged into someone else.
            return [.. own.Where(id => own.IsSupersetOf(MergedWith(id)))];

            IEnumerable<string> MergedWith(string id) =>
                pseudonyms.StoredIds(tenant, id).Where(people.IsMerged).SelectMany(people.IdsOf);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            return [];
        }
    }
}
