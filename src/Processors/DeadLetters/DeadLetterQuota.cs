namespace Pipeline.Processors.DeadLetters;

/// <summary>A tenant whose events become dead letters faster than its quota allows.</summary>
/// <param name="DeadLetters">The number of dead letters in the window when the quota was last exceeded.</param>
/// <param name="Records">The number of the tenant's records in that window, including dead letters.</param>
/// <param name="Until">The time at which the flood expires, one window after the quota was last exceeded.</param>
sealed record Flood(string Tenant, long DeadLetters, long Records, DateTimeOffset Until);

/// <summary>
/// Detects floods by counting each tenant's records and dead letters over a sliding window. A flood requires both a
/// minimum number and a minimum ratio of dead letters. Floods are only reported, and the tenant's records are still
/// processed. Each process counts only its own partitions.
/// </summary>
sealed class DeadLetterQuota(DeadLetterQuotaOptions options, TimeProvider clock)
{
    /// <summary>The window advances one bucket at a time, so it covers between 11 and 12 buckets of time.</summary>
    const int BucketCount = 12;

    readonly Lock _sync = new();
    readonly Dictionary<string, Window> _tenants = new(StringComparer.Ordinal);
    readonly long _bucketTicks = Math.Max(1, options.Window.Ticks / BucketCount);

    /// <param name="records">The number of the tenant's records in one batch, including dead letters.</param>
    public void RecordBatch(string tenant, long records, long deadLetters)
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
            window.Add(now, now / _bucketTicks, records, deadLetters);
            // A batch without dead letters neither starts nor extends a flood.
            if (
                deadLetters > 0
                && window.GetTotals() is var totals
                && totals.DeadLetters >= options.DeadLettersMin
                && totals.DeadLetters >= options.Ratio * totals.Records
            )
                window.LastBreach = (now, totals.Records, totals.DeadLetters);
        }
    }

    /// <returns>The tenants that are over their quota now or were within the last window.</returns>
    public IReadOnlyList<Flood> GetFloods()
    {
        lock (_sync)
        {
            var (now, time) = (Now, clock.GetUtcNow());
            return
            [
                .. from t in _tenants
                where IsFlooding(t.Value, now)
                orderby t.Key
                let breach = t.Value.LastBreach!.Value
                select new Flood(
                    t.Key,
                    breach.DeadLetters,
                    breach.Records,
                    time + options.Window - TimeSpan.FromTicks(now - breach.At)
                ),
            ];
        }
    }

    long Now => clock.GetElapsedTime(0).Ticks;

    bool IsFlooding(Window window, long now) =>
        window.LastBreach is { } breach && now - breach.At < options.Window.Ticks;

    /// <summary>One tenant's counts, in a ring buffer of time buckets.</summary>
    sealed class Window
    {
        readonly (long Records, long DeadLetters)[] _buckets = new (long, long)[BucketCount];
        long _currentBucket;

        public long CountedAt { get; private set; }

        public (long At, long Records, long DeadLetters)? LastBreach { get; set; }

        public void Add(long now, long bucket, long records, long deadLetters)
        {
            // Clear the buckets that have expired since the last call.
            for (var b = Math.Max(_currentBucket + 1, bucket - BucketCount + 1); b <= bucket; b++)
                _buckets[b % BucketCount] = default;
            (_currentBucket, CountedAt) = (bucket, now);
            ref var counts = ref _buckets[bucket % BucketCount];
            counts = (counts.Records + records, counts.DeadLetters + deadLetters);
        }

        public (long Records, long DeadLetters) GetTotals()
        {
            (long Records, long DeadLetters) totals = default;
            foreach (var (records, deadLetters) in _buckets)
                totals = (totals.Records + records, totals.DeadLetters + deadLetters);
            return totals;
        }
    }
}
