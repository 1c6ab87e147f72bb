using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>
/// Removes user ids that the erasures of release 0.3.0 missed, in imports of labels and in rejected rows. A finished
/// erasure keeps only a hash of the id, so the worker hashes each value that may be an id and compares. It runs daily,
/// because a processor of that release may still be running, or a restored backup may contain the rows.
/// </summary>
sealed class MissedErasureWorker(
    [FromKeyedServices(ErasureServices.Sessions)] NpgsqlDataSource sessions,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<MissedErasureWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    const string SelectErasures = """
        SELECT s.key, erasure_id, tenant, user_hash, requested_at FROM control.erasures, control.tombstone_state s
        WHERE finished_at IS NOT NULL AND occurred_from IS NULL AND occurred_to IS NULL
        """;

    const string SelectCandidates = """
        SELECT unnest(user_ids) FROM control.imports WHERE tenant = $1 AND received_at <= $2
        UNION SELECT project_id FROM control.uncounted_work
            WHERE tenant = $1 AND received_at <= $2 AND project_id IS NOT NULL
        UNION SELECT rtrim(regexp_split_to_table(detail, '\s+'), '.,:;') FROM control.uncounted_work
            WHERE tenant = $1 AND received_at <= $2
        """;

    protected override TimeSpan Interval => TimeSpan.FromDays(1);

    protected override string FailureMessage =>
        "The search for ids that earlier erasures missed failed and will be retried.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        failures > 0 ? TimeSpan.FromMinutes(1) : Interval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        await using var session = await sessions.OpenConnectionAsync(cancellationToken);
        await CleanAsync(session, cancellationToken);
    }

    public static async Task CleanAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        // In these tables, an erasure changes only rows from before its request, so it is safe to repeat.
        TableDeclaration[] tables = [FeatureTables.Imports, FeatureTables.UncountedWork];
        var erasures = await session.Command(SelectErasures).ToListAsync<Finished>(cancellationToken);
        foreach (var tenant in erasures.GroupBy(e => e.Tenant))
        {
            var byHash = tenant.ToLookup(e => Convert.ToHexString(e.UserHash));
            var candidates = await session
                .Command(SelectCandidates, tenant.Key, tenant.Max(e => e.RequestedAt))
                .ToListAsync<string>(cancellationToken);
            foreach (var id in candidates)
            foreach (var e in byHash[Convert.ToHexString(Tombstones.Hash(erasures[0].Key, tenant.Key, id))])
                await new DeclaredErasure(session, "control", tables).EraseAsync(
                    new(e.ErasureId, e.Tenant, id, e.RequestedAt, null, null),
                    [],
                    cancellationToken
                );
        }
    }

    sealed record Finished(byte[] Key, Guid ErasureId, string Tenant, byte[] UserHash, DateTime RequestedAt);
}
