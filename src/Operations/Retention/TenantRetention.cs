using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Influx;

namespace Pipeline.Operations.Retention;

/// <summary>Applies the same retention period to every tenant's points.</summary>
sealed class TenantRetention(InfluxRetention influx, PointBuckets buckets)
{
    /// <inheritdoc cref="InfluxRetention.CanDeletePointsAsync"/>
    public Task<bool> DeletesPointsAsync(CancellationToken cancellationToken) =>
        influx.CanDeletePointsAsync(cancellationToken);

    /// <inheritdoc cref="InfluxRetention.EnsureAsync(TimeSpan, CancellationToken)"/>
    /// <returns>The retention of tenant <c>default</c>, and the first problem with any tenant.</returns>
    public async Task<PointRetention> EnsureAsync(TimeSpan duration, CancellationToken cancellationToken)
    {
        var found = await influx.EnsureAsync(duration, cancellationToken);
        foreach (var tenant in (await buckets.ReadAsync(cancellationToken)).Order(StringComparer.Ordinal))
            if (
                found.Problem is null
                && (await influx.EnsureAsync(tenant, duration, cancellationToken)).Problem is { } problem
            )
                found = found with { Problem = $"tenant {tenant}: {problem}" };
        return found;
    }
}
