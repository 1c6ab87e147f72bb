using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Pipeline.Helpers.Fuzzing;

/// <summary>Minimizes a failing input, and formats it so that it can be pasted into a test.</summary>
static class InputText
{
    const int ShownMax = 4000,
        TriesMax = 5000;

    public static string Of(byte[] input)
    {
        var text = Utf8.IsValid(input)
            ? JsonSerializer.Serialize(Encoding.UTF8.GetString(input))
            : $"bytes {Convert.ToHexString(input)}";
        return text.Length <= ShownMax ? text : $"{text[..ShownMax]}… ({input.Length} bytes)";
    }

    /// <summary>
    /// Removes smaller and smaller pieces as long as the input still fails. This is delta debugging (Zeller and
    /// Hildebrandt, "Simplifying and isolating failure-inducing input", 2002).
    /// </summary>
    public static async Task<byte[]> MinimizeAsync(byte[] input, Func<byte[], Task<bool>> fails)
    {
        var tries = 0;
        for (var piece = Math.Max(1, input.Length / 2); piece > 0; piece /= 2)
        for (var at = 0; at < input.Length && tries < TriesMax; tries++)
        {
            byte[] rest = [.. input.AsSpan(0, at), .. input.AsSpan(Math.Min(at + piece, input.Length))];
            if (await fails(rest))
                input = rest;
            else
                at += piece;
        }
        return input;
    }
}
