using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>Recomputes the user's own 15-minute buckets after a slice of their events was erased.</summary>
/// <param name="buckets">Receives the changes to table <c>activity</c>, which the caller appends.</param>
sealed class ActivityErasure(
    NpgsqlConnection session,
    ErasureRequest request,
    UserScan scan,
    ActivityBuckets buckets,
    Recount recount
)
{
    const string OwnRows =
        "WHERE tenant = $1 AND user_id = $2 AND bucket >= $4 AND bucket < $5 AND $3::timestamptz IS NOT NULL";

    /// <summary>
    /// Rebuilds the user's buckets in the range from the remaining rows, and from what objects and tasks still
    /// contribute. All of it can be stored under one log id, because readers sum over log ids.
    /// </summary>
    /// <returns>The number of deleted rows.</returns>
    public async Task<long> ReplaceOwnAsync(StoredCountingRules rules, CancellationToken cancellationToken)
    {
        var (rows, _) = await recount.DeleteActivityAsync(OwnRows, request.Parameters, buckets, cancellationToken);
        foreach (var stored in scan.Erased.Concat(scan.Kept))
            buckets.SubtractWithoutObjectId(stored.Row);
        foreach (var stored in scan.Kept)
            buckets.Add(stored.Row, rules.GetRules(stored));
        // A bucket without any remaining event of the user counts nothing, even for rows that retention dropped.
        if (request is { From: null, To: null })
            buckets.RemoveUnoccupied(IsOwn);
        return rows;
    }

    /// <summary>Removes the user from the projects in which none of their events remain, as rows or in aggregates.</summary>
    public Task<int> DeleteMembersAsync(CancellationToken cancellationToken) =>
        session
            .Command(
                """
                DELETE FROM members m WHERE tenant = $1 AND user_id = $2 AND project_id <> ALL ($3) AND NOT EXISTS (
                    SELECT FROM activity a WHERE (a.tenant, a.user_id, a.project_id) = ($1, $2, m.project_id) AND events > 0)
                """,
                request.Tenant,
                request.UserId,
                scan.KeptProjects.ToArray()
            )
            .RunAsync(cancellationToken);

    bool IsOwn(ActivityBuckets.Key key) =>
        key.Tenant == request.Tenant
        && key.UserId == request.UserId
        && UnixTime.FromUs(key.BucketUs) >= request.OccurredFrom
        && UnixTime.FromUs(key.BucketUs) < request.OccurredTo;
}
