using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Unicode;

namespace Pipeline.Sinks.Envelopes;

/// <summary>
/// The top-level members of a JSON object, as ranges of its bytes. Unlike <see cref="JsonDocument"/>, it reads deeply
/// nested JSON in linear time, so only the event needs a depth limit, not its envelope.
/// </summary>
sealed class JsonMembers
{
    readonly byte[] _json;
    readonly OrderedDictionary<string, Member> _members = [];

    JsonMembers(byte[] json) => _json = json;

    /// <param name="Whole">The name, the colon and the value.</param>
    readonly record struct Member(JsonTokenType Kind, Range Whole, Range Value);

    /// <returns>Null unless the bytes are exactly one JSON object whose members have different names.</returns>
    public static JsonMembers? Read(byte[] json)
    {
        var text = TrimStart(json);
        if (text is not [(byte)'{', ..] || !Utf8.IsValid(text))
            return null;
        var (result, offset) = (new JsonMembers(json), json.Length - text.Length);
        var reader = new Utf8JsonReader(text, EventParser.ReaderOptions);
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var (name, nameStart) = (reader.GetString()!, offset + (int)reader.TokenStartIndex);
                reader.Read();
                var (kind, start) = (reader.TokenType, offset + (int)reader.TokenStartIndex);
                reader.Skip();
                var end = offset + (int)reader.BytesConsumed;
                if (!result._members.TryAdd(name, new Member(kind, nameStart..end, start..end)))
                    return null;
            }
            return reader.Read() ? null : result;
        }
        // GetString throws InvalidOperationException for an unpaired surrogate.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Skips a byte order mark and white space.</summary>
    public static ReadOnlySpan<byte> TrimStart(ReadOnlySpan<byte> json) =>
        (json.StartsWith(Encoding.UTF8.Preamble) ? json[Encoding.UTF8.Preamble.Length..] : json).TrimStart(" \t\r\n"u8);

    public bool Has(string name) => _members.ContainsKey(name);

    public JsonTokenType GetKind(string name) => _members.GetValueOrDefault(name).Kind;

    /// <returns>The text of a string or a number, otherwise null.</returns>
    public string? GetText(string name)
    {
        var raw = GetRaw(name);
        if (GetKind(name) == JsonTokenType.Number)
            return Encoding.ASCII.GetString(raw);
        if (GetKind(name) != JsonTokenType.String)
            return null;
        var reader = new Utf8JsonReader(raw);
        reader.Read();
        try
        {
            return reader.GetString();
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the member's JSON, or its decoded text if it is a string. The result is empty if the member is null or
    /// absent.
    /// </summary>
    public byte[] GetContent(string name) =>
        GetKind(name) == JsonTokenType.Null ? []
        : GetText(name) is { } text ? Encoding.UTF8.GetBytes(text)
        : GetRaw(name).ToArray();

    /// <summary>Like <see cref="GetContent"/>, but decoded if it is valid Base64.</summary>
    public byte[] DecodeBase64(string name)
    {
        var text = GetContent(name);
        var decoded = new byte[text.Length];
        var status = System.Buffers.Text.Base64.DecodeFromUtf8(text, decoded, out _, out var length);
        return status == OperationStatus.Done ? decoded[..length] : text;
    }

    /// <summary>Returns the object's JSON, with defaults for members that are absent, null or empty.</summary>
    public byte[] WithDefaults(IEnumerable<(string Name, string Value)> defaults)
    {
        var added = defaults
            .Where(d => !Has(d.Name) || GetKind(d.Name) == JsonTokenType.Null || GetRaw(d.Name).SequenceEqual("\"\""u8))
            .ToList();
        if (added.Count == 0)
            return _json;
        var json = new ArrayBufferWriter<byte>(_json.Length + 128);
        foreach (var (name, value) in added)
        {
            var escaped = JsonEncodedText.Encode(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
            Encoding.UTF8.GetBytes($"{(json.WrittenCount == 0 ? '{' : ',')}\"{name}\":\"{escaped}\"", json);
        }
        foreach (var (_, member) in _members.Where(m => !added.Exists(d => d.Name == m.Key)))
        {
            json.Write(","u8);
            json.Write<byte>(_json.AsSpan(member.Whole));
        }
        json.Write("}"u8);
        return json.WrittenSpan.ToArray();
    }

    ReadOnlySpan<byte> GetRaw(string name) => _json.AsSpan(_members.GetValueOrDefault(name).Value);
}
