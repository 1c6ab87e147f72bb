namespace Pipeline.Analysis.Gateway;

/// <summary>Hashes the fields that determine a result, so that equal requests reach the same engine's cache.</summary>
static class RequestKey
{
    // FNV-1a. A collision only sends two requests to the same engine.
    const ulong Basis = 14695981039346656037,
        Prime = 1099511628211;

    public static ulong Compute(string tenant, ReadOnlySpan<byte> json)
    {
        var hash = Add(Basis, Encoding.UTF8.GetBytes(tenant));
        var reader = new Utf8JsonReader(json.StartsWith(Encoding.UTF8.Preamble) ? json[3..] : json);
        try
        {
            while (reader.Read())
                if (reader.TokenType == JsonTokenType.PropertyName && IsIgnored(reader.ValueSpan))
                    reader.Skip();
                else
                    hash = Add(hash, reader.ValueSpan);
        }
        catch (JsonException)
        {
            // The engine reports the error.
        }
        return hash;
    }

    static bool IsIgnored(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("request_id"u8) || name.SequenceEqual("priority"u8) || name.SequenceEqual("options"u8);

    static ulong Add(ulong hash, ReadOnlySpan<byte> token)
    {
        foreach (var value in token)
            hash = (hash ^ value) * Prime;
        return hash * Prime;
    }
}
