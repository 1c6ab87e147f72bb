using Pipeline.Sinks.Offsets;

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
/// <param name="start">The offset at which this owner started to read the partition.</param>
sealed class CorrectedTimes(EventsPostgresState postgres, TimeProvider clock, ConsumerPartition log, long start)
{
    const int RememberedMax = 10_000;

    /// <summary>Limits the wait for events-postgres, so that its lag can't block writes to InfluxDB.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    readonly Dictionary<(string Tenant, Guid EventId), long> _times = [];

    /// <summary>The events whose time must be looked up, each with the time of its first copy in this batch.</summary>
    readonly Dictionary<(string Tenant, Guid EventId), long> _asked = [];

    /// <summary>The cache contains all corrected events from this offset on.</summary>
    long _since = start;

    /// <summary>Whether the wait for events-postgres to reach <see cref="_since"/> is over.</summary>
    bool _isPassed;

    /// <summary>Clears the pending lookups, which may be left over from a failed attempt at the same batch.</summary>
    public void Begin() => _asked.Clear();

    /// <summary>Sets the current event's time to that of its first copy, if necessary.</summary>
    /// <returns>False if the time must first be looked up with <see cref="FindAsync"/>.</returns>
    public bool TryResolve(EventRecord record)
    {
        var origin = record.Origin;
        if (!origin.Corrected && (origin.SentAtUs is null || _times.Count + _asked.Count == 0))
            return true;
        var id = (origin.Tenant, origin.EventId);
        if (_times.TryGetValue(id, out var occurredAtUs))
        {
            record.TakeTime(occurredAtUs);
            return true;
        }
        if (origin.Corrected)
            _asked.TryAdd(id, origin.OccurredAtUs);
        return !_asked.ContainsKey(id);
    }

    /// <summary>Looks up the times that <see cref="TryResolve"/> didn't find in the cache.</summary>
    /// <param name="from">The offset at which the batch begins.</param>
    public async Task FindAsync(long from, CancellationToken stop)
    {
        if (_times.Count + _asked.Count > RememberedMax)
            Forget(from);
        await AskAsync(stop);
        if (!_isPassed && _asked.Keys.Any(id => !_times.ContainsKey(id)))
        {
            await PassedAsync(stop);
            _isPassed = true;
            await AskAsync(stop);
        }
        // If an event isn't stored yet, this copy is the first, and events-postgres will compute the same time for it.
        foreach (var (id, occurredAtUs) in _asked)
            _times.TryAdd(id, occurredAtUs);
    }

    /// <summary>
    /// Reloads the cached times, which may change when another revision becomes live. No entry is removed, because only
    /// the cache can recognize a copy whose clock no longer looks wrong.
    /// </summary>
    public async Task RenewAsync(CancellationToken stop)
    {
        if (_times.Count == 0)
            return;
        foreach (var (id, occurredAtUs) in await postgres.TimesAsync([.. _times.Keys], stop))
            _times[id] = occurredAtUs;
    }

    /// <param name="from">The offset at which the next batch begins.</param>
    void Forget(long from)
    {
        _times.Clear();
        (_since, _isPassed) = (from, false);
    }

    /// <summary>
    /// Waits briefly for events-postgres to reach the cached range. It doesn't wait for a whole backlog, because the
    /// batch holds one of the few batch permits.
    /// </summary>
    async Task PassedAsync(CancellationToken stop)
    {
        using var late = new CancellationTokenSource(Patience, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        try
        {
            await postgres.PassedAsync(log, _since, Patience, clock, either.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // Fall back to the time that was computed from the record itself.
        }
    }

    async Task AskAsync(CancellationToken stop)
    {
        var ids = _asked.Keys.Where(id => !_times.ContainsKey(id)).ToList();
        if (ids.Count == 0)
            return;
        foreach (var (id, occurredAtUs) in await postgres.TimesAsync(ids, stop))
            _times.Add(id, occurredAtUs);
    }
}
