using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Processors;

/// <summary>
/// Writes the points of tenants other than <c>default</c>, and creates their buckets. If writes keep failing for only
/// one tenant, its points are skipped so that they don't block other tenants. PostgreSQL still has the events.
/// </summary>
sealed class TenantPoints(InfluxWriter influx, PointBuckets buckets, PointTroubles troubles)
{
    /// <summary>The shared key of all tenants that exceed the limit on buckets. Their number is unbounded.</summary>
    const string Others = "*";

    /// <summary>
    /// Less than the margin that <see cref="Operations.Erasure.InfluxErasureTarget"/> adds to the write timeout.
    /// </summary>
    static readonly TimeSpan SecondWriteWithin = TimeSpan.FromSeconds(4);

    readonly ConcurrentDictionary<string, bool> _known = new(StringComparer.Ordinal);

    /// <returns>The reason to skip this tenant's points, or null if the write should be attempted.</returns>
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

    /// <exception cref="InfluxRefusedException">InfluxDB rejected the points.</exception>
    /// <exception cref="InfluxUnavailableException">
    /// InfluxDB or this tenant's bucket is temporarily unavailable.
    /// </exception>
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
            // An invalid token or an outage affects all tenants. This check then throws, so the write is retried.
            await influx.CheckAsync(stop);
            var problem = e.Message;
            if (e.Status == HttpStatusCode.NotFound)
            {
                if (await influx.MakeBucketAsync(tenant, stop) is not { } refusal)
                    // An erasure waits for only one write plus a few seconds. After that, the whole batch must be
                    // retried.
                    return Stopwatch.GetElapsedTime(begun) < SecondWriteWithin
                        ? new(await influx.WriteAsync(tenant, lines, stop))
                        : throw new InfluxUnavailableException(
                            $"the bucket of {tenant} was just created; the write will be retried",
                            e
                        );
                problem = refusal;
            }
            // A retry would get the same client error, except after a timeout or rate limiting.
            var isFinal = (int?)e.Status is >= 400 and < 500 and not (408 or 429);
            if (troubles.Note(tenant, problem, isFinal) is { } refused)
                return new(0, refused);
            throw;
        }
    }
}

/// <param name="Expired">The number of points that were older than the bucket's retention period.</param>
/// <param name="Refusal">The reason why the tenant has no usable bucket, or null if the points were written.</param>
readonly record struct WrittenPoints(int Expired, string? Refusal = null);
