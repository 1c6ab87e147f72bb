namespace Pipeline.Features.Imports.Files;

/// <summary>
/// A read-only view of a buffered file that has its own position, so that any number of readers can share the file.
/// Disposing it leaves the file open.
/// </summary>
/// <param name="file">Must be seekable and complete, and be read only through views.</param>
/// <param name="readBytesMax">The maximum number of bytes that one read returns.</param>
sealed class FileView(Stream file, int readBytesMax) : ForwardingStream(Null)
{
    public override bool CanSeek => true;
    public override long Length => file.Length;
    public override long Position { get; set; }

    public override long Seek(long offset, SeekOrigin origin)
    {
        var start = origin switch
        {
            SeekOrigin.Begin => 0,
            SeekOrigin.Current => Position,
            _ => Length,
        };
        return Position = start + offset >= 0 ? start + offset : throw new IOException();
    }

    public override int Read(Span<byte> buffer)
    {
        lock (file)
        {
            file.Position = Position;
            var length = file.Read(buffer[..Math.Min(buffer.Length, readBytesMax)]);
            Position += length;
            return length;
        }
    }

    /// <summary>Completes synchronously, because the file is in memory or was just written to disk.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(Read(buffer.Span));
    }
}
