using System.Buffers;
using System.Net;
using Microsoft.Net.Http.Headers;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Gateway;

/// <summary>
/// A request body that is streamed to an engine in chunks. It isn't buffered, so it can go to another engine only if
/// none of it has been read.
/// </summary>
sealed class StreamedBody(HttpRequest request, EngineOptions options, TimeProvider clock)
{
    const int ChunkBytes = 64 * 1024;

    /// <summary>Whether part of the body has been sent to an engine.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Why reading from the client failed. This is not the engine's fault.</summary>
    public Exception? ClientFailure { get; private set; }

    public Problem? Rejection { get; private set; }

    public HttpContent Content => new ChunkedContent(this);

    public Problem TooLarge =>
        new(413, "body_too_large", $"The body is larger than the limit of {options.Float64BytesMax} bytes.");

    async Task CopyToAsync(Stream engine, CancellationToken cancellationToken)
    {
        HasStarted = true;
        var chunk = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            var (sent, remaining) = (0L, options.BodyTimeout);
            while (true)
            {
                var started = clock.GetTimestamp();
                var read = await ReadAsync(chunk, remaining, cancellationToken);
                // Only time spent waiting for the client counts.
                remaining -= clock.GetElapsedTime(started);
                if (read == 0)
                    return;
                if ((sent += read) > options.Float64BytesMax)
                    throw Reject(TooLarge);
                await engine.WriteAsync(chunk.AsMemory(0, read), cancellationToken);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    async Task<int> ReadAsync(byte[] chunk, TimeSpan remaining, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await request.Body.ReadAsync(chunk, linked.Token);
        }
        catch (OperationCanceledException)
            when (timeout.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw Reject(
                new Problem(408, "slow_body", $"The body did not arrive within {options.BodyTimeout.TotalSeconds} s.")
            );
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // The filter excludes a canceled request to the engine, which isn't the client's fault.
            ClientFailure = e;
            throw;
        }
    }

    IOException Reject(Problem problem)
    {
        Rejection = problem;
        return new IOException(problem.Detail);
    }

    sealed class ChunkedContent : HttpContent
    {
        readonly StreamedBody _body;
        readonly long? _length;

        public ChunkedContent(StreamedBody body)
        {
            (_body, _length) = (body, body.Request.ContentLength);
            Headers.TryAddWithoutValidation(HeaderNames.ContentType, body.Request.ContentType);
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        ) => _body.CopyToAsync(stream, cancellationToken);

        protected override bool TryComputeLength(out long length)
        {
            length = _length ?? 0;
            return _length is not null;
        }
    }

    HttpRequest Request => request;
}
