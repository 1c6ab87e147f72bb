using System.Buffers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Pipeline.Analysis.Cache;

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
