using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Publishing;

/// <summary>An erasure that was requested earlier. Files and tools may still contain the work that it covers.</summary>
sealed record PastErasure(
    byte[] Key,
    byte[] UserHash,
    DateTime RequestedAt,
    DateTime? OccurredFrom,
    DateTime? OccurredTo
)
{
    public bool IsWhole => OccurredFrom is null && OccurredTo is null;

    public bool Covers(DateTimeOffset at) =>
        at.UtcDateTime <= RequestedAt && !(at.UtcDateTime < OccurredFrom) && !(at.UtcDateTime >= OccurredTo);

    /// <returns>The erasures of each of the users, also those under their pseudonyms.</returns>
    public static async Task<ILookup<string, PastErasure>> FindAsync(
        NpgsqlDataSource database,
        Pseudonyms pseudonyms,
        string tenant,
        IEnumerable<string> userIds,
        CancellationToken cancellationToken
    )
    {
        const string Sql = """
            SELECT s.key, e.user_hash, e.requested_at, e.occurred_from, e.occurred_to
            FROM control.erasures e, control.tombstone_state s WHERE e.tenant = $1
            """;
        string[] ids = [.. userIds.Distinct()];
        var erasures = ids is [] ? [] : await database.Command(Sql, tenant).ToListAsync<PastErasure>(cancellationToken);
        var byHash = erasures.ToLookup(e => Convert.ToHexString(e.UserHash));
        return (
            from id in erasures.Count == 0 ? [] : ids
            from stored in pseudonyms.StoredIds(tenant, id)
            from erasure in byHash[Convert.ToHexString(Tombstones.Hash(erasures[0].Key, tenant, stored))]
            select (id, erasure)
        ).ToLookup(found => found.id, found => found.erasure);
    }
}
