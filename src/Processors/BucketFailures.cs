using System.Collections.Concurrent;
using Pipeline.Operations.Health;

namespace Pipeline.Processors;

/// <summary>Tracks InfluxDB write failures of individual tenants, for <c>/health</c> and the log.</summary>
sealed class BucketFailures(TimeProvider clock, ILogger<BucketFailures> log)
{
    /// <summary>How long a transient failure of one tenant's bucket may block the points of all tenants.</summary>
    static readonly TimeSpan MaxRetryTime = TimeSpan.FromMinutes(2),
        SkipDuration = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<string, BucketFailure> _failures = new(StringComparer.Ordinal);

    public IReadOnlyList<BucketFailure> All => [.. _failures.Values.OrderBy(t => t.Tenant, StringComparer.Ordinal)];

    /// <returns>The reason to skip this tenant's points, or null if the write should be attempted.</returns>
    public string? GetSkipReason(string tenant) =>
        _failures.TryGetValue(tenant, out var failure) && failure.Refused && clock.GetUtcNow() < failure.RetryAt
            ? failure.Problem
            : null;

    /// <param name="isPermanent">Whether a retry would fail in the same way.</param>
    /// <returns>The problem if the points should be skipped, or null if the write should be retried.</returns>
    public string? Record(string tenant, string problem, bool isPermanent)
    {
        var now = clock.GetUtcNow();
        var previous = _failures.GetValueOrDefault(tenant);
        var since = previous?.Since ?? now;
        var shouldSkip = isPermanent || now - since > MaxRetryTime;
        _failures[tenant] = new(tenant, problem, since, shouldSkip) { RetryAt = now + SkipDuration };
        if (shouldSkip && previous?.Refused != true)
            log.PointsRejected(tenant, problem);
        return shouldSkip ? problem : null;
    }

    public void Clear(string tenant)
    {
        if (!_failures.IsEmpty)
            _failures.TryRemove(tenant, out _);
    }
}
