using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Influx;

namespace Pipeline.Processors;

/// <summary>
/// Writes the points of tenants other than <c>default</c>, and creates their buckets. If writes keep failing for only
/// one tenant, its points are skipped so that they don't block other tenants. PostgreSQL still has the events.
/// </summary>
sealed class TenantPointWriter(InfluxWriter influx, PointBuckets buckets, BucketFailures failures)
{
    /// <summary>One key for all tenants beyond the bucket limit, because their number is unbounded.</summary>
    const string OverLimitKey = "*";

    /// <summary>
    /// The time limit for creating a missing bucket and starting the write again. It is less than the margin that
    /// <see cref="Operations.Erasure.InfluxErasureTarget"/> adds to the write timeout.
    /// </summary>
    static readonly TimeSpan ImmediateRetryWindow = TimeSpan.FromSeconds(4);

    readonly ConcurrentDictionary<string, bool> _registeredTenants = new(StringComparer.Ordinal);

    /// <summary>Registers the tenant for a bucket, unless too many tenants have one.</summary>
    public async Task<bool> IsRegisteredAsync(string tenant, CancellationToken cancellationToken) =>
        await GetSkipReasonAsync(tenant, cancellationToken) is null || _registeredTenants.ContainsKey(tenant);

    /// <returns>The reason to skip this tenant's points, or null if the write should be attempted.</returns>
    public async Task<string?> GetSkipReasonAsync(string tenant, CancellationToken cancellationToken)
    {
        if (_registeredTenants.ContainsKey(tenant))
            return failures.GetSkipReason(tenant);
        if (failures.GetSkipReason(OverLimitKey) is { } overLimitReason)
            return overLimitReason;
        try
        {
            foreach (var registered in await buckets.AddAsync(tenant, cancellationToken))
                _registeredTenants.TryAdd(registered, true);
        }
        catch (Exception e) when (PostgresFaults.IsRejection(e))
        {
            // events-postgres keeps this tenant's events as dead letters.
            return $"PostgreSQL rejected the tenant's name: {e.Message}";
        }
        return _registeredTenants.ContainsKey(tenant)
            ? null
            : failures.Record(
                OverLimitKey,
                $"{PointBuckets.TenantsMax} tenants already have InfluxDB buckets, which is the limit; no more are created",
                isPermanent: true
            );
    }

    /// <exception cref="InfluxRejectedException">InfluxDB rejected the points.</exception>
    /// <exception cref="InfluxUnavailableException">
    /// InfluxDB or this tenant's bucket is temporarily unavailable.
    /// </exception>
    public async Task<PointWriteResult> WriteAsync(
        string tenant,
        ReadOnlyMemory<byte> lines,
        CancellationToken cancellationToken
    )
    {
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            var expired = await influx.WriteAsync(tenant, lines, cancellationToken);
            failures.Clear(tenant);
            return new(expired);
        }
        catch (InfluxUnavailableException e)
        {
            // An invalid token or an outage affects all tenants. This check then throws, so the write is retried.
            await influx.CheckWritableAsync(cancellationToken);
            var problem = e.Message;
            if (e.Status == HttpStatusCode.NotFound)
            {
                if (await influx.EnsureBucketAsync(tenant, cancellationToken) is not { } createError)
                    // An erasure waits for only one write timeout plus a few seconds. If this write could finish later
                    // than that, retry the whole batch instead.
                    return Stopwatch.GetElapsedTime(startedAt) < ImmediateRetryWindow
                        ? new(await influx.WriteAsync(tenant, lines, cancellationToken))
                        : throw new InfluxUnavailableException(
                            $"the bucket of {tenant} was just created; the write will be retried",
                            e
                        );
                problem = createError;
            }
            // A retry would get the same client error, except after a timeout or rate limiting.
            var isPermanent = (int?)e.Status is >= 400 and < 500 and not (408 or 429);
            if (failures.Record(tenant, problem, isPermanent) is { } skipReason)
                return new(0, skipReason);
            throw;
        }
    }
}

/// <param name="Expired">The number of points that were older than the bucket's retention period.</param>
/// <param name="SkipReason">The reason why the tenant has no usable bucket, or null if the points were written.</param>
readonly record struct PointWriteResult(int Expired, string? SkipReason = null);
