using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Pipeline.Ingest.Events;

namespace Pipeline.Ingest.Limits;

/// <summary>
/// Limits the bytes in flight per tenant. Once half of the total limit is in use, each active tenant gets an equal
/// share, so a tenant that sends too much can't starve the others.
/// </summary>
sealed class TenantByteLimiter(InFlightBytes total, IOptions<IngestOptions> options, TimeProvider clock)
{
    public const string Code = RequestBody.OverloadedCode,
        Detail =
            "Ingest is overloaded and is accepting other events before performance samples. Resend this event later.";

    /// <summary>A tenant counts as active for this long after its last batch.</summary>
    static readonly TimeSpan ActivePeriod = TimeSpan.FromSeconds(5),
        RecountInterval = TimeSpan.FromMilliseconds(100);

    readonly ConcurrentDictionary<string, TenantBudget> _budgets = new(StringComparer.Ordinal);
    readonly AdaptiveLimit _limit = new(
        total.Max,
        Math.Clamp(options.Value.BodyBytesMax + 1L, total.Max / 4, total.Max),
        clock
    );
    long _countedAt = clock.GetTimestamp();
    long _tenantLimit = total.Max;

    /// <summary>The current limit on the bytes in flight of all tenants together.</summary>
    public long Limit => _limit.Current;

    /// <inheritdoc cref="AdaptiveLimit.RecordLatency"/>
    public void RecordLatency(TimeSpan latency) => _limit.RecordLatency(latency);

    public InFlightBytes GetBudget(string tenant) => _budgets.GetOrAdd(tenant, _ => new TenantBudget(this));

    /// <summary>Marks performance samples for retry at 75% of the limit, to leave room for other events.</summary>
    public void ShedPerformanceSamples(EventBatch batch)
    {
        // Exclude the batch's own bytes. Otherwise a large batch would never be accepted.
        if (total.Bytes - batch.ReservedBytes < _limit.Current / 4 * 3)
            return;
        for (var i = 0; i < batch.Count; i++)
            if (batch[i].Verdict == Verdict.Pending && batch[i].Type == EventType.Performance)
                batch[i].Verdict = Verdict.Overloaded;
    }

    /// <summary>Returns the limit for one tenant, which is always enough for one body of the maximum size.</summary>
    long GetTenantLimit()
    {
        if (clock.GetElapsedTime(Volatile.Read(ref _countedAt)) < RecountInterval)
            return Volatile.Read(ref _tenantLimit);
        Volatile.Write(ref _countedAt, clock.GetTimestamp());
        var activeTenants = 0;
        foreach (var (tenant, budget) in _budgets)
            if (clock.GetElapsedTime(budget.LastUsedAt) < ActivePeriod)
                activeTenants++;
            else if (budget.Bytes == 0)
                _budgets.TryRemove(tenant, out _);
        var tenantLimit = Math.Max(_limit.Current / Math.Max(1, activeTenants), options.Value.BodyBytesMax + 1L);
        Volatile.Write(ref _tenantLimit, tenantLimit);
        return tenantLimit;
    }

    sealed class TenantBudget(TenantByteLimiter limiter) : InFlightBytes(long.MaxValue)
    {
        long _lastUsedAt;

        public long LastUsedAt => Volatile.Read(ref _lastUsedAt);

        public override bool TryReserve(long bytes)
        {
            Volatile.Write(ref _lastUsedAt, limiter.Now);
            base.TryReserve(bytes);
            // Let the limit recover while nothing is in flight. Otherwise a body that exceeds the current limit would
            // be rejected forever, because only completed batches would raise the limit.
            if (limiter.Total.Bytes == 0)
                limiter.RecordLatency(TimeSpan.Zero);
            var (newTotal, limit) = (limiter.Total.Bytes + bytes, limiter.Limit);
            // The per-tenant limit applies only above half of the total limit.
            if (
                (newTotal <= limit / 2 || newTotal <= limit && Bytes <= limiter.GetTenantLimit())
                && limiter.Total.TryReserve(bytes)
            )
                return true;
            base.Release(bytes);
            return false;
        }

        public override void Release(long bytes)
        {
            base.Release(bytes);
            limiter.Total.Release(bytes);
        }
    }

    InFlightBytes Total => total;

    long Now => clock.GetTimestamp();
}
