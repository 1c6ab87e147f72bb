using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Security.Cryptography;

namespace Pipeline.Hosting.Access;

/// <summary>Caches the active API keys, so that clients can authenticate while PostgreSQL is unavailable.</summary>
sealed class KnownKeys(TimeProvider clock)
{
    static readonly byte[] DummyHash = new byte[SHA256.HashSizeInBytes];

    readonly ConcurrentDictionary<string, DateTime> _lastUsed = new(StringComparer.Ordinal);
    volatile FrozenDictionary<string, AccessKey>? _keys;

    /// <summary>Whether the keys have been loaded. Until then, no key can be rejected as invalid.</summary>
    public bool AreRead => _keys is not null;

    public bool Has(string id) => _keys?.ContainsKey(id) == true;

    public void Replace(IEnumerable<AccessKey> keys) =>
        _keys = keys.ToFrozenDictionary(k => k.Id, StringComparer.Ordinal);

    /// <param name="text">The full key that the caller sent.</param>
    /// <returns>Null if the key is unknown or has expired.</returns>
    public AccessKey? Find(string text)
    {
        var key = NewKeyText.IdOf(text) is { } id ? _keys?.GetValueOrDefault(id) : null;
        // Compare even if the id is unknown, so that the check takes the same time.
        var hashMatches = CryptographicOperations.FixedTimeEquals(NewKeyText.HashOf(text), key?.Hash ?? DummyHash);
        var now = clock.GetUtcNow().UtcDateTime;
        if (key is null || !hashMatches || key.ExpiresAt <= now)
            return null;
        _lastUsed[key.Id] = now;
        return key;
    }

    /// <summary>Returns and clears the last-used times of the keys that were used since the previous call.</summary>
    public IReadOnlyDictionary<string, DateTime> TakeUsed()
    {
        var used = new Dictionary<string, DateTime>(StringComparer.Ordinal);
        foreach (var id in _lastUsed.Keys)
            if (_lastUsed.TryRemove(id, out var at))
                used[id] = at;
        return used;
    }

    /// <summary>Restores last-used times that couldn't be saved, so that the next attempt includes them.</summary>
    public void PutBack(IReadOnlyDictionary<string, DateTime> used)
    {
        foreach (var (id, at) in used)
            _lastUsed.TryAdd(id, at);
    }
}
