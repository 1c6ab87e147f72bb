using System.Buffers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Pipeline.Analysis.Cache;

readonly record struct CacheStatistics(int Entries, long Bytes, long Hits, long Misses, long Evicted);

/// <summary>
/// An in-memory cache of results by tenant, algorithm, version, parameters and input. It is limited in bytes, evicts
/// the least recently used results first, and expires each after a fixed time. Algorithms that use random numbers have
/// their seed among the parameters, so a cached result equals a recomputed one.
/// </summary>
sealed class ResultCache(AnalysisSettings settings, TimeProvider clock)
{
    /// <summary>The estimated size of an entry without its result.</summary>
    const int EntryOverheadBytes = 200;

    readonly Lock _sync = new();
    readonly Dictionary<CacheKey, LinkedListNode<Entry>> _entries = [];
    readonly LinkedList<Entry> _lruList = new();
    long _bytes,
        _hits,
        _misses,
        _evicted;

    sealed record Entry(CacheKey Key, string Algorithm, ReadOnlyMemory<byte> Result, DateTimeOffset ExpiresAt)
    {
        public long Bytes => EntryOverheadBytes + Result.Length;
    }

    public CacheStatistics Statistics
    {
        get
        {
            lock (_sync)
                return new CacheStatistics(_entries.Count, _bytes, _hits, _misses, _evicted);
        }
    }

    /// <summary>Whether a call is expensive enough to be cached.</summary>
    public bool ShouldCache(AlgorithmDescription algorithm, long valueCount) =>
        settings.CacheBytesMax > 0 && algorithm.Cost.Estimate(valueCount) >= settings.CacheFrom;

    public ReadOnlyMemory<byte>? Find(CacheKey key)
    {
        lock (_sync)
        {
            if (_entries.TryGetValue(key, out var node))
            {
                if (node.Value.ExpiresAt > clock.GetUtcNow())
                {
                    _hits++;
                    _lruList.Remove(node);
                    _lruList.AddFirst(node);
                    return node.Value.Result;
                }
                Remove(node);
            }
            _misses++;
            return null;
        }
    }

    public void Add(CacheKey key, string algorithm, ReadOnlyMemory<byte> result)
    {
        var entry = new Entry(key, algorithm, result, clock.GetUtcNow() + settings.CacheFor);
        // One large result must not evict all the others.
        if (entry.Bytes > settings.CacheBytesMax / 4)
            return;
        lock (_sync)
        {
            if (_entries.TryGetValue(key, out var existing))
                Remove(existing);
            while (_bytes + entry.Bytes > settings.CacheBytesMax)
            {
                Remove(_lruList.Last!);
                _evicted++;
            }
            _entries[key] = _lruList.AddFirst(entry);
            _bytes += entry.Bytes;
        }
    }

    /// <summary>Removes the results of one algorithm, or all results if it is null.</summary>
    /// <returns>The number of results removed.</returns>
    public int Purge(string? algorithm)
    {
        lock (_sync)
        {
            var matches = _entries.Values.Where(e => algorithm is null || e.Value.Algorithm == algorithm).ToList();
            matches.ForEach(Remove);
            return matches.Count;
        }
    }

    void Remove(LinkedListNode<Entry> node)
    {
        _lruList.Remove(node);
        _entries.Remove(node.Value.Key);
        _bytes -= node.Value.Bytes;
    }
}

/// <summary>
/// A SHA-256 hash of everything that a result depends on. With a weaker hash, a caller could construct a collision and
/// read another caller's result.
/// </summary>
readonly record struct CacheKey(UInt128 High, UInt128 Low)
{
    /// <param name="tenant">Included so that a cache hit can't reveal another tenant's request.</param>
    /// <param name="engine">Identifies the engine that computes the result, and the version of its code.</param>
    public static CacheKey Create(
        string tenant,
        string engine,
        AlgorithmDescription algorithm,
        JsonElement? parameters,
        AnalysisInput? input
    )
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Add(hash, tenant);
        Add(hash, engine);
        Add(hash, algorithm.Name);
        Add(hash, algorithm.Version);
        var canonical = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(canonical))
            WriteCanonical(json, parameters ?? default);
        Add(hash, canonical.WrittenSpan);
        Add(hash, input);
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hash.GetHashAndReset(digest);
        return new CacheKey(MemoryMarshal.Read<UInt128>(digest), MemoryMarshal.Read<UInt128>(digest[16..]));
    }

    static void Add(IncrementalHash hash, AnalysisInput? input)
    {
        switch (input)
        {
            case ValuesInput values:
                Add(hash, "values");
                Add(hash, MemoryMarshal.AsBytes(values.Values.Span));
                break;
            case ColumnsInput columns:
                Add(hash, $"columns {columns.Names.Count}");
                for (var i = 0; i < columns.Names.Count; i++)
                {
                    Add(hash, columns.Names[i]);
                    Add(hash, MemoryMarshal.AsBytes(columns.Columns[i].Span));
                }
                break;
            case LabelsInput labels:
                Add(hash, "labels");
                Add(hash, labels.Digest.Span);
                break;
            case TextsInput texts:
                Add(hash, "texts");
                foreach (var text in texts.Texts)
                    Add(hash, text);
                break;
        }
    }

    static void Add(IncrementalHash hash, string text) => Add(hash, Encoding.UTF8.GetBytes(text));

    /// <summary>Adds a length prefix, so that ("ab", "c") and ("a", "bc") hash differently.</summary>
    static void Add(IncrementalHash hash, ReadOnlySpan<byte> bytes)
    {
        hash.AppendData(BitConverter.GetBytes((long)bytes.Length));
        hash.AppendData(bytes);
    }

    /// <summary>Sorts fields by name, so that the sender's order and whitespace don't matter.</summary>
    static void WriteCanonical(Utf8JsonWriter json, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Undefined:
                json.WriteNullValue();
                break;
            case JsonValueKind.Object:
                json.WriteStartObject();
                foreach (var field in value.EnumerateObject().OrderBy(f => f.Name, StringComparer.Ordinal))
                {
                    json.WritePropertyName(field.Name);
                    WriteCanonical(json, field.Value);
                }
                json.WriteEndObject();
                break;
            case JsonValueKind.Array:
                json.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                    WriteCanonical(json, item);
                json.WriteEndArray();
                break;
            default:
                value.WriteTo(json);
                break;
        }
    }
}
