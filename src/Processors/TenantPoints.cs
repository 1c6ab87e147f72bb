using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Processors;

/// <summary>
/// Writes points of tenants other than <c>default</c>, whose buckets it makes. If InfluxDB takes others' points but not
/// this tenant's, they are left out: PostgreSQL has the events, and nobody else's points wait.
/// </summary>
sealed class TenantPoints(InfluxWriter influx, PointBuckets buckets, PointTroubles troubles)
{
    /// <summary>All tenants beyond the most there are: as many as somebody likes to name.</summary>
    const string Others = "*";

    /// <summary>
    /// Less than the time that <see cref="Operations.Erasure.InfluxErasureTarget"/> waits beyond one write's timeout.
    /// </summary>
    static readonly TimeSpan SecondWriteWithin = TimeSpan.FromSeconds(4);

    readonly ConcurrentDictionary<string, bool> _known = new(StringComparer.Ordinal);

    /// <returns>Why there is no bucket for this tenant; null where there may be one.</returns>
    public async Task<string?> RefusalAsync(string tenant, CancellationToken stop)
    {
        if (_known.ContainsKey(tenant))
            return troubles.Refusal(tenant);
        if (troubles.Refusal(Others) is { } full)
            return full;
        try
        {
            foreach (var known in await buckets.AddAsync(tenant, stop))
                _known.TryAdd(known, true);
        }
        catch (Exception e) when (PostgresFaults.IsRejection(e))
        {
            // events-postgres keeps this tenant's events as dead letters.
            return $"PostgreSQL rejected the tenant's name: {e.Message}";
        }
        return _known.ContainsKey(tenant)
            ? null
            : troubles.Note(
                Others,
                $"{PointBuckets.TenantsMax} tenants already have InfluxDB buckets, which is the limit; no more are created",
                isFinal: true
            );
    }

    /// <exception cref="InfluxRefusedException">As of any write.</exception>
    /// <exception cref="InfluxUnavailableException">InfluxDB takes nobody's points now, or this tenant's soon.</exception>
    public async Task<WrittenPoints> WriteAsync(string tenant, ReadOnlyMemory<byte> lines, CancellationToken stop)
    {
        var begun = Stopwatch.GetTimestamp();
        try
        {
            var expired = await influx.WriteAsync(tenant, lines, stop);
            troubles.End(tenant);
            return new(expired);
        }
        catch (InfluxUnavailableException e)
        {
            // A token that is wrong, or a server that stands still, is everybody's trouble: these points wait, too.
            await influx.CheckAsync(stop);
            var problem = e.Message;
            if (e.Status == HttpStatusCode.NotFound)
            {
                if (await influx.MakeBucketAsync(tenant, stop) is not { } refusal)
                    // An erasure waits for one write and a few seconds more: later than that the points come again.
                    return Stopwatch.GetElapsedTime(begun) < SecondWriteWithin
                        ? new(await influx.WriteAsync(tenant, lines, stop))
                        : throw new InfluxUnavailableException(
                            $"the bucket of {tenant} was just created; the write will be retried",
                            e
                        );
                problem = refusal;
            }
            // The answer to this write will be the same the next time.
            var isFinal = (int?)e.Status is >= 400 and < 500 and not (408 or 429);
            if (troubles.Note(tenant, problem, isFinal) is { } refused)
                return new(0, refused);
            throw;
        }
    }
}

/// <param name="Expired">Points that were left out for their age.</param>
/// <param name="Refusal">Why none was stored: the tenant has no bucket that takes them. Null where they were.</param>
readonly record struct WrittenPoints(int Expired, string? Refusal = null);
