using System.Text;

namespace Pipeline.Helpers.Fuzzing;

/// <summary>Generates inputs by applying a few random mutations to valid ones.</summary>
sealed class Mutations(Random random, byte[][] valid)
{
    const int BytesMax = 64 * 1024,
        ChangesMax = 4,
        LongPieceMax = 64,
        RepetitionsMax = 300;

    /// <summary>
    /// Delimiters and escape sequences of the supported formats, and numbers and times at the limits of their ranges.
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

    /// <summary>Encodings other than UTF-8 in which programs save text.</summary>
    static readonly Encoding[] OtherEncodings =
    [
        Encoding.Unicode,
        Encoding.BigEndianUnicode,
        Encoding.Latin1,
        Encoding.UTF32,
    ];

    public byte[] Next()
    {
        var input = valid[random.Next(valid.Length)];
        for (var changes = random.Next(1, ChangesMax + 1); changes > 0; changes--)
            input = Mutate(input);
        return input.Length <= BytesMax ? input : input[..BytesMax];
    }

    byte[] Mutate(byte[] input)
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
            < 38 => Splice(input[..at]),
            < 45 => With(input, at, end, PieceOfAnother()),
            < 60 => With(input, at, end, Piece()),
            < 75 => ReplaceWord(input, at),
            < 76 => OtherEncodings[random.Next(OtherEncodings.Length)].GetBytes(Encoding.UTF8.GetString(input)),
            _ => With(input, at, at, Piece()),
        };
    }

    byte[] Piece() => Pieces[random.Next(Pieces.Length)];

    byte[] Repeated(byte[] piece)
    {
        var times = random.Next(1, RepetitionsMax);
        return [.. Enumerable.Repeat(piece, times).SelectMany(p => p)];
    }

    byte[] Splice(byte[] beginning)
    {
        var other = valid[random.Next(valid.Length)];
        return [.. beginning, .. other.AsSpan(random.Next(other.Length + 1))];
    }

    byte[] PieceOfAnother()
    {
        var other = valid[random.Next(valid.Length)];
        var at = random.Next(other.Length + 1);
        return other[at..Math.Min(other.Length, at + random.Next(LongPieceMax))];
    }

    /// <summary>Replaces the whole number or word at this position with a piece.</summary>
    byte[] ReplaceWord(byte[] input, int at)
    {
        var (start, end) = (at, at);
        while (start > 0 && IsWordByte(input[start - 1]))
            start--;
        while (end < input.Length && IsWordByte(input[end]))
            end++;
        return With(input, start, end, Piece());
    }

    static bool IsWordByte(byte b) => char.IsAsciiLetterOrDigit((char)b) || b is (byte)'.' or (byte)'-' or (byte)'_';

    static byte[] With(byte[] input, int from, int to, byte[] piece) => [.. input[..from], .. piece, .. input[to..]];
}
