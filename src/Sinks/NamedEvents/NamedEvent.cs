using Pipeline.Hosting.Http;

namespace Pipeline.Sinks.NamedEvents;

/// <summary>An event that can be queried by name: a custom event, or an interaction that isn't a heartbeat.</summary>
/// <param name="NameField">The field of <paramref name="Data"/> that holds the name.</param>
/// <param name="Data">The JSON of <c>data</c>. It may refer to pooled memory.</param>
sealed record NamedEvent(string Name, DataField NameField, ArraySegment<byte> Data)
{
    /// <summary>A longer text is cut here, and ends with an ellipsis.</summary>
    public const int TextCharactersMax = 256;

    /// <summary>Larger numbers are texts, and smaller ones are 0. PostgreSQL fails if a sum or mean is out of range.</summary>
    const double MagnitudeMax = 1e280,
        MagnitudeMin = 1e-280;

    /// <summary>Integers up to this length keep their digits, so that large ids stay distinct as groups.</summary>
    const int IntegerDigitsMax = 40;

    /// <summary>Reads the top-level fields that aren't null. If a field is repeated, its last value counts.</summary>
    /// <returns>Each field's token type, and the text of a number or string. Equal numbers have equal texts.</returns>
    public Dictionary<string, (JsonTokenType Kind, string? Text)> ReadFields()
    {
        Dictionary<string, (JsonTokenType, string?)> fields = [];
        var reader = new Utf8JsonReader(Data, EventParser.ReaderOptions);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            reader.Read();
            if (reader.TokenType == JsonTokenType.Null)
                fields.Remove(name);
            else if (name != NameField.Name() && IdRules.IsValid(name))
                fields[name] = reader.TokenType switch
                {
                    JsonTokenType.Number => ReadNumber(reader.ValueSpan),
                    JsonTokenType.String => (JsonTokenType.String, Shorten(reader.GetString()!)),
                    var kind => (kind, null),
                };
            reader.Skip();
        }
        return fields;
    }

    public static string Shorten(string text) =>
        text.Length > TextCharactersMax && text.EnumerateRunes().Skip(TextCharactersMax).Any()
            ? $"{string.Concat(text.EnumerateRunes().Take(TextCharactersMax))}…"
            : text;

    static (JsonTokenType, string) ReadNumber(ReadOnlySpan<byte> token)
    {
        var number = JsonNumbers.ToDouble(token);
        var text =
            Math.Abs(number) < MagnitudeMin ? "0"
            : token.Length <= IntegerDigitsMax && !token.ContainsAny(".eE"u8) ? Encoding.ASCII.GetString(token)
            : number.ToString(CultureInfo.InvariantCulture);
        return (Math.Abs(number) <= MagnitudeMax ? JsonTokenType.Number : JsonTokenType.String, text);
    }
}
