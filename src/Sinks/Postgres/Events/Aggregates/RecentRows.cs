namespace Pipeline.Sinks.Postgres.Events.Aggregates;

/// <summary>
/// A cache of the <c>activity</c> rows that a session wrote recently. It maps each key to the first offset of the batch
/// that created the row (column <c>since</c>). After a key is evicted, its events go into a second row.
/// </summary>
/// <remarks>
/// Only a partition's owner writes its rows, so a cached row exists unless an erasure has deleted it. In that case, the
/// update affects too few rows, and the batch is retried in a new session with an empty cache.
/// </remarks>
/// <param name="youngMax">
/// The size of each of the cache's two generations. It should cover one partition's combinations of user, project,
/// event type and tool in 15 minutes.
/// </param>
sealed class RecentRows(int youngMax = 4096)
{
    Dictionary<ActivityBuckets.Key, long> _young = [],
        _old = [];

    /// <summary>The entries to cache when the current transaction commits.</summary>
    readonly Dictionary<ActivityBuckets.Key, long> _noted = [];

    public void Begin() => _noted.Clear();

    /// <returns>The first offset of the batch that created the row, or null if the key isn't cached.</returns>
    public long? Find(ActivityBuckets.Key key)
    {
        if (_young.TryGetValue(key, out var since))
            return since;
        if (!_old.TryGetValue(key, out since))
            return null;
        _noted[key] = since;
        return since;
    }

    public void Note(ActivityBuckets.Key key, long since) => _noted[key] = since;

    public void Forget()
    {
        _young.Clear();
        _old.Clear();
    }

    public void Committed()
    {
        foreach (var (key, since) in _noted)
        {
            if (_young.Count >= youngMax)
                (_old, _young) = (_young, []);
            _young[key] = since;
        }
        _noted.Clear();
    }
}
