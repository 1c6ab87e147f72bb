namespace Pipeline.Contracts.Events;

/// <summary>The byte range of a NaN or Infinity literal, excluding its sign.</summary>
readonly record struct NonFinitePlace(int Start, int Length);

/// <summary>Handles the NaN and Infinity literals (invalid JSON) that serializers such as Python's emit.</summary>
static class NonFinite
{
    /// <summary>Replaces each literal with a number of the same length, so that the JSON can be parsed.</summary>
    /// <returns>The positions of the replaced literals, in order.</returns>
    public static List<NonFinitePlace> Replace(Span<byte> json)
    {
        var positions = new List<NonFinitePlace>();
        for (var i = 0; i < json.Length; i++)
        {
            if (json[i] == '"')
                i = FindClosingQuote(json, i);
            else if (
                (
                    json[i] == 'N' ? "NaN"u8
                    : json[i] == 'I' ? "Infinity"u8
                    : default
                )
                    is { Length: > 0 } literal
                && json[i..].StartsWith(literal)
            )
            {
                positions.Add(new NonFinitePlace(i, literal.Length));
                json.Slice(i, literal.Length).Fill((byte)'0');
                json[i + 1] = (byte)'.';
                i += literal.Length - 1;
            }
        }
        return positions;
    }

    /// <summary>Undoes <see cref="Replace"/>.</summary>
    public static void Restore(Span<byte> json, List<NonFinitePlace> places)
    {
        foreach (var (start, length) in places)
            (length == 3 ? "NaN"u8 : "Infinity"u8).CopyTo(json[start..]);
    }

    static int FindClosingQuote(ReadOnlySpan<byte> json, int start)
    {
        for (var i = start + 1; i < json.Length; i++)
        {
            if (json[i] == '"')
                return i;
            i += json[i] == '\\' ? 1 : 0;
        }
        return json.Length;
    }
}
