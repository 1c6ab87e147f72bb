using System.IO.Compression;

namespace Pipeline.Hosting.Http;

/// <summary>The compression formats that a request body may have.</summary>
static class BodyEncodings
{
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
}
