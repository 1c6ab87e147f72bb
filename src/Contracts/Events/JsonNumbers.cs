using System.Buffers.Text;

namespace Pipeline.Contracts.Events;

static class JsonNumbers
{
    /// <summary>Converts a number token that the JSON reader has validated to the nearest double.</summary>
    public static double ToDouble(ReadOnlySpan<byte> token) =>
        Utf8Parser.TryParse(token, out double value, out var bytesConsumed) && bytesConsumed == token.Length
            ? value
            : double.NaN;

    /// <summary>
    /// Returns whether a number fits in a double. Only a token with an exponent or more than 308 digits can overflow,
    /// so other tokens aren't parsed.
    /// </summary>
    internal static bool IsFinite(ReadOnlySpan<byte> token) =>
        (token.Length <= 308 && token.IndexOfAny((byte)'e', (byte)'E') < 0) || double.IsFinite(ToDouble(token));
}
