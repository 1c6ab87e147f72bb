using System.Collections.Frozen;

namespace Pipeline.Contracts.Ids;

/// <summary>
/// Implements Unicode Normalization Form C (UAX #15). The hosts run without ICU, so <see cref="string.Normalize()"/>
/// would return its input unchanged.
/// </summary>
/// <remarks>
/// Ids must not depend on the machine. ICU 72 has a newer Unicode version than our table, and orders 10 marks
/// differently. With it, .NET also throws for U+FFFE, which is valid in an id. Bundling ICU adds 37 MB per platform.
/// </remarks>
static class NfcNormalizer
{
    /// <summary>A string whose characters are all below this code point is already normalized.</summary>
    const char FirstCombining = '\u0300';

    /// <summary>Hangul syllables are composed arithmetically (section 3.12 of the Unicode Standard).</summary>
    const int SyllableBase = 0xAC00,
        LeadBase = 0x1100,
        VowelBase = 0x1161,
        TrailBase = 0x11A7;
    const int LeadCount = 19,
        VowelCount = 21,
        TrailCount = 28,
        SyllableCount = LeadCount * VowelCount * TrailCount;

    static readonly Lazy<Tables> UnicodeData = new(Tables.Read);

    public static string Normalize(string text)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange('\0', (char)(FirstCombining - 1)))
            return text;
        var characters = new List<int>(text.Length);
        foreach (var rune in text.EnumerateRunes())
            Decompose(rune.Value, characters);
        SortCombiningMarks(characters);
        Compose(characters);
        var composed = new StringBuilder(text.Length);
        foreach (var character in characters)
            composed.Append(char.ConvertFromUtf32(character));
        return composed.Length == text.Length && composed.Equals(text) ? text : composed.ToString();
    }

    static void Decompose(int character, List<int> output)
    {
        if (character - SyllableBase is >= 0 and < SyllableCount and var syllable)
        {
            output.Add(LeadBase + (syllable / (VowelCount * TrailCount)));
            output.Add(VowelBase + (syllable / TrailCount % VowelCount));
            if (syllable % TrailCount != 0)
                output.Add(TrailBase + (syllable % TrailCount));
        }
        else if (UnicodeData.Value.Decompositions.TryGetValue(character, out var parts))
        {
            Decompose(parts.First, output);
            if (parts.Second != 0)
                Decompose(parts.Second, output);
        }
        else
            output.Add(character);
    }

    /// <summary>Sorts each run of combining marks by combining class. The sort is stable.</summary>
    static void SortCombiningMarks(List<int> characters)
    {
        for (var end = 0; end < characters.Count; end++)
        {
            var start = end;
            while (end < characters.Count && GetCombiningClass(characters[end]) > 0)
                end++;
            if (end - start > 1)
                foreach (var (i, mark) in characters[start..end].OrderBy(GetCombiningClass).Index())
                    characters[start + i] = mark;
        }
    }

    /// <summary>Applies the Canonical Composition Algorithm of the Unicode Standard, in place.</summary>
    static void Compose(List<int> characters)
    {
        var (starter, outputLength, lastClass) = (-1, 0, -1);
        for (var i = 0; i < characters.Count; i++)
        {
            var (character, combiningClass) = (characters[i], GetCombiningClass(characters[i]));
            // lastClass is the class of the last uncombined mark after the starter, or -1 if there is none.
            if (
                starter >= 0
                && lastClass < combiningClass
                && ComposePair(characters[starter], character) is { } composite
            )
            {
                characters[starter] = composite;
                continue;
            }
            characters[outputLength] = character;
            (starter, lastClass) = combiningClass == 0 ? (outputLength, -1) : (starter, combiningClass);
            outputLength++;
        }
        characters.RemoveRange(outputLength, characters.Count - outputLength);
    }

    static int GetCombiningClass(int character) =>
        character < FirstCombining ? 0 : UnicodeData.Value.CombiningClasses.GetValueOrDefault(character);

    static int? ComposePair(int first, int second)
    {
        if (
            first - LeadBase is >= 0 and < LeadCount and var lead
            && second - VowelBase is >= 0 and < VowelCount and var vowel
        )
            return SyllableBase + (((lead * VowelCount) + vowel) * TrailCount);
        if (
            first - SyllableBase is >= 0 and < SyllableCount and var syllable
            && syllable % TrailCount == 0
            && second - TrailBase is > 0 and < TrailCount and var trail
        )
            return first + trail;
        return UnicodeData.Value.Compositions.TryGetValue((first, second), out var composite) ? composite : null;
    }

    /// <param name="Decompositions">The canonical decompositions. <c>Second</c> is 0 for a single code point.</param>
    /// <param name="Compositions">The precomposed character for each pair that has one.</param>
    /// <param name="CombiningClasses">The combining class of each mark. All other characters have class 0.</param>
    sealed record Tables(
        FrozenDictionary<int, (int First, int Second)> Decompositions,
        FrozenDictionary<(int First, int Second), int> Compositions,
        FrozenDictionary<int, byte> CombiningClasses
    )
    {
        public static Tables Read()
        {
            var (decompositions, compositions, classes) = (
                new Dictionary<int, (int, int)>(),
                new Dictionary<(int, int), int>(),
                new Dictionary<int, byte>()
            );
            using var stream = new StreamReader(
                typeof(NfcNormalizer).Assembly.GetManifestResourceStream("Pipeline.Contracts.Ids.Unicode.txt")!
            );
            while (stream.ReadLine() is { } line)
                foreach (var entry in line.StartsWith('#') ? [] : line.Split(';'))
                {
                    var (name, separator, value) = Split(entry);
                    if (separator == ':')
                        AddClass(classes, byte.Parse(name, CultureInfo.InvariantCulture), value);
                    else
                    {
                        var codes = Array.ConvertAll(value.Split(' '), ParseHex);
                        var pair = (codes[0], codes.Length > 1 ? codes[1] : 0);
                        decompositions.Add(ParseHex(name), pair);
                        if (separator == '=')
                            compositions.Add(pair, ParseHex(name));
                    }
                }
            return new Tables(
                decompositions.ToFrozenDictionary(),
                compositions.ToFrozenDictionary(),
                classes.ToFrozenDictionary()
            );
        }

        static (string Name, char Separator, string Value) Split(string entry)
        {
            var index = entry.AsSpan().IndexOfAny('=', '>', ':');
            return (entry[..index], entry[index], entry[(index + 1)..]);
        }

        static void AddClass(Dictionary<int, byte> classes, byte combiningClass, string ranges)
        {
            foreach (var range in ranges.Split(' '))
                for (
                    var (code, last) = (ParseHex(range.Split('-')[0]), ParseHex(range.Split('-')[^1]));
                    code <= last;
                    code++
                )
                    classes.Add(code, combiningClass);
        }

        static int ParseHex(string text) =>
            int.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
    }
}
