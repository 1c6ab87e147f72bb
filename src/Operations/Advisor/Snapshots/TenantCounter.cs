namespace Pipeline.Operations.Advisor.Snapshots;

/// <summary>Counts events by tenant. The metrics can't, because a label for each tenant would have no bound.</summary>
sealed class TenantCounter
{
    const int TenantsMax = 10_000;

    readonly Lock _sync = new();
    readonly Dictionary<string, long> _events = [];
    long _all;

    public void Add(string tenant, long events)
    {
        lock (_sync)
        {
            _all += events;
            if (_events.TryGetValue(tenant, out var count) || _events.Count < TenantsMax)
                _events[tenant] = count + events;
        }
    }

    /// <returns>The counts since the last call, or null if there were no events.</returns>
    public TenantLoad? Take()
    {
        lock (_sync)
        {
            if (_all == 0)
                return null;
            var top = _events.MaxBy(tenant => tenant.Value);
            var load = new TenantLoad(top.Key, top.Value, _all);
            _events.Clear();
            _all = 0;
            return load;
        }
    }
}
