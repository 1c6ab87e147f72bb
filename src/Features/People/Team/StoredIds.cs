using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Labels;

namespace Pipeline.Features.People.Team;

/// <summary>Finds the id under which a decision about a person is stored, which is the one that lists show.</summary>
sealed class StoredIds(NpgsqlDataSource database, Pseudonyms pseudonyms)
{
    /// <summary>Work from before ids were normalized, or before pseudonyms were turned on, has the id as it was sent.</summary>
    public async Task<string> ResolveAsync(string tenant, string userId, CancellationToken cancellationToken)
    {
        var current = pseudonyms.ForLookup(tenant, IdText.Normal(userId));
        return current != userId && await HasWorkAsync(tenant, userId, cancellationToken) ? userId : current;
    }

    public Task<bool> HasWorkAsync(string tenant, string storedId, CancellationToken cancellationToken) =>
        database
            .Command(
                $"SELECT EXISTS (SELECT FROM {LabelMembers.AllUsers} AS u WHERE tenant = $1 AND user_id = $2)",
                tenant,
                storedId
            )
            .SingleAsync<bool>(cancellationToken);
}
