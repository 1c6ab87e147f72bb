using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Conversions;

/// <summary>
/// Removes the user ids that the erasures of release 0.3.0 missed, in imports of labels and in rejected rows. A
/// finished erasure keeps only a hash of the id, so each value that may be an id is hashed and compared.
/// </summary>
sealed class MissedErasures : IConversion
{
    const string SelectErasures = """
        SELECT s.key, erasure_id, tenant, user_hash, requested_at FROM erasures, tombstone_state s
        WHERE occurred_from IS NULL AND occurred_to IS NULL
        """;

    const string SelectCandidates = """
        SELECT unnest(user_ids) FROM imports WHERE tenant = $1 AND received_at <= $2
        UNION SELECT project_id FROM uncounted_work WHERE tenant = $1 AND received_at <= $2 AND project_id IS NOT NULL
        UNION SELECT rtrim(regexp_split_to_table(detail, '\s+'), '.,:;') FROM uncounted_work
            WHERE tenant = $1 AND received_at <= $2
        """;

    public string Name => "missed_erasures";

    public async Task RunAsync(NpgsqlConnection session, string schema, CancellationToken cancellationToken)
    {
        // In these tables, an erasure changes only rows from before its request, so it is safe to repeat.
        TableDeclaration[] tables = [FeatureTables.Imports, FeatureTables.UncountedWork];
        var erasures = await session.Command(SelectErasures).ToListAsync<Erased>(cancellationToken);
        foreach (var tenant in erasures.GroupBy(e => e.Tenant))
        {
            var byHash = tenant.ToLookup(e => Convert.ToHexString(e.UserHash));
            var candidates = await session
                .Command(SelectCandidates, tenant.Key, tenant.Max(e => e.RequestedAt))
                .ToListAsync<string>(cancellationToken);
            foreach (var id in candidates)
            foreach (var e in byHash[Convert.ToHexString(Tombstones.Hash(erasures[0].Key, tenant.Key, id))])
                await new DeclaredErasure(session, schema, tables).EraseAsync(
                    new(e.ErasureId, e.Tenant, id, e.RequestedAt, null, null),
                    [],
                    cancellationToken
                );
        }
    }

    sealed record Erased(byte[] Key, Guid ErasureId, string Tenant, byte[] UserHash, DateTime RequestedAt);
}
