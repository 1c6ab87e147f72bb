using System.Collections.Frozen;
using System.Globalization;
using System.Text;

namespace Pipeline.Contracts.Ids;

/// <summary>
/// Implements Unicode Normalization Form C (UAX #15). The hosts run without ICU, so <see cref="string.Normalize()"/>
/// would return its input unchanged.
/// </summary>
static class CanonicalForm
{
    /// <summary>A string whose characters are all below this code point is already normalized.</summary>
    const char FirstCombining = '\u0300';

    /// <summary>Hangul syllables are composed arithmetically (section 3.12 of the Unicode Standard).</summary>
    const int SyllableBase = 0xAC00,
        LeadBase = 0x1100,
        VowelBase = 0x1161,
        TrailBase = 0x11A7;
    const int Leads = 19,
        Vowels = 21,
        Trails = 28,
        Syllables = Leads * Vowels * Trails;

    static readonly Lazy<Tables> Characters = new(Tables.Read);

    public static string Compose(string text)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange('\0', (char)(FirstCombining - 1)))
            return text;
        var characters = new List<int>(text.Length);
        foreach (var rune in text.EnumerateRunes())
            Decompose(rune.Value, characters);
        Order(characters);
        Compose(characters);
        var composed = new StringBuilder(text.Length);
        foreach (var character in characters)
            composed.Append(char.ConvertFromUtf32(character));
        return composed.Length == text.Length && composed.Equals(text) ? text : composed.ToString();
    }

    static void Decompose(int character, List<int> into)
    {
        if (character - SyllableBase is >= 0 and < Syllables and var syllable)
        {
            into.Add(LeadBase + (syllable / (Vowels * Trails)));
            into.Add(VowelBase + (syllable / Trails % Vowels));
            if (syllable % Trails != 0)
                into.Add(TrailBase + (syllable % Trails));
        }
        else if (Characters.Value.Parts.TryGetValue(character, out var parts))
        {
            Decompose(parts.First, into);
            if (parts.Second != 0)
                Decompose(parts.Second, into);
        }
        else
            into.Add(character);
    }

    /// <summary>Sorts each run of combining marks by combining class. The sort is stable.</summary>
    static void Order(List<int> characters)
    {
        for (var end = 0; end < characters.Count; end++)
        {
            var start = end;
            while (end < characters.Count && ClassOf(characters[end]) > 0)
                end++;
            if (end - start > 1)
                foreach (var (i, mark) in characters[start..end].OrderBy(ClassOf).Index())
                    characters[start + i] = mark;
        }
    }

    /// <summary>
    /// Combines each unblocked character with the preceding starter, if they have a precomposed form.
    /// </summary>
    static void Compose(List<int> characters)
    {
        var (starter, kept, lastClass) = (-1, 0, -1);
        for (var i = 0; i < characters.Count; i++)
        {
            var (character, mark) = (characters[i], ClassOf(characters[i]));
            // lastClass is the class of the last uncombined mark after the starter, or -1 if there is none.
            if (starter >= 0 && lastClass < mark && Pair(characters[starter], character) is { } whole)
            {
                characters[starter] = whole;
                continue;
            }
            characters[kept] = character;
            (starter, lastClass) = mark == 0 ? (kept, -1) : (starter, mark);
            kept++;
        }
        characters.RemoveRange(kept, characters.Count - kept);
    }

    static int ClassOf(int character) =>
        character < FirstCombining ? 0 : Characters.Value.Classes.GetValueOrDefault(character);

    static int? Pair(int first, int second)
    {
        if (first - LeadBase is >= 0 and < Leads and var lead && second - VowelBase is >= 0 and < Vowels and var vowel)
            return SyllableBase + (((lead * Vowels) + vowel) * Trails);
        if (
            first - SyllableBase is >= 0 and < Syllables and var syllable
            && syllable % Trails == 0
            && second - TrailBase is > 0 and < Trails and var trail
        )
            return first + trail;
        return Characters.Value.Wholes.TryGetValue((first, second), out var whole) ? whole : null;
    }

    /// <param name="Parts">The canonical decompositions. The second code point is 0 if there is only one.</param>
    /// <param name="Wholes">The precomposed character for each pair that has one.</param>
    /// <param name="Classes">The combining class of each mark. All other characters have class 0.</param>
    sealed record Tables(
        FrozenDictionary<int, (int First, int Second)> Parts,
        FrozenDictionary<(int First, int Second), int> Wholes,
        FrozenDictionary<int, byte> Classes
    )
    {
        public static Tables Read()
        {
            var (parts, wholes, classes) = (
                new Dictionary<int, (int, int)>(),
                new Dictionary<(int, int), int>(),
                new Dictionary<int, byte>()
            );
            using var stream = new StreamReader(
                typeof(CanonicalForm).Assembly.GetManifestResourceStream("Pipeline.Contracts.Ids.Unicode.txt")!
            );
            while (stream.ReadLine() is { } line)
                foreach (var entry in line.StartsWith('#') ? [] : line.Split(';'))
                {
                    var (name, sign, meaning) = Split(entry);
                    if (sign == ':')
                        AddClass(classes, byte.Parse(name, CultureInfo.InvariantCulture), meaning);
                    else
                    {
                        var codes = Array.ConvertAll(meaning.Split(' '), Hex);
                        var both = (codes[0], codes.Length > 1 ? codes[1] : 0);
                        parts.Add(Hex(name), both);
                        if (sign == '=')
                            wholes.Add(both, Hex(name));
                    }
                }
            return new Tables(parts.ToFrozenDictionary(), wholes.ToFrozenDictionary(), classes.ToFrozenDictionary());
        }

        static (string Name, char Sign, string Meaning) Split(string entry)
        {
            var at = entry.AsSpan().IndexOfAny('=', '>', ':');
            return (entry[..at], entry[at], entry[(at + 1)..]);
        }

        static void AddClass(Dictionary<int, byte> classes, byte number, string ranges)
        {
            foreach (var range in ranges.Split(' '))
                for (var (code, last) = (Hex(range.Split('-')[0]), Hex(range.Split('-')[^1])); code <= last; code++)
                    classes.Add(code, number);
        }

        static int Hex(string text) => int.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
    }
}
