using System.Collections.Concurrent;

namespace Pipeline.Processors;

/// <param name="Tenant">The tenant, or <c>*</c> for all tenants that exceed the limit on buckets.</param>
/// <param name="Refused">True if the tenant's points are skipped, or false if the write is still being retried.</param>
sealed record PointTrouble(string Tenant, string Problem, DateTimeOffset Since, bool Refused)
{
    /// <summary>The time until which points are skipped without calling InfluxDB.</summary>
    internal DateTimeOffset AskedAgainAt { get; init; }
}

/// <summary>
/// Tracks the tenants whose writes fail while InfluxDB is otherwise healthy, for <c>/health</c> and the log.
/// </summary>
sealed class PointTroubles(TimeProvider clock, ILogger<PointTroubles> log)
{
    /// <summary>How long a transient failure of one tenant's bucket may block the points of all tenants.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(2),
        Pause = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<string, PointTrouble> _troubles = new(StringComparer.Ordinal);

    public IReadOnlyList<PointTrouble> All => [.. _troubles.Values.OrderBy(t => t.Tenant, StringComparer.Ordinal)];

    /// <returns>The reason to skip this tenant's points, or null if the write should be attempted.</returns>
    public string? Refusal(string tenant) =>
        _troubles.TryGetValue(tenant, out var trouble) && trouble.Refused && clock.GetUtcNow() < trouble.AskedAgainAt
            ? trouble.Problem
            : null;

    /// <param name="isFinal">Whether a retry would fail in the same way.</param>
    /// <returns>The problem if the points should be skipped, or null if the write should be retried.</returns>
    public string? Note(string tenant, string problem, bool isFinal)
    {
        var now = clock.GetUtcNow();
        var known = _troubles.GetValueOrDefault(tenant);
        var since = known?.Since ?? now;
        var refused = isFinal || now - since > Patience;
        _troubles[tenant] = new(tenant, problem, since, refused) { AskedAgainAt = now + Pause };
        if (refused && known?.Refused != true)
            log.PointsRefused(tenant, problem);
        return refused ? problem : null;
    }

    public void End(string tenant)
    {
        if (!_troubles.IsEmpty)
            _troubles.TryRemove(tenant, out _);
    }
}
