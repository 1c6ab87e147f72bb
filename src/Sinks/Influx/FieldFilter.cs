using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Pipeline.Sinks.Influx;

/// <param name="Room">How many more fields the tenant can create.</param>
/// <param name="ReadAt">A timestamp of <see cref="TimeProvider"/>.</param>
sealed record AdmittedFields(HashSet<long> Hashes, int Room, long ReadAt);

/// <summary>Lets only admitted custom fields into the points of one batch, and collects the others for admission.</summary>
sealed class FieldFilter(IReadOnlyDictionary<string, AdmittedFields> tenants, TimeProvider clock)
{
    /// <summary>An event with more new fields creates none, so that it can't use up its tenant's limit.</summary>
    public const int NewPerEventMax = 100;

    /// <summary>While fields are left out, this is how often to check whether another process has admitted them.</summary>
    static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(10);

    const int CachedNameBytesMax = 100;

    static readonly AdmittedFields NotRead = new([], int.MaxValue, 0);

    readonly List<long> _new = [];

    /// <summary>The hashes of admitted names, because SHA-256 would cost more than the rest of a point.</summary>
    readonly (byte[]? Name, long Hash)[] _cache = new (byte[]?, long)[1024];
    AdmittedFields _admitted = NotRead;

    /// <summary>By tenant, the number of fields that were known to be admitted, and the fields to admit.</summary>
    public Dictionary<string, (int Known, HashSet<long> Wanted)> Requests { get; } = [];

    /// <summary>The tenant of each point that lacks a field.</summary>
    public List<string> LimitedTenants { get; } = [];

    /// <summary>A weaker hash would let a sender invent any number of names that match an admitted one.</summary>
    public static long Hash(ReadOnlySpan<byte> name)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(name, hash);
        return BinaryPrimitives.ReadInt64BigEndian(hash);
    }

    public void Clear()
    {
        Requests.Clear();
        LimitedTenants.Clear();
    }

    public void BeginPoint(string tenant)
    {
        _new.Clear();
        _admitted = tenants.GetValueOrDefault(tenant, NotRead);
    }

    public bool Allows(ReadOnlySpan<byte> name)
    {
        var code = new HashCode();
        code.AddBytes(name);
        ref var cached = ref _cache[(uint)code.ToHashCode() % _cache.Length];
        var isCached = cached.Name is not null && name.SequenceEqual(cached.Name);
        var hash = isCached ? cached.Hash : Hash(name);
        if (_admitted.Hashes.Contains(hash))
        {
            if (cached.Name is null && name.Length <= CachedNameBytesMax)
                cached = (name.ToArray(), hash);
            return true;
        }
        if (_new.Count <= NewPerEventMax)
            _new.Add(hash);
        return false;
    }

    public void EndPoint(string tenant)
    {
        if (_new.Count == 0)
            return;
        LimitedTenants.Add(tenant);
        var mayCreate = _admitted.Room > 0 && _new.Count <= NewPerEventMax;
        if (!mayCreate && _admitted != NotRead && clock.GetElapsedTime(_admitted.ReadAt) < RefreshInterval)
            return;
        if (!Requests.TryGetValue(tenant, out var request))
            Requests[tenant] = request = (_admitted.Hashes.Count, []);
        if (mayCreate && request.Wanted.Count < _admitted.Room)
            request.Wanted.UnionWith(_new);
    }
}
