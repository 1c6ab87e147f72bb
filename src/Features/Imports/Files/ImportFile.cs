using System.IO.Compression;
using Microsoft.AspNetCore.WebUtilities;
using Pipeline.Features.Imports.Workbooks;

namespace Pipeline.Features.Imports.Files;

/// <summary>
/// A complete file to import, presented as UTF-8 without a byte order mark, whatever its encoding and compression. It
/// can have any number of readers, also at once. A large file is buffered on disk.
/// </summary>
sealed class ImportFile : IAsyncDisposable
{
    const int BufferBytesDefault = 1024 * 1024;

    readonly FileBufferingReadStream _buffer;
    readonly FileEncoding _encoding;

    ImportFile(FileBufferingReadStream buffer, FileEncoding encoding) => (_buffer, _encoding) = (buffer, encoding);

    public static Problem Empty { get; } =
        new(400, "empty_body", "The request body is empty. Send the file as the body.");

    /// <summary>The name of the encoding. Null for a workbook.</summary>
    public string? TextEncoding => Workbook is null ? _encoding.Name : null;

    /// <summary>Set if the file is an XLSX workbook. It then has no text of its own; read one of its sheets.</summary>
    public Workbook? Workbook { get; private init; }

    /// <summary>Opens the file at its start. Each stream has its own position.</summary>
    public Stream Open()
    {
        var view = new FileView(_buffer, _buffer.MemoryThreshold) { Position = _encoding.BomLength };
        return _encoding.Encoding is UTF8Encoding
            ? view
            : Encoding.CreateTranscodingStream(view, _encoding.Encoding, new UTF8Encoding(false));
    }

    /// <summary>Opens the file as it was sent, apart from its compression.</summary>
    public Stream OpenBytes() => new FileView(_buffer, _buffer.MemoryThreshold);

    /// <summary>Buffers the whole stream, so that nothing is imported from an incomplete upload.</summary>
    /// <param name="bytesMax">The size limit after decompression.</param>
    /// <param name="encoding">For a file without a byte order mark. Null for UTF-8.</param>
    /// <param name="bufferBytes">
    /// The maximum number of bytes that are kept in memory, and that one read returns.
    /// </param>
    public static async Task<(ImportFile? File, Problem? Problem)> ReadAsync(
        Stream source,
        long bytesMax,
        CancellationToken cancellationToken,
        Encoding? encoding = null,
        int bufferBytes = BufferBytesDefault
    )
    {
        var buffer = CreateBuffer(source, bytesMax, bufferBytes);
        ImportFile? file = null;
        try
        {
            var head = await FillAsync(buffer, cancellationToken);
            // A .gz file that was sent without Content-Encoding.
            if (BodyEncodings.IsGzip(head))
            {
                await using var compressed = buffer;
                buffer = CreateBuffer(new GZipStream(compressed, CompressionMode.Decompress), bytesMax, bufferBytes);
                head = await FillAsync(buffer, cancellationToken);
            }
            if (head.Length == 0)
                return (null, Empty);
            FileView OpenBytes() => new(buffer, bufferBytes);
            if (Workbook.MayBe(head))
            {
                var workbook = Workbook.Open(OpenBytes, bytesMax, cancellationToken);
                return (file = new(buffer, FileEncoding.Utf8) { Workbook = workbook }, null);
            }
            var text = FileEncoding.Of(head, encoding);
            return await text.CheckAsync(OpenBytes(), cancellationToken) is { } invalid
                ? (null, invalid)
                : (file = new(buffer, text), null);
        }
        catch (WorkbookException e)
        {
            return (null, e.Problem);
        }
        catch (IOException e) when (e.GetType() == typeof(IOException))
        {
            // Either the buffer's size limit was reached or the disk failed. A client that disconnects causes a
            // subclass of IOException, which isn't caught here.
            return buffer.Length >= bytesMax - bufferBytes
                ? (null, TooLarge(bytesMax))
                : (null, new Problem(503, "no_space", $"Ingest can't write the file to its temp folder: {e.Message}"));
        }
        catch (InvalidDataException)
        {
            const string Detail = "The compressed file is damaged or incomplete. Compress it again, or send it as is.";
            return (null, new Problem(400, "invalid_encoding", Detail));
        }
        finally
        {
            if (file is null)
                await DiscardAsync(buffer);
        }
    }

    public static Problem TooLarge(long bytesMax) =>
        new(
            413,
            "body_too_large",
            $"The file is larger than {bytesMax} bytes after decompression. Split it into smaller files."
        );

    public ValueTask DisposeAsync() => _buffer.DisposeAsync();

    static FileBufferingReadStream CreateBuffer(Stream source, long bytesMax, int bufferBytes) =>
        new(source, bufferBytes, bytesMax, Path.GetTempPath());

    /// <returns>The first bytes, up to four.</returns>
    static async Task<byte[]> FillAsync(FileBufferingReadStream buffer, CancellationToken cancellationToken)
    {
        await buffer.DrainAsync(cancellationToken);
        buffer.Position = 0;
        var head = new byte[4];
        var length = await buffer.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancellationToken);
        buffer.Position = 0;
        return head[..length];
    }

    static async Task DiscardAsync(FileBufferingReadStream buffer)
    {
        try
        {
            await buffer.DisposeAsync();
        }
        catch (IOException)
        {
            // On a full disk, the final flush fails again. The temporary file is still deleted with its handle.
        }
    }
}
