using System.Text;
using Npgsql;
using Pipeline.Contracts.Ids;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres;

public sealed class IdTextTests
{
    const int Texts = 3000,
        CharactersMax = 8;

    /// <summary>
    /// Letters and marks that compose in several steps, Hangul, Indic vowels, and the code points between them.
    /// </summary>
    static readonly (int From, int To)[] Ranges =
    [
        (0x41, 0x7A),
        (0xC0, 0x17F),
        (0x300, 0x345),
        (0x1E00, 0x1FFE),
        (0x1100, 0x1112),
        (0x1161, 0x1175),
        (0x11A8, 0x11C2),
        (0xAC00, 0xAC80),
        (0x915, 0x94D),
        (0x9C7, 0x9D7),
        (0x3046, 0x309A),
        (0x1D157, 0x1D172),
    ];

    [Fact]
    public async Task Normalization_matches_PostgreSQL_for_random_text()
    {
        var random = CurrentTest.NewRandom();
        var texts = Enumerable.Range(0, Texts).Select(_ => TextOf(random)).ToArray();
        await using var store = await Store.EmptyAsync();
        await using var command = store.Pool.CreateCommand(
            "SELECT normalize(t, NFC) FROM unnest($1::text[]) WITH ORDINALITY AS u (t, n) ORDER BY n"
        );
        command.Parameters.Add(new NpgsqlParameter { Value = texts });
        await using var reader = await command.ExecuteReaderAsync(TestContext.Current.CancellationToken);
        foreach (var text in texts)
        {
            await reader.ReadAsync(TestContext.Current.CancellationToken);
            Assert.Equal(Codes(reader.GetString(0)), Codes(IdText.Normal(text)));
        }
    }

    /// <summary>
    /// U+11A7 is a separate vowel, but PostgreSQL 15 treats it as an empty trailing consonant and drops it.
    /// </summary>
    [Fact]
    public void Normalization_keeps_a_vowel_after_a_Hangul_syllable() =>
        Assert.Equal("\uAC1C\u11A7", IdText.Normal("\uAC1C\u11A7"));

    static string TextOf(Random random)
    {
        var text = new StringBuilder();
        for (var i = random.Next(1, CharactersMax); i > 0; i--)
        {
            var (from, to) = Ranges[random.Next(Ranges.Length)];
            text.Append(char.ConvertFromUtf32(random.Next(from, to + 1)));
        }
        return text.ToString();
    }

    static string Codes(string text) =>
        string.Join(
            ' ',
            text.EnumerateRunes().Select(r => r.Value.ToString("X4", System.Globalization.CultureInfo.InvariantCulture))
        );
}
