using Pipeline.Analysis;

namespace Pipeline.Features.People.Team;

sealed class PersonMerges(NpgsqlDataSource database) : IPersonMerges
{
    public async Task<PersonMap> ReadAsync(string tenant, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        return await MergeReader.ReadAsync(session, tenant, cancellationToken);
    }
}
