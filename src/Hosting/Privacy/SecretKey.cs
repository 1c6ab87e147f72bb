using System.Buffers.Text;

namespace Pipeline.Hosting.Privacy;

/// <summary>Reads a key in base64 or hexadecimal from a setting or a file.</summary>
static class SecretKey
{
    public const int MinBytes = 32;

    /// <returns>Null on success, or an error message to append to the key's name. It never contains the key.</returns>
    public static string? Read(string? text, string? file, out byte[] key)
    {
        key = [];
        if (!string.IsNullOrEmpty(text) && !string.IsNullOrEmpty(file))
            return "is set both directly and as a file. Set only one of them.";
        try
        {
            text = string.IsNullOrEmpty(file) ? text : File.ReadAllText(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return $"cannot be read: {e.Message}";
        }
        // Base64 tools wrap their output into lines.
        var digits = string.Concat((text ?? "").Where(c => !char.IsWhiteSpace(c)));
        if (digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit))
            key = Convert.FromHexString(digits);
        else if (Base64.IsValid(digits))
            key = Convert.FromBase64String(digits);
        else
            return "must be base64 or hexadecimal digits.";
        return key.Length >= MinBytes
            ? null
            : $"must have at least {MinBytes} bytes. Generate one with: openssl rand -base64 {MinBytes}";
    }
}
