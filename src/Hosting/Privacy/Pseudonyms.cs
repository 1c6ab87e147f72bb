using System.Security.Cryptography;

namespace Pipeline.Hosting.Privacy;

/// <summary>Derives a stable pseudonym from a tenant and user id. Linking it to the user requires the key.</summary>
sealed class Pseudonyms
{
    const string Prefix = "p_",
        // The base32 alphabet of RFC 4648, in lowercase.
        Digits = "abcdefghijklmnopqrstuvwxyz234567";

    const int Length = 26,
        BitsPerDigit = 5;

    readonly byte[]? _key;

    public Pseudonyms(PrivacyOptions options)
    {
        if (!options.HasPseudonyms)
            return;
        if (SecretKey.Read(options.PseudonymKey, options.PseudonymKeyFile, out var key) is { } error)
            throw new InvalidOperationException($"{PrivacyOptions.Section}:{nameof(options.PseudonymKey)} {error}");
        _key = key;
    }

    public bool IsEnabled => _key is not null;

    /// <summary>
    /// Returns the pseudonym of the normalized id. An id that already looks like a pseudonym is hashed too, because it
    /// is external input. The system user's id is returned unchanged.
    /// </summary>
    public string Pseudonymize(string tenant, string id)
    {
        var normalized = IdText.Normal(id);
        if (_key is null || normalized.Length == 0 || SourceIds.IsNobody(normalized))
            return id;
        Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
        HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes($"{tenant}\0{normalized}"), hash);
        Span<char> pseudonym = stackalloc char[Prefix.Length + Length];
        Prefix.CopyTo(pseudonym);
        for (var i = 0; i < Length; i++)
        {
            var (byteIndex, shift) = Math.DivRem(i * BitsPerDigit, 8);
            var bits = ((hash[byteIndex] << 8) | hash[byteIndex + 1]) >> (16 - BitsPerDigit - shift);
            pseudonym[Prefix.Length + i] = Digits[bits & ((1 << BitsPerDigit) - 1)];
        }
        return new string(pseudonym);
    }

    /// <summary>Pseudonymizes an id from a query, unless it is already a pseudonym, copied from a response.</summary>
    public string ForLookup(string tenant, string id) =>
        id.Length == Prefix.Length + Length
        && id.StartsWith(Prefix, StringComparison.Ordinal)
        && id.AsSpan(Prefix.Length).IndexOfAnyExcept(Digits) < 0
            ? id
            : Pseudonymize(tenant, id);

    /// <summary>
    /// Returns the user's pseudonym, or null if it equals the id. Events from before pseudonyms were enabled are stored
    /// under the original id, and later events under the pseudonym.
    /// </summary>
    public string? AlternateId(string tenant, string? id) =>
        id is not null && Pseudonymize(tenant, id) is var pseudonym && pseudonym != id ? pseudonym : null;

    /// <summary>Returns every id under which a user's records may be stored.</summary>
    public string[] StoredIds(string tenant, string id) =>
        [.. new[] { id, IdText.Normal(id), Pseudonymize(tenant, id) }.Distinct()];

    /// <summary>Pseudonymizes the user ids in <c>input.events</c> of each analysis job.</summary>
    /// <returns>The input if it has no such id or is invalid JSON. Invalid JSON is reported when a job runs.</returns>
    public ReadOnlyMemory<byte> ApplyToAnalysisJobs(string tenant, ReadOnlyMemory<byte> jobs)
    {
        if (
            _key is null
            || (
                jobs.Span.IndexOf("user_id"u8) < 0
                && jobs.Span.IndexOf("\"filter\""u8) < 0
                && jobs.Span.IndexOf("\"share\""u8) < 0
            )
        )
            return jobs;
        try
        {
            return new JsonRedactor(this, tenant, PersonFields.InAnalysisJobs).Write(jobs.Span);
        }
        catch (JsonException)
        {
            return jobs;
        }
    }
}
