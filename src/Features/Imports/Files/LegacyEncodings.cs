using UtfUnknown;

namespace Pipeline.Features.Imports.Files;

/// <summary>
/// Guesses the encoding of a file that isn't Unicode. The UTF.Unknown library relies on the statistics of prose, but a
/// table may contain only a few names. So the file is also decoded with each candidate encoding, and the library's
/// result is weighed against how garbled each version looks.
/// </summary>
static class LegacyEncodings
{
    const int SampleBytesMax = 16 * 1024,
        WordBytesMax = 4 * 1024;

    /// <summary>Windows-1252 is chosen unless more than this share of the words looks garbled in it.</summary>
    const double WesternGarbledMax = 0.25;

    /// <summary>
    /// The bonus for the encoding that the library detects with full confidence. It offsets this share of garbled
    /// words.
    /// </summary>
    const double LibraryWeight = 0.25;

    /// <summary>A guess is certain if every other encoding scores at least this much worse.</summary>
    const double CertainLead = 0.2;

    /// <summary>
    /// Korean gets a bonus if at least this many bytes are all valid Korean. Korean syllables share their codes with 25
    /// of the 40 rows of common Chinese characters, and Chinese text of this length rarely stays within those rows.
    /// </summary>
    const int KoreanBytesMin = 14;

    /// <summary>
    /// With fewer non-ASCII bytes, a guess is uncertain, because a single name can look right in several encodings.
    /// </summary>
    const int CertainBytesMin = 8;

    const int Korean = 949;

    static readonly Candidate Western = new(1252, 0, GarbledText.InLatin, 28591, 28605);

    static readonly Candidate[] Candidates =
    [
        Western,
        new(54936, 0, GarbledText.InDoubleBytes((0xA1A1, 0xA3FE), (0xB0A1, 0xD7FE), rareUntil: 0xF7FE)),
        new(950, 0.08, GarbledText.InDoubleBytes((0xA140, 0xA2FE), (0xA440, 0xC67E), rareUntil: 0xF9D5)),
        new(932, 0.04, GarbledText.InDoubleBytes((0x8140, 0x8396), (0x889F, 0x9872), rareUntil: 0xFC4B)),
        new(Korean, 0.08, GarbledText.InDoubleBytes((0xA1A1, 0xA3FE), (0xB0A1, 0xC8FE), rareUntil: 0), 51949),
        new(51932, 0.15, GarbledText.InDoubleBytes((0xA1A1, 0xA5F6), (0xB0A1, 0xCFD3), rareUntil: 0xF4A6)),
        new(1251, 0.04, GarbledText.InOtherAlphabet, 10007),
        new(1250, 0.04, GarbledText.InLatin),
        new(28592, 0.15, GarbledText.InLatin),
        new(1254, 0.1, GarbledText.InLatin, 28599),
        new(1257, 0.15, GarbledText.InLatin, 28603),
        new(1253, 0.15, GarbledText.InOtherAlphabet, 28597),
        new(20866, 0.15, GarbledText.InOtherAlphabet),
        new(866, 0.15, GarbledText.InOtherAlphabet),
        // These get a high handicap, because almost any bytes look right in a script without capital letters.
        new(1255, 0.22, GarbledText.InOtherAlphabet, 28598),
        new(1256, 0.22, GarbledText.InOtherAlphabet),
        new(874, 0.22, GarbledText.InOtherAlphabet),
    ];

    public static Encoding Windows1252 => Western.Encoding;

    /// <param name="Handicap">Higher for encodings that are rarer, so that they need more evidence.</param>
    /// <param name="Similar">Code pages that the library may report for the same text.</param>
    sealed record Candidate(int CodePage, double Handicap, GarbledText.Measure Measure, params int[] Similar)
    {
        public Encoding Encoding { get; } =
            CodePagesEncodingProvider.Instance.GetEncoding(
                CodePage,
                EncoderFallback.ReplacementFallback,
                new DecoderReplacementFallback("\uFFFD")
            )!;
    }

    sealed record Reading(Encoding Encoding, string[] Words, double Garbled, double Score);

    /// <returns>The encoding and, if it is uncertain, a comparison with the next best.</returns>
    public static async Task<(Encoding Encoding, string? Doubt)> GuessAsync(
        Stream file,
        CancellationToken cancellationToken
    )
    {
        var words = await SampleAsync(file, cancellationToken);
        if (words.Count == 0)
            return (Windows1252, null);
        var detected = CharsetDetector.DetectFromBytes(words.SelectMany(w => w.Append((byte)' ')).ToArray()).Detected;
        var readings = Candidates.Select(c => Read(c, words, detected)).OrderBy(r => r.Score).ToList();
        var western = readings.Single(r => r.Encoding == Windows1252);
        var isWestern =
            western.Garbled <= WesternGarbledMax
            || western.Garbled <= readings[0].Garbled
            || western.Words.All(word => GarbledText.MayBeWestern(word, Windows1252));
        var best = isWestern ? western : readings[0];
        var next = readings.First(r => !r.Words.SequenceEqual(best.Words));
        // Most Western names are also well-formed in other Latin encodings, so that alone is no reason for doubt.
        var leads = isWestern
            ? next.Score >= best.Score
            : next.Score - best.Score >= CertainLead && NonAsciiBytes(words) >= CertainBytesMin;
        if (leads && best.Garbled <= WesternGarbledMax)
            return (best.Encoding, null);
        var name = EncodingNames.Of(next.Encoding);
        var (own, other) = best.Words.Zip(next.Words).First(pair => pair.First != pair.Second);
        return (
            best.Encoding,
            $"It has the text {Contracts.NearNames.Shown(own)}, which would be {Contracts.NearNames.Shown(other)} "
                + $"in {name}. To read it that way, add the parameter encoding={name}."
        );
    }

    static Reading Read(Candidate candidate, List<byte[]> words, DetectionDetail? detected)
    {
        string[] texts = [.. words.Select(w => candidate.Encoding.GetString(w))];
        var garbled = texts.Average(text => candidate.Measure(text, candidate.Encoding));
        var score = garbled + candidate.Handicap;
        if (
            detected?.Encoding?.CodePage is { } page
            && (page == candidate.CodePage || candidate.Similar.Contains(page))
        )
            score -= LibraryWeight * detected.Confidence;
        if (candidate.CodePage == Korean && garbled == 0 && NonAsciiBytes(words) >= KoreanBytesMin)
            score -= LibraryWeight;
        return new(candidate.Encoding, texts, garbled, score);
    }

    static int NonAsciiBytes(List<byte[]> words) => words.Sum(word => word.Count(b => b > 127));

    /// <summary>Collects the first distinct words that aren't ASCII. Repeats of a name add no evidence.</summary>
    static async Task<List<byte[]>> SampleAsync(Stream file, CancellationToken cancellationToken)
    {
        var (buffer, word) = (new byte[64 * 1024], new byte[WordBytesMax]);
        var (words, seen) = (new List<byte[]>(), new HashSet<string>());
        var (length, total) = (0, 0);
        while (total < SampleBytesMax && await file.ReadAsync(buffer, cancellationToken) is > 0 and var read)
            foreach (var b in buffer.AsSpan(0, read))
                // These bytes are never part of a multibyte character.
                if (b is < (byte)'0' or (> (byte)'9' and < (byte)'@'))
                    EndWord();
                else if (length < word.Length)
                    word[length++] = b;
        EndWord();
        return words;

        void EndWord()
        {
            var bytes = word.AsSpan(0, length);
            if (total < SampleBytesMax && !Ascii.IsValid(bytes) && seen.Add(Encoding.Latin1.GetString(bytes)))
            {
                words.Add(bytes.ToArray());
                total += length;
            }
            length = 0;
        }
    }
}
