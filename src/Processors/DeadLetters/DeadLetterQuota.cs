namespace Pipeline.Processors.DeadLetters;

/// <summary>A tenant whose events become dead letters faster than its quota allows.</summary>
/// <param name="DeadLetters">The number of dead letters in the window when the quota was last exceeded.</param>
/// <param name="Records">The number of the tenant's records in that window, including dead letters.</param>
/// <param name="Until">The time at which the flood expires, one window after the quota was last exceeded.</param>
public sealed record Flood(string Tenant, long DeadLetters, long Records, DateTimeOffset Until);

/// <summary>
/// Detects floods by counting each tenant's records and dead letters over a sliding window. A flood requires both a
/// minimum number and a minimum ratio of dead letters. Floods are only reported, and the tenant's records are still
/// processed. Each process counts only its own partitions.
/// </summary>
public sealed class DeadLetterQuota(DeadLetterQuotaOptions options, TimeProvider clock)
{
    /// <summary>The window advances one bucket at a time, so it covers between 11 and 12 buckets of time.</summary>
    const int Parts = 12;

    readonly Lock _sync = new();
    readonly Dictionary<string, Window> _tenants = new(StringComparer.Ordinal);
    readonly long _partTicks = Math.Max(1, options.Window.Ticks / Parts);

    /// <param name="records">The number of the tenant's records in one batch, including dead letters.</param>
    public void Count(string tenant, long records, long deadLetters)
    {
        lock (_sync)
        {
            var now = Now;
            if (!_tenants.TryGetValue(tenant, out var window))
            {
                if (_tenants.Count >= options.TenantsMax)
                    _tenants.Remove(_tenants.MinBy(t => (IsFlooding(t.Value, now), t.Value.CountedAt)).Key);
                _tenants.Add(tenant, window = new Window());
            }
            window.Count(now, now / _partTicks, records, deadLetters);
            // A batch without dead letters neither starts nor extends a flood.
            if (
                deadLetters > 0
                && window.Sums() is var sums
                && sums.DeadLetters >= options.DeadLettersMin
                && sums.DeadLetters >= options.Ratio * sums.Records
            )
                window.Trip = (now, sums.Records, sums.DeadLetters);
        }
    }

    /// <returns>The tenants that are over their quota now or were within the last window.</returns>
    public IReadOnlyList<Flood> Flooding()
    {
        lock (_sync)
        {
            var (now, time) = (Now, clock.GetUtcNow());
            return
            [
                .. from t in _tenants
                where IsFlooding(t.Value, now)
                orderby t.Key
                let trip = t.Value.Trip!.Value
                select new Flood(
                    t.Key,
                    trip.DeadLetters,
                    trip.Records,
                    time + options.Window - TimeSpan.FromTicks(now - trip.At)
                ),
            ];
        }
    }

    long Now => clock.GetElapsedTime(0).Ticks;

    bool IsFlooding(Window window, long now) => window.Trip is { } trip && now - trip.At < options.Window.Ticks;

    /// <summary>One tenant's counts, in a ring buffer of time buckets.</summary>
    sealed class Window
    {
        readonly (long Records, long DeadLetters)[] _parts = new (long, long)[Parts];
        long _part;

        public long CountedAt { get; private set; }

        public (long At, long Records, long DeadLetters)? Trip { get; set; }

        public void Count(long now, long part, long records, long deadLetters)
        {
            // Clear the buckets that have expired since the last call.
            for (var p = Math.Max(_part + 1, part - Parts + 1); p <= part; p++)
                _parts[p % Parts] = default;
            (_part, CountedAt) = (part, now);
            ref var counts = ref _parts[part % Parts];
            counts = (counts.Records + records, counts.DeadLetters + deadLetters);
        }

        public (long Records, long DeadLetters) Sums()
        {
            (long Records, long DeadLetters) sums = default;
            foreach (var (records, deadLetters) in _parts)
                sums = (sums.Records + records, sums.DeadLetters + deadLetters);
            return sums;
        }
    }
}
