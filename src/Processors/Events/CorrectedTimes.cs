namespace Pipeline.Processors.Events;

/// <summary>
/// Gives all copies of an event the same corrected time, for one partition of events-influx. If a sender's clock is
/// wrong, the corrected time depends on when the event was received, so a resent copy would get a different time. Using
/// the first copy's time, which PostgreSQL stores, makes later copies overwrite the same point.
/// </summary>
/// <remarks>
/// Only corrected events are looked up. Their times are cached, because events-postgres may not have stored them yet.
/// The cache also recognizes a copy that arrives so late that the sender's clock no longer looks wrong.
/// </remarks>
/// <param name="startOffset">The offset at which this owner started to read the partition.</param>
sealed class CorrectedTimes(
    EventsPostgresState postgres,
    TimeProvider clock,
    ConsumerPartition partition,
    long startOffset
)
{
    const int MaxCachedTimes = 10_000;

    /// <summary>Limits the wait for events-postgres, so that its lag can't block writes to InfluxDB.</summary>
    static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(10);

    readonly Dictionary<(string Tenant, Guid EventId), long> _times = [];

    /// <summary>The events whose time must be looked up, each with the time of its first copy in this batch.</summary>
    readonly Dictionary<(string Tenant, Guid EventId), long> _pending = [];

    /// <summary>The cache contains all corrected events from this offset on.</summary>
    long _cachedFromOffset = startOffset;

    /// <summary>Whether the wait for events-postgres to reach <see cref="_cachedFromOffset"/> is over.</summary>
    bool _hasWaited;

    /// <summary>Clears the pending lookups, which may be left over from a failed attempt at the same batch.</summary>
    public void BeginBatch() => _pending.Clear();

    /// <summary>Sets the current event's time to that of its first copy, if necessary.</summary>
    /// <returns>False if the time must first be looked up with <see cref="LookUpPendingAsync"/>.</returns>
    public bool TryResolve(EventRecordReader reader)
    {
        var origin = reader.Origin;
        if (!origin.IsTimeCorrected && (origin.SentAtUs is null || _times.Count + _pending.Count == 0))
            return true;
        var id = (origin.Tenant, origin.EventId);
        if (_times.TryGetValue(id, out var occurredAtUs))
        {
            reader.SetCorrectedTime(occurredAtUs);
            return true;
        }
        if (origin.IsTimeCorrected)
            _pending.TryAdd(id, origin.OccurredAtUs);
        return !_pending.ContainsKey(id);
    }

    /// <summary>Looks up the times that <see cref="TryResolve"/> didn't find in the cache.</summary>
    /// <param name="from">The offset at which the batch begins.</param>
    public async Task LookUpPendingAsync(long from, CancellationToken cancellationToken)
    {
        if (_times.Count + _pending.Count > MaxCachedTimes)
            ClearCache(from);
        await LoadStoredTimesAsync(cancellationToken);
        if (!_hasWaited && _pending.Keys.Any(id => !_times.ContainsKey(id)))
        {
            await WaitForCatchUpAsync(cancellationToken);
            _hasWaited = true;
            await LoadStoredTimesAsync(cancellationToken);
        }
        // If an event isn't stored yet, this copy is the first, and events-postgres will compute the same time for it.
        foreach (var (id, occurredAtUs) in _pending)
            _times.TryAdd(id, occurredAtUs);
    }

    /// <summary>
    /// Reloads the cached times, which may change when another revision becomes live. No entry is removed, because only
    /// the cache can recognize a copy whose clock no longer looks wrong.
    /// </summary>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        if (_times.Count == 0)
            return;
        foreach (var (id, occurredAtUs) in await postgres.ReadTimesAsync([.. _times.Keys], cancellationToken))
            _times[id] = occurredAtUs;
    }

    /// <param name="from">The offset at which the next batch begins.</param>
    void ClearCache(long from)
    {
        _times.Clear();
        (_cachedFromOffset, _hasWaited) = (from, false);
    }

    /// <summary>
    /// Waits for events-postgres to reach the cached range. The wait is short, because this batch holds one of the few
    /// batch permits.
    /// </summary>
    async Task WaitForCatchUpAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CatchUpTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await postgres.WaitUntilPassedAsync(partition, _cachedFromOffset, CatchUpTimeout, clock, linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Fall back to the time that was computed from the record itself.
        }
    }

    async Task LoadStoredTimesAsync(CancellationToken cancellationToken)
    {
        var ids = _pending.Keys.Where(id => !_times.ContainsKey(id)).ToList();
        if (ids.Count == 0)
            return;
        foreach (var (id, occurredAtUs) in await postgres.ReadTimesAsync(ids, cancellationToken))
            _times.Add(id, occurredAtUs);
    }
}
