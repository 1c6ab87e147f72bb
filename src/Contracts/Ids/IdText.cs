using System.Buffers;

namespace Pipeline.Contracts.Ids;

/// <summary>
/// Normalizes user and project ids for storage and queries, so that ids that look the same are equal. For example,
/// macOS writes accents as separate combining characters, and web pages use non-breaking spaces.
/// </summary>
static class IdText
{
    const char NoBreakSpace = '\u00A0',
        FigureSpace = '\u2007',
        NarrowNoBreakSpace = '\u202F';

    static readonly SearchValues<char> NoBreakSpaces = SearchValues.Create([
        NoBreakSpace,
        FigureSpace,
        NarrowNoBreakSpace,
    ]);

    /// <summary>
    /// Converts an id to Unicode NFC, replaces non-breaking spaces with plain spaces, and trims spaces from both ends.
    /// Case and inner spaces are preserved.
    /// </summary>
    /// <returns>The same instance if it is already normalized, or an empty string if it has only spaces.</returns>
    public static string Normal(string id)
    {
        if (id.AsSpan().ContainsAny(NoBreakSpaces))
            id = id.Replace(NoBreakSpace, ' ').Replace(FigureSpace, ' ').Replace(NarrowNoBreakSpace, ' ');
        return NfcNormalizer.Normalize(id.Trim(' '));
    }
}
