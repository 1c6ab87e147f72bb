using System.IO.Compression;

namespace Pipeline.Hosting.Http;

/// <summary>The compression formats and text encodings that a request body may have besides plain UTF-8.</summary>
static class BodyEncodings
{
    public const string InvalidUtf16Message = "The body starts like UTF-16 but is not valid UTF-16. Save it as UTF-8.";

    static readonly byte[] Utf8Bom = [0xEF, 0xBB, 0xBF];

    public static Problem UnsupportedEncoding { get; } =
        new(415, "unsupported_encoding", "Content-Encoding must be gzip or br. Omit it for an uncompressed body.");

    /// <returns>The decompressed body, or null if its Content-Encoding isn't supported.</returns>
    public static Stream? Decompress(HttpRequest request) =>
        request.Headers.ContentEncoding.ToString().ToLowerInvariant() switch
        {
            "" or "identity" => request.Body,
            "gzip" => new GZipStream(request.Body, CompressionMode.Decompress, leaveOpen: true),
            "br" => new BrotliStream(request.Body, CompressionMode.Decompress, leaveOpen: true),
            _ => null,
        };

    public static bool IsGzip(ReadOnlySpan<byte> body) => body.StartsWith((ReadOnlySpan<byte>)[0x1F, 0x8B]);

    /// <summary>Overwrites a UTF-8 byte order mark with spaces, so that the offsets after it don't change.</summary>
    public static bool BlankOutBom(Span<byte> body)
    {
        if (!body.StartsWith(Utf8Bom))
            return false;
        body[..Utf8Bom.Length].Fill((byte)' ');
        return true;
    }

    /// <summary>
    /// Detects UTF-16 by its byte order mark, or by the zero byte of the first character, which is ASCII in every valid
    /// body.
    /// </summary>
    /// <returns>Null if the body isn't UTF-16.</returns>
    public static Encoding? DetectUtf16(ReadOnlySpan<byte> body) =>
        body switch
        {
            [0xFF, 0xFE, ..] or [not 0, 0, ..] => new UnicodeEncoding(
                bigEndian: false,
                byteOrderMark: false,
                throwOnInvalidBytes: true
            ),
            [0xFE, 0xFF, ..] or [0, not 0, ..] => new UnicodeEncoding(
                bigEndian: true,
                byteOrderMark: false,
                throwOnInvalidBytes: true
            ),
            _ => null,
        };

    /// <returns>The body as UTF-8, or null if it isn't valid UTF-16.</returns>
    public static byte[]? Transcode(Encoding utf16, ReadOnlySpan<byte> body)
    {
        try
        {
            return Encoding.UTF8.GetBytes(utf16.GetString(body).TrimStart('\uFEFF'));
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    /// <summary>Returns the encoding warning for the batch response.</summary>
    public static (string Code, string Sent, string ReadAs) GetWarning(string code) =>
        code switch
        {
            NoteCodes.Gzip => (code, "gzip without Content-Encoding", "gzip"),
            NoteCodes.Utf16 => (code, "UTF-16", "UTF-8"),
            _ => (code, "U+FEFF", "white space"),
        };
}
