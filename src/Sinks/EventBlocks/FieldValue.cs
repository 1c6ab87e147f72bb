namespace Pipeline.Sinks.EventBlocks;

/// <summary>The value of a key in one event.</summary>
/// <param name="Text">A string, or the exact text of a number that is too large for a double to identify it.</param>
/// <param name="Position">The value's start in the event's data, or its event's row in a block.</param>
readonly record struct FieldValue(JsonTokenType Kind, double Number, string? Text, int Position)
{
    /// <summary>A longer text is cut here, and ends with an ellipsis.</summary>
    const int TextCharactersMax = 256;

    /// <summary>Larger numbers are texts, and smaller ones are 0. PostgreSQL fails if a sum or mean is out of range.</summary>
    const double MagnitudeMax = 1e280,
        MagnitudeMin = 1e-280;

    /// <summary>Below this, integers are exact, and .NET and PostgreSQL write the same digits.</summary>
    const double PlainMagnitudeMax = 1e15;

    /// <summary>Integers up to this length keep their digits, so that large ids stay distinct as groups.</summary>
    const int IntegerDigitsMax = 40;

    /// <summary>The text of a string or a number. Equal numbers have equal texts.</summary>
    public string? Label => Text ?? (Kind == JsonTokenType.Number ? Format(Number) : null);

    public static string Format(double number) => number.ToString(CultureInfo.InvariantCulture);

    public static FieldValue Of(string text, int position) => new(JsonTokenType.String, double.NaN, text, position);

    /// <summary>A number, or for NaN, no value.</summary>
    public static FieldValue? Of(double number, int position) =>
        double.IsNaN(number) ? null : Of(number, position, digits: null);

    /// <summary>Reads the reader's current token.</summary>
    public static FieldValue Read(ref Utf8JsonReader reader, int position)
    {
        if (reader.TokenType == JsonTokenType.String)
            return Of(reader.GetString()!, position);
        if (reader.TokenType != JsonTokenType.Number)
            return new(reader.TokenType, double.NaN, null, position);
        var token = reader.ValueSpan;
        var isLongInteger = token.Length is > 15 and <= IntegerDigitsMax && !token.ContainsAny(".eE"u8);
        return Of(JsonNumbers.ToDouble(token), position, isLongInteger ? Encoding.ASCII.GetString(token) : null);
    }

    static FieldValue Of(double number, int position, string? digits) =>
        Math.Abs(number) switch
        {
            < MagnitudeMin => new(JsonTokenType.Number, 0, null, position),
            < PlainMagnitudeMax => new(JsonTokenType.Number, number, null, position),
            <= MagnitudeMax => new(JsonTokenType.Number, number, digits ?? Format(number), position),
            _ => Of(Format(number), position),
        };

    /// <summary>Writes an array or an object as null.</summary>
    public void Write(Utf8JsonWriter json)
    {
        if (Kind == JsonTokenType.Number && Text is not null)
            json.WriteRawValue(Text, skipInputValidation: true);
        else if (Kind == JsonTokenType.Number)
            json.WriteNumberValue(Number);
        else if (Kind is JsonTokenType.True or JsonTokenType.False)
            json.WriteBooleanValue(Kind == JsonTokenType.True);
        else
            json.WriteStringValue(Text);
    }

    public static string Shorten(string text) =>
        text.Length > TextCharactersMax && text.EnumerateRunes().Skip(TextCharactersMax).Any()
            ? $"{string.Concat(text.EnumerateRunes().Take(TextCharactersMax))}…"
            : text;
}
