namespace Pipeline.Ingest.Limits;

/// <summary>
/// A token bucket that the users of one API key share. When it is empty, only users who have taken less than an equal
/// share may continue, so one faulty browser tab can't block other users.
/// </summary>
/// <param name="perSecond">The refill rate in tokens per second.</param>
/// <param name="capacity">The maximum burst size.</param>
sealed class FairTokenBucket(double perSecond, double capacity, TimeProvider clock)
{
    /// <summary>Caps total usage at this multiple of the capacity, because every new user gets a share.</summary>
    const int MaxOverdraftFactor = 2;

    static readonly TimeSpan RefillInterval = TimeSpan.FromMilliseconds(100);

    readonly Lock _sync = new();
    readonly Dictionary<string, double> _usageByUser = new(StringComparer.Ordinal);
    double _totalUsage;
    long _refilledAt = clock.GetTimestamp();

    public double Capacity => capacity;

    /// <summary>The number of tokens that any user may take.</summary>
    public double Available
    {
        get
        {
            lock (_sync)
            {
                Refill();
                return Math.Max(0, capacity - _totalUsage);
            }
        }
    }

    /// <summary>Returns how long a user who has exceeded their share must wait for this many tokens.</summary>
    public TimeSpan GetWaitTime(double amount)
    {
        lock (_sync)
        {
            Refill();
            return TimeSpan.FromSeconds(Math.Max(0, (_totalUsage + Math.Min(amount, capacity) - capacity) / perSecond));
        }
    }

    /// <summary>Takes the whole amount, or takes nothing and returns false.</summary>
    public bool TryTake(string user, double amount)
    {
        lock (_sync)
        {
            Refill();
            var usage = _usageByUser.GetValueOrDefault(user);
            var share = capacity / (_usageByUser.Count + (usage > 0 ? 0 : 1));
            // An amount above the capacity is allowed when the bucket is full. Otherwise it could never be taken.
            var hasTokens = _totalUsage + Math.Min(amount, capacity) <= capacity;
            if (!hasTokens && (usage + amount > share || _totalUsage + amount > MaxOverdraftFactor * capacity))
                return false;
            _totalUsage += amount;
            _usageByUser[user] = usage + amount;
            return true;
        }
    }

    public void Refund(string user, double amount)
    {
        lock (_sync)
        {
            _totalUsage = Math.Max(0, _totalUsage - amount);
            if (_usageByUser.TryGetValue(user, out var usage))
                _usageByUser[user] = Math.Max(0, usage - amount);
        }
    }

    /// <summary>Whether the bucket has refilled completely, so that it can be evicted.</summary>
    public bool IsFull
    {
        get
        {
            lock (_sync)
            {
                Refill();
                return _totalUsage <= 0;
            }
        }
    }

    void Refill()
    {
        var now = clock.GetTimestamp();
        var elapsed = clock.GetElapsedTime(_refilledAt, now);
        // Limit how often this runs, because it iterates over all users.
        if (elapsed < RefillInterval)
            return;
        var refilled = elapsed.TotalSeconds * perSecond;
        _refilledAt = now;
        _totalUsage = Math.Max(0, _totalUsage - refilled);
        if (_usageByUser.Count == 0)
            return;
        var refillPerUser = refilled / _usageByUser.Count;
        foreach (var (user, usage) in _usageByUser)
        {
            // One user's usage can't exceed the total usage.
            var newUsage = Math.Min(usage - refillPerUser, _totalUsage);
            // Dictionary allows updating and removing entries during enumeration.
            if (newUsage > 0)
                _usageByUser[user] = newUsage;
            else
                _usageByUser.Remove(user);
        }
    }
}
