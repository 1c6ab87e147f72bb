using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Files;

/// <summary>Recognizes words that were decoded with the wrong encoding, such as <c>ÕÅÈý</c> for <c>张三</c>.</summary>
static partial class GarbledText
{
    /// <summary>The score for text that is unusual, but does occur in real files.</summary>
    const double Unusual = 0.3;

    /// <returns>From 0 for an ordinary word to 1 for nonsense.</returns>
    public delegate double Measure(string word, Encoding encoding);

    public static double InLatin(string word, Encoding _) =>
        Misspelled().IsMatch(word) || TooManyAccents().IsMatch(word) ? 1 : 0;

    /// <summary>
    /// Also accepts units and footnotes such as <c>£ph</c> and <c>ft³</c>, which resemble garbled Polish.
    /// </summary>
    public static bool MayBeWestern(string word, Encoding encoding) =>
        InLatin(word, encoding) == 0 || WordWithSymbol().IsMatch(word);

    public static double InOtherAlphabet(string word, Encoding _) =>
        Misspelled().IsMatch(word) || MixedAlphabets().IsMatch(word) ? 1
        : word.Count(char.IsUpper) > 1 ? (word.Any(char.IsLower) ? 1 : Unusual)
        : char.IsLower(word[0]) ? Unusual / 2
        : 0;

    /// <summary>
    /// Creates the measure for an East Asian double-byte encoding. These encodings have a range of punctuation and
    /// symbols, then one of common characters, and then one of rare characters. Rare characters suggest garbled text.
    /// </summary>
    public static Measure InDoubleBytes((int First, int Last) signs, (int First, int Last) common, int rareUntil) =>
        (word, encoding) =>
        {
            if (word.Contains('\uFFFD') || InsideLatinWord().IsMatch(word))
                return 1;
            // Extensions of the EUC encodings put their rarest characters at lower second bytes.
            var secondMin = signs.First & 0xFF;
            return word.Where(c => !char.IsAscii(c))
                .Select(c =>
                    encoding.GetBytes([c]) is [var first, var second] && second >= secondMin ? (first << 8) | second : 0
                )
                .DefaultIfEmpty()
                .Average(code =>
                    (code >= signs.First && code <= signs.Last) || (code >= common.First && code <= common.Last) ? 0
                    : code > common.Last && code <= rareUntil ? Unusual
                    : 2 * Unusual
                );
        };

    [GeneratedRegex(
        """
            [\p{Cc}\p{Co}\uFFFD\u2500-\u25FFƒˆ˜¤¦¨¬¯¸ˇ˘˛˝˙†‡] | [¡¿]$              # what people don't type
            | \p{Ll}[\p{Lu}-[A-Z]]                                                 # a capital after a small letter
            | \p{L}[¡¢£¥§±¶¹¼½¾¿÷‰•] | [\p{L}-[m]]³ | [\p{L}-[A-Za-z]][©®°²™€]     # a symbol after a letter
            | [¢£¥±²³¶¹¼¾÷‰]\p{L}{2} | [¢£¥§©®°±²³¶¹¼½¾×÷‰][^\x00-\x7F\u00A0]      # a symbol before a word or symbol
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Misspelled();

    [GeneratedRegex(
        @"^[\x00-\x7F-[A-Za-z]]*[£¥¢±¹²³¼¾][\x00-\x7F]+$|^[\x00-\x7F]+[£¥¢§±¹³¼½¾‰•][\x00-\x7F-[A-Za-z]]*$"
    )]
    private static partial Regex WordWithSymbol();

    /// <summary>Four characters in a row that aren't ASCII, or three in a word without any ASCII letter.</summary>
    [GeneratedRegex(@"[^\x00-\x7F\u00A0…–—]{4}|^(?=[^A-Za-z]*$)(?=.*\p{L})(.*?[^\x00-\x7F\u00A0«»]){3}")]
    private static partial Regex TooManyAccents();

    [GeneratedRegex(@"[A-Za-z][\p{L}\p{M}-[A-Za-z]]|[\p{L}\p{M}-[A-Za-z]][A-Za-z]")]
    private static partial Regex MixedAlphabets();

    /// <summary>A single character next to a small Latin letter, as when <c>Müller</c> becomes <c>M黮ler</c>.</summary>
    [GeneratedRegex(@"[a-z][^\x00-\x7F](?![^\x00-\x7F])|(?<![^\x00-\x7F])[^\x00-\x7F][a-z]")]
    private static partial Regex InsideLatinWord();
}
