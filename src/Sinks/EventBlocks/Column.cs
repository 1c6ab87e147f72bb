using System.Runtime.InteropServices;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>One key's values, with an array element for each event of the block.</summary>
/// <param name="Numbers">NaN where the value isn't a number. Null if none is.</param>
/// <param name="Codes">
/// A constant of this class, or from <see cref="FirstText"/> on, one of the texts. A number has a code only if it has an
/// exact text. Null if no value has a code.
/// </param>
sealed record Column(double[]? Numbers, short[]? Codes, string[] Texts)
{
    public const short None = 0,
        ArrayOrObject = 1,
        False = 2,
        True = 3,
        FirstText = 4;

    public static readonly Column Empty = new(null, null, []);

    public static Column Of(List<FieldValue> values, int events)
    {
        double[]? numbers = null;
        short[]? codes = null;
        // A number's text and an equal string get different codes, because only the string can be hidden.
        Dictionary<string, short> strings = [],
            digits = [];
        List<string> texts = [];
        foreach (var (kind, number, text, row) in values)
        {
            if (kind == JsonTokenType.Number)
            {
                if (numbers is null)
                    Array.Fill(numbers = GC.AllocateUninitializedArray<double>(events), double.NaN);
                numbers[row] = number;
                if (text is null)
                    continue;
            }
            (codes ??= new short[events])[row] =
                text is not null ? GetCode(kind == JsonTokenType.Number ? digits : strings, text)
                : kind == JsonTokenType.True ? True
                : kind == JsonTokenType.False ? False
                : ArrayOrObject;
        }
        return new(numbers, codes, [.. texts]);

        short GetCode(Dictionary<string, short> known, string text)
        {
            ref var code = ref CollectionsMarshal.GetValueRefOrAddDefault(known, text, out var exists);
            if (!exists)
            {
                code = (short)(FirstText + texts.Count);
                texts.Add(text);
            }
            return code;
        }
    }

    /// <returns>A value of the kind <see cref="JsonTokenType.None"/> if the event has none.</returns>
    public FieldValue this[int row]
    {
        get
        {
            var (number, code) = (Numbers?[row] ?? double.NaN, Codes?[row] ?? None);
            var kind = code switch
            {
                _ when !double.IsNaN(number) => JsonTokenType.Number,
                None => JsonTokenType.None,
                ArrayOrObject => JsonTokenType.Null,
                False => JsonTokenType.False,
                True => JsonTokenType.True,
                _ => JsonTokenType.String,
            };
            return new(kind, number, code >= FirstText ? Texts[code - FirstText] : null, row);
        }
    }

    /// <summary>Reads the columns <c>numbers</c>, <c>codes</c> and <c>texts</c> of <c>event_columns</c>.</summary>
    public static Column Read(NpgsqlDataReader reader, int first) =>
        new(
            reader.IsDBNull(first) ? null : reader.GetFieldValue<double[]>(first),
            reader.IsDBNull(first + 1) ? null : reader.GetFieldValue<short[]>(first + 1),
            reader.IsDBNull(first + 2) ? [] : reader.GetFieldValue<string[]>(first + 2)
        );
}
