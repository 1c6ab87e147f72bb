namespace Pipeline.Contracts.Analysis;

/// <summary>Reads a JSON object's fields and rejects duplicates. Errors include the JSON Pointer.</summary>
sealed class JsonFields(string path)
{
    readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    string _name = "";

    string CurrentPath => GetPath(_name);

    public string GetPath(string name) => $"{path}/{Escape(name)}";

    public static AnalysisException Invalid(string path, string message) =>
        new(new AnalysisFault(AnalysisFaultCode.InvalidRequest, message, path));

    public AnalysisException InvalidValue(string expected) =>
        Invalid(CurrentPath, $"{NearNames.Shown(_name)} must be {expected}.");

    public AnalysisException UnknownField(string validFields) =>
        Invalid(CurrentPath, $"Unknown field. Valid fields: {validFields}.");

    public void ExpectObject(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
            throw Invalid(
                path,
                path.Length == 0
                    ? "The request must be a JSON object."
                    : $"{path[(path.LastIndexOf('/') + 1)..]} must be an object."
            );
    }

    /// <returns>False if the value is null, which is treated as absent.</returns>
    public bool ExpectObjectOrNull(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.Null)
            return false;
        ExpectObject(ref reader);
        return true;
    }

    /// <summary>Moves to the next field's value. Returns false at the end of the object.</summary>
    public bool MoveNext(ref Utf8JsonReader reader, out string name)
    {
        name = "";
        reader.Read();
        if (reader.TokenType == JsonTokenType.EndObject)
            return false;
        name = _name = reader.GetString()!;
        if (!_seen.Add(name))
            throw Invalid(CurrentPath, "This field is given twice.");
        reader.Read();
        return true;
    }

    /// <summary>Reads null or a non-empty string without control characters. The limit is in code points.</summary>
    public string? ReadString(ref Utf8JsonReader reader, int maxCharacters)
    {
        if (reader.TokenType == JsonTokenType.Null)
            return null;
        if (reader.TokenType != JsonTokenType.String)
            throw InvalidValue("a string");
        var text = reader.GetString()!;
        var runes = text.EnumerateRunes().Count();
        return runes == 0 || runes > maxCharacters || text.Any(char.IsControl)
            ? throw InvalidValue($"a string of 1 to {maxCharacters} characters without control characters")
            : text;
    }

    public bool ReadBoolean(ref Utf8JsonReader reader) =>
        reader.TokenType is JsonTokenType.True or JsonTokenType.False
            ? reader.GetBoolean()
            : throw InvalidValue("true or false");

    public double ReadDouble(ref Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.Number
        && JsonNumbers.ToDouble(reader.ValueSpan) is var number
        && double.IsFinite(number)
            ? number
            : throw InvalidValue("a number");

    /// <summary>Reads null or an object, without validating its fields.</summary>
    public JsonElement? ReadObject(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.Null)
            return null;
        return reader.TokenType == JsonTokenType.StartObject
            ? JsonElement.ParseValue(ref reader)
            : throw InvalidValue("an object");
    }

    /// <summary>The range of <see cref="DateTimeOffset"/>. A UTC offset can push a valid time outside it.</summary>
    static readonly long MinTimeUs = DateTimeOffset.MinValue.ToUnixUs(),
        MaxTimeUs = DateTimeOffset.MaxValue.ToUnixUs();

    public DateTimeOffset? ReadTime(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.Null)
            return null;
        return
            reader.TokenType == JsonTokenType.String
            && !reader.ValueIsEscaped
            && Rfc3339.TryParse(reader.ValueSpan, out var us)
            && us >= MinTimeUs
            && us < MaxTimeUs
            ? DateTimeOffset.UnixEpoch.AddMicroseconds(us)
            : throw InvalidValue(
                "a date such as 2024-01-01, or an RFC 3339 time with an offset such as 2024-01-01T00:00:00Z"
            );
    }

    /// <returns>Null unless the value has the format yyyy-MM-dd.</returns>
    public static DateOnly? ReadDateOrNull(ref Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.String
        && DateOnly.TryParseExact(reader.GetString(), "yyyy-MM-dd", CultureInfo.InvariantCulture, default, out var date)
            ? date
            : null;

    public int? ReadInt32(ref Utf8JsonReader reader, int min, int max) =>
        reader.TokenType == JsonTokenType.Null ? null
        : reader.TokenType == JsonTokenType.Number
        && reader.TryGetInt32(out var number)
        && number >= min
        && number <= max
            ? number
        : throw InvalidValue($"a whole number from {min} to {max}");

    static string Escape(string name) =>
        NearNames.Shown(name).Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);
}
