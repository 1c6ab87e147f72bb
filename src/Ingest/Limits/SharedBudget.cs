namespace Pipeline.Ingest.Limits;

/// <summary>
/// A token bucket that the users of one API key share. When it is empty, only users who have taken less than an equal
/// share may continue, so one faulty browser tab can't block other users.
/// </summary>
/// <param name="perSecond">The refill rate in tokens per second.</param>
/// <param name="capacity">The maximum burst size.</param>
sealed class SharedBudget(double perSecond, double capacity, TimeProvider clock)
{
    /// <summary>Caps total use at this multiple of the capacity, because each new user gets another share.</summary>
    const int SharedMax = 2;

    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    readonly Lock _sync = new();
    readonly Dictionary<string, double> _users = new(StringComparer.Ordinal);
    double _taken;
    long _at = clock.GetTimestamp();

    public double Capacity => capacity;

    /// <summary>The number of tokens that any user may take.</summary>
    public double Left
    {
        get
        {
            lock (_sync)
            {
                Refill();
                return Math.Max(0, capacity - _taken);
            }
        }
    }

    /// <summary>Returns how long a user who has exceeded their share must wait for this many tokens.</summary>
    public TimeSpan Until(double amount)
    {
        lock (_sync)
        {
            Refill();
            return TimeSpan.FromSeconds(Math.Max(0, (_taken + Math.Min(amount, capacity) - capacity) / perSecond));
        }
    }

    /// <summary>Takes the whole amount, or takes nothing and returns false.</summary>
    public bool TryTake(string user, double amount)
    {
        lock (_sync)
        {
            Refill();
            var own = _users.GetValueOrDefault(user);
            var share = capacity / (_users.Count + (own > 0 ? 0 : 1));
            // An amount above the capacity is allowed when the bucket is full. Otherwise it could never be taken.
            var isRoom = _taken + Math.Min(amount, capacity) <= capacity;
            if (!isRoom && (own + amount > share || _taken + amount > SharedMax * capacity))
                return false;
            _taken += amount;
            _users[user] = own + amount;
            return true;
        }
    }

    /// <summary>Puts unused tokens back into the bucket.</summary>
    public void Return(string user, double amount)
    {
        lock (_sync)
        {
            _taken = Math.Max(0, _taken - amount);
            if (_users.TryGetValue(user, out var own))
                _users[user] = Math.Max(0, own - amount);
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
                return _taken <= 0;
            }
        }
    }

    void Refill()
    {
        var now = clock.GetTimestamp();
        var elapsed = clock.GetElapsedTime(_at, now);
        // Limit how often this runs, because it iterates over all users.
        if (elapsed < Step)
            return;
        var refilled = elapsed.TotalSeconds * perSecond;
        _at = now;
        _taken = Math.Max(0, _taken - refilled);
        if (_users.Count == 0)
            return;
        var each = refilled / _users.Count;
        foreach (var (user, own) in _users)
        {
            // One user's usage can't exceed the total usage.
            var left = Math.Min(own - each, _taken);
            // Dictionary allows updating and removing entries during enumeration.
            if (left > 0)
                _users[user] = left;
            else
                _users.Remove(user);
        }
    }
}
