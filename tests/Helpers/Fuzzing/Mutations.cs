using System.Text;

namespace Pipeline.Helpers.Fuzzing;

/// <summary>Good inputs with a few changes each.</summary>
sealed class Mutations(Random random, byte[][] good)
{
    const int BytesMax = 64 * 1024,
        ChangesMax = 4,
        LongPieceMax = 64,
        RepetitionsMax = 300;

    /// <summary>
    /// What ends, escapes or begins something in one of the formats, and numbers and times at the ends of their ranges.
    /// </summary>
    static readonly byte[][] Pieces =
    [
        .. new[]
        {
            "\"",
            "\"\"",
            "'",
            "\\",
            "\\\\",
            "\\\"",
            "\\n",
            "\\u0000",
            "\\ud83d",
            "\\ude00",
            ",",
            ";",
            ":",
            "|",
            "/",
            "=",
            "+",
            "-",
            "@",
            "=1+1",
            "%",
            "%00",
            "%ff",
            "&",
            "&amp;",
            "#",
            "?",
            "*",
            "~",
            "$1",
            "_x0041_",
            "<b>",
            "</td>",
            "<!--",
            ">",
            "--",
            "/*",
            "{",
            "}",
            "[",
            "]",
            "{}",
            "[]",
            "(",
            ")",
            " ",
            "\t",
            "\r",
            "\n",
            "\r\n",
            "\0",
            "\u0001",
            "\u001b[2J",
            "\u007f",
            "\u0085",
            "\u00a0",
            "\u0301",
            "\u200b",
            "\u2028",
            "\u202e",
            "\ufeff",
            "\ufffe",
            "\uffff",
            "é",
            "漢",
            "٣",
            "＝",
            "😀",
            "null",
            "true",
            "false",
            "NaN",
            "Infinity",
            "-0",
            "0",
            "1",
            "-1",
            "0.1",
            "1e400",
            "-1e-400",
            "1.7976931348623157e308",
            "2147483648",
            "-2147483649",
            "4294967296",
            "9223372036854775807",
            "-9223372036854775809",
            "99999999999999999999999999999999",
            "2024-02-30",
            "0001-01-01T00:00:00+23:59",
            "9999-12-31T23:59:59.9999999-23:59",
            "2024-01-01T23:59:60Z",
            "23:59:59.9999999999",
            "253402300799",
        }.Select(Encoding.UTF8.GetBytes),
        [0x80],
        [0xC3],
        [0xFF],
        [0xED, 0xA0, 0x80],
        [0xF0, 0x9F],
        [0x1F, 0x8B],
    ];

    /// <summary>How programs save a text that is none of UTF-8.</summary>
    static readonly Encoding[] Others = [Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.Latin1, Encoding.UTF32];

    public byte[] Next()
    {
        var input = good[random.Next(good.Length)];
        for (var changes = random.Next(1, ChangesMax + 1); changes > 0; changes--)
            input = Changed(input);
        return input.Length <= BytesMax ? input : input[..BytesMax];
    }

    byte[] Changed(byte[] input)
    {
        var at = random.Next(input.Length + 1);
        var end = Math.Min(input.Length, at + random.Next(random.Next(LongPieceMax) + 1));
        return random.Next(100) switch
        {
            < 12 => With(input, at, Math.Min(at + 1, input.Length), [(byte)random.Next(256)]),
            < 20 => With(input, at, end, []),
            < 23 => input[..at],
            < 25 => input[at..],
            < 30 => With(input, end, end, input[at..end]),
            < 32 => With(input, end, end, Repeated(input[at..end])),
            < 34 => With(input, at, at, Repeated(Piece())),
            < 38 => JoinedTo(input[..at]),
            < 45 => With(input, at, end, PieceOfAnother()),
            < 60 => With(input, at, end, Piece()),
            < 75 => InPlaceOfWord(input, at),
            < 76 => Others[random.Next(Others.Length)].GetBytes(Encoding.UTF8.GetString(input)),
            _ => With(input, at, at, Piece()),
        };
    }

    byte[] Piece() => Pieces[random.Next(Pieces.Length)];

    byte[] Repeated(byte[] piece)
    {
        var times = random.Next(1, RepetitionsMax);
        return [.. Enumerable.Repeat(piece, times).SelectMany(p => p)];
    }

    byte[] JoinedTo(byte[] beginning)
    {
        var other = good[random.Next(good.Length)];
        return [.. beginning, .. other.AsSpan(random.Next(other.Length + 1))];
    }

    byte[] PieceOfAnother()
    {
        var other = good[random.Next(good.Length)];
        var at = random.Next(other.Length + 1);
        return other[at..Math.Min(other.Length, at + random.Next(LongPieceMax))];
    }

    /// <summary>Takes away the whole number or word at this place, so that what comes instead stands where it did.</summary>
    byte[] InPlaceOfWord(byte[] input, int at)
    {
        var (start, end) = (at, at);
        while (start > 0 && IsOfWord(input[start - 1]))
            start--;
        while (end < input.Length && IsOfWord(input[end]))
            end++;
        return With(input, start, end, Piece());
    }

    static bool IsOfWord(byte b) => char.IsAsciiLetterOrDigit((char)b) || b is (byte)'.' or (byte)'-' or (byte)'_';

    static byte[] With(byte[] input, int from, int to, byte[] piece) => [.. input[..from], .. piece, .. input[to..]];
}
