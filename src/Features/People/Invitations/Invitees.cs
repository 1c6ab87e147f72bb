using Pipeline.Features.People.Team;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations;
using Pipeline.Operations.Keys;

namespace Pipeline.Features.People.Invitations;

/// <summary>Looks up the people and projects that keys are bound to.</summary>
sealed class Invitees(NpgsqlDataSource database, StoredIds storedIds, Pseudonyms pseudonyms) : IPeopleDirectory
{
    const string UnknownProject = """
        SELECT id FROM unnest($2::text[]) AS p (id)
        WHERE NOT EXISTS (SELECT FROM pipeline.members WHERE tenant = $1 AND project_id = p.id)
            AND NOT EXISTS (SELECT FROM control.plans WHERE tenant = $1 AND project_id = p.id)
        LIMIT 1
        """;

    public static Problem UnknownUser(string userId) =>
        new(
            404,
            "unknown_user",
            $"No work is stored for the user id '{userId}'. Check its spelling and case, or import the person's work first."
        );

    /// <returns>The id to bind a key to, or null if the person has no work.</returns>
    public async Task<string?> FindUserAsync(string tenant, string userId, CancellationToken cancellationToken)
    {
        var storedId = await storedIds.ResolveAsync(tenant, userId, cancellationToken);
        // The key isn't bound to the kept id, so it stays with its owner if a merge is undone.
        foreach (var id in (await ReadPeopleAsync(tenant, cancellationToken)).IdsOf(storedId))
            if (await storedIds.HasWorkAsync(tenant, id, cancellationToken))
                return IdText.Normal(storedId);
        return null;
    }

    public async Task<string?> CheckUserAsync(string tenant, string userId, CancellationToken cancellationToken) =>
        await FindUserAsync(tenant, userId, cancellationToken) is null ? UnknownUser(userId).Detail : null;

    public Task<string?> FindUnknownProjectAsync(
        string tenant,
        string[] projectIds,
        CancellationToken cancellationToken
    ) => database.Command(UnknownProject, tenant, projectIds).FirstOrDefaultAsync<string>(cancellationToken);

    /// <summary>Keeps the keys that are bound to any id of a person, or to an id whose pseudonym is one of them.</summary>
    public async Task<List<StoredKey>> KeysOfAsync(
        string tenant,
        string userId,
        List<StoredKey> keys,
        CancellationToken cancellationToken
    )
    {
        var ids = (await ReadPeopleAsync(tenant, cancellationToken))
            .IdsOf(await storedIds.ResolveAsync(tenant, userId, cancellationToken))
            .Select(id => IdText.Normal(id))
            .ToHashSet();
        return keys.FindAll(key => key.UserId is { } id && ids.Overlaps(pseudonyms.StoredIds(tenant, id)));
    }

    public async Task<PersonMap> ReadPeopleAsync(string tenant, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        return await MergeReader.ReadAsync(session, tenant, cancellationToken);
    }
}
