namespace Pipeline.Hosting.Access;

/// <summary>The number of keys and tokens from one address that were rejected for the same reason.</summary>
/// <param name="Address">The client's IP address.</param>
/// <param name="Reason">The error code, such as <c>wrong_key</c>.</param>
sealed record FailedLogin(string Address, string Reason, long Count);

/// <summary>
/// Counts rejected keys and tokens by address and reason until they are written to the audit log. The number of
/// counters is limited, so a brute-force attack can't fill the memory or the log.
/// </summary>
sealed class FailedLogins
{
    /// <summary>Beyond this limit, new addresses share one counter per reason.</summary>
    const int MaxCounters = 16;

    const string OtherAddresses = "further addresses";

    readonly Lock _sync = new();
    readonly Dictionary<(string Address, string Reason), long> _counts = [];

    public void Add(FailedLogin login)
    {
        lock (_sync)
        {
            var key = (login.Address, login.Reason);
            if (!_counts.ContainsKey(key) && _counts.Keys.Count(p => p.Address != OtherAddresses) >= MaxCounters)
                key.Address = OtherAddresses;
            _counts[key] = _counts.GetValueOrDefault(key) + login.Count;
        }
    }

    /// <summary>Returns the failed logins since the last call, and resets the counts.</summary>
    public IReadOnlyList<FailedLogin> Take()
    {
        lock (_sync)
        {
            FailedLogin[] logins = [.. _counts.Select(c => new FailedLogin(c.Key.Address, c.Key.Reason, c.Value))];
            _counts.Clear();
            return logins;
        }
    }
}
