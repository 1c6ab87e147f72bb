using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure;

/// <summary>
/// Erases from InfluxDB. It has no ledger, so events-influx relies on PostgreSQL's to recognize a resend of an erased
/// event, and a write in flight may still land. The store is therefore done only when a scan finds nothing after
/// PostgreSQL is done and the write timeout has passed. If InfluxDB can't delete points, they only expire, and the
/// receipt says so.
/// </summary>
sealed class InfluxErasureTarget(
    InfluxErasure influx,
    PointBuckets buckets,
    ErasureRequests requests,
    Failpoints failpoints,
    TimeProvider clock
) : IErasureTarget
{
    /// <summary>How far a sender's clock may be ahead.</summary>
    static readonly TimeSpan SkewMax = TimeSpan.FromHours(24);

    /// <summary>
    /// For this long after the request, points in the future are attributed to a clock that is ahead. After that, they
    /// may belong to a user who has returned.
    /// </summary>
    static readonly TimeSpan SkewPeriod = TimeSpan.FromMinutes(10);

    const string NotErasable =
        "without limit: InfluxDB 3 can't delete individual points, so they stay until the database's retention "
        + "period ends or you delete the table";

    readonly Action<ErasurePoint>? _failpoint = failpoints.Of<ErasurePoint>();

    public string Name => ErasureRequests.InfluxDb;

    public async Task<IReadOnlyDictionary<string, long>> EraseAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        // Waiting would keep the erasure pending forever, and the user's id with it.
        if (!await influx.CanDeletePointsAsync(cancellationToken))
        {
            var kept = new ErasureExpiry(ErasureRequests.InfluxDb, influx.GetBucket(request.Tenant), null, NotErasable);
            await requests.RecordExpiriesAsync(request.Id, [kept], cancellationToken);
            return new Dictionary<string, long>();
        }
        if (await PostgresDoneAsync(request, cancellationToken) is null)
            return new Dictionary<string, long>();
        await influx.DeleteGroupsAsync(request.Tenant, cancellationToken);
        var points = await CountAsync(request, cancellationToken);
        if (points == 0)
            return new Dictionary<string, long>();
        _failpoint?.Invoke(ErasurePoint.BeforeInfluxDelete);
        foreach (var (tenant, from, to) in await LocationsAsync(request, cancellationToken))
        foreach (var spelling in request.PerSpelling)
            await influx.DeleteAsync(tenant, spelling.UserId, from, to, cancellationToken);
        _failpoint?.Invoke(ErasurePoint.AfterInfluxDelete);
        return new Dictionary<string, long> { ["points"] = points };
    }

    public async Task<IReadOnlyDictionary<string, long>> FindAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!await influx.CanDeletePointsAsync(cancellationToken))
            return new Dictionary<string, long>();
        if (
            await PostgresDoneAsync(request, cancellationToken) is not { } postgres
            || clock.GetUtcNow().UtcDateTime < postgres + influx.WriteTimeout + TimeSpan.FromSeconds(5)
        )
            return new Dictionary<string, long> { ["writes that may still be in flight"] = 1 };
        _failpoint?.Invoke(ErasurePoint.BeforeInfluxScan);
        var points = await CountAsync(request, cancellationToken);
        return points == 0 ? new Dictionary<string, long>() : new Dictionary<string, long> { ["points"] = points };
    }

    async Task<DateTime?> PostgresDoneAsync(ErasureRequest request, CancellationToken cancellationToken) =>
        (await requests.ReadAsync(request.Id, cancellationToken))
            ?.Stores.FirstOrDefault(s => s.Store == ErasureRequests.Postgres)
            ?.VerifiedAt;

    async Task<long> CountAsync(ErasureRequest request, CancellationToken cancellationToken)
    {
        var points = 0L;
        foreach (var (tenant, from, to) in await LocationsAsync(request, cancellationToken))
        foreach (var spelling in request.PerSpelling)
            points += await influx.CountAsync(tenant, spelling.UserId, from, to, cancellationToken);
        return points;
    }

    /// <summary>
    /// The buckets that hold this user's points, by tenant, with the time range in each. Points from before each tenant
    /// had its own bucket can't be distinguished from those of a user with the same id in tenant <c>default</c>, so
    /// both are deleted.
    /// </summary>
    async Task<List<(string Tenant, DateTime From, DateTime To)>> LocationsAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var (from, to) = Range(request);
        var locations = new List<(string, DateTime, DateTime)>();
        if (await influx.HasBucketAsync(request.Tenant, cancellationToken))
            locations.Add((request.Tenant, from, to));
        if (request.Tenant != Topics.DefaultTenant && await buckets.SharedUntilAsync(cancellationToken) is { } shared)
            locations.Add((Topics.DefaultTenant, from, Min(to, shared)));
        return locations;
    }

    (DateTime From, DateTime To) Range(ErasureRequest request)
    {
        var end =
            request.ReceivedUntil
            + (clock.GetUtcNow().UtcDateTime < request.ReceivedUntil + SkewPeriod ? SkewMax : TimeSpan.Zero);
        return (
            Max(request.From ?? InfluxErasure.MinTime, InfluxErasure.MinTime),
            Min(request.To ?? InfluxErasure.MaxTime, end)
        );
    }

    static DateTime Min(DateTime a, DateTime b) => a < b ? a : b;

    static DateTime Max(DateTime a, DateTime b) => a > b ? a : b;
}
