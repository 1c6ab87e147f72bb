using System.IO.Compression;
using Grpc.Net.Compression;

namespace Pipeline.Analysis.Grpc;

/// <summary>A gzip provider that counts decompressed bytes against the size limit and the memory budget.</summary>
sealed class BudgetedGzipProvider : ICompressionProvider
{
    public const string Name = "gzip";

    static readonly AsyncLocal<IncomingMessage?> Current = new();

    /// <summary>The current call's message. It is ambient because gRPC passes only a stream to the provider.</summary>
    public static IncomingMessage? CurrentMessage
    {
        set => Current.Value = value;
    }

    public string EncodingName => Name;

    public Stream CreateCompressionStream(Stream stream, CompressionLevel? compressionLevel) =>
        new GZipStream(stream, CompressionLevel.Fastest, leaveOpen: true);

    public Stream CreateDecompressionStream(Stream stream) => new CountingStream(stream, Current.Value);

    sealed class CountingStream(Stream compressed, IncomingMessage? message)
        : GZipStream(compressed, CompressionMode.Decompress)
    {
        long _decompressedBytes;

        /// <summary>In a <see cref="GZipStream"/> subclass, all other synchronous reads call this overload.</summary>
        public override int Read(byte[] buffer, int offset, int count)
        {
            var read = base.Read(buffer, offset, count);
            _decompressedBytes += read;
            message?.ReserveDecompressed(_decompressedBytes);
            return read;
        }
    }
}
