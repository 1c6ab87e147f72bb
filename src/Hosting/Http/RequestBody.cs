using System.Buffers;
using Microsoft.Net.Http.Headers;

namespace Pipeline.Hosting.Http;

/// <summary>
/// The whole decompressed body of a request, in one pooled array. It must be complete before the first event is
/// produced, because the batch's id, tool and send time may come after the events. A single array also means that no
/// JSON token is split across segments.
/// </summary>
sealed class RequestBody(InFlightBytes budget, int maxBytes) : IDisposable
{
    const int InitialCapacity = 16 * 1024;

    byte[] _bytes = [];
    long _reserved;

    public int Length { get; private set; }

    /// <summary>The bytes reserved from the in-flight budget.</summary>
    public long Reserved => _reserved;

    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    public ReadOnlySpan<byte> Span => _bytes.AsSpan(0, Length);

    /// <summary>The body as a writable span, for parsers that repair it in place.</summary>
    public Span<byte> Writable => _bytes.AsSpan(0, Length);

    public bool HadByteOrderMark { get; private set; }

    /// <summary>Fills the buffer with a body that Ingest created itself.</summary>
    /// <returns>Null on success, or a 503 problem if the in-flight budget is exhausted.</returns>
    public Problem? Fill(ReadOnlySpan<byte> body)
    {
        if (!TryGrow(body.Length))
            return Overloaded();
        body.CopyTo(_bytes);
        Length = body.Length;
        return null;
    }

    /// <returns>Null on success, or the problem to respond with.</returns>
    public async Task<Problem?> ReadAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        if (request.ContentLength > maxBytes)
            return TooLarge();
        var encoding = request.Headers.ContentEncoding.ToString();
        await using var decoder = BodyEncodings.Decompress(request);
        if (decoder is null)
        {
            request.HttpContext.Response.Headers[HeaderNames.AcceptEncoding] = "gzip, br";
            return BodyEncodings.UnsupportedEncoding;
        }
        try
        {
            var expected =
                encoding.Length == 0 && request.ContentLength is { } length ? (int)length + 1 : InitialCapacity;
            return TryGrow(Math.Min(expected, maxBytes + 1))
                ? await ReadAllAsync(decoder, cancellationToken)
                : Overloaded();
        }
        catch (Exception e)
            when (e is InvalidDataException or InvalidOperationException && !ReferenceEquals(decoder, request.Body))
        {
            return new Problem(400, "invalid_encoding", $"The body is not valid {encoding}.");
        }
    }

    /// <summary>Reads UTF-8 JSON. A byte order mark becomes spaces, so that the offsets after it don't change.</summary>
    public async Task<Problem?> ReadTextAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        if (await ReadAsync(request, cancellationToken) is { } problem)
            return problem;
        HadByteOrderMark = Span.StartsWith(Encoding.UTF8.Preamble);
        if (HadByteOrderMark)
            Writable[..Encoding.UTF8.Preamble.Length].Fill((byte)' ');
        // No JSON starts with these bytes, but UTF-16 and gzip do.
        return Span[..Math.Min(Length, 2)].ContainsAny<byte>(0x00, 0xFF, 0x1F)
            ? new Problem(
                400,
                "invalid_encoding",
                "The body is not UTF-8 text. Send UTF-8, and Content-Encoding if it is compressed."
            )
            : null;
    }

    async Task<Problem?> ReadAllAsync(Stream source, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (Length == _bytes.Length && !TryGrow((int)Math.Min(_bytes.Length * 2L, maxBytes + 1L)))
                return Overloaded();
            var read = await source.ReadAsync(_bytes.AsMemory(Length), cancellationToken);
            if (read == 0)
                return null;
            Length += read;
            if (Length > maxBytes)
                return TooLarge();
        }
    }

    bool TryGrow(int bytes)
    {
        // Reserve before renting, so that many concurrent bodies hit the limit instead of exhausting the heap.
        if (!budget.TryReserve(bytes - _reserved))
            return false;
        _reserved = bytes;
        var larger = ArrayPool<byte>.Shared.Rent(bytes);
        _bytes.AsSpan(0, Length).CopyTo(larger);
        ReturnBuffer();
        _bytes = larger;
        return true;
    }

    Problem TooLarge() =>
        new(413, "body_too_large", $"The body is larger than {maxBytes} bytes (counted after decompression).");

    public const string OverloadedCode = "overloaded";

    public static Problem Overloaded() =>
        new(503, OverloadedCode, "Ingest has too much data in flight. Send the same batch again later.");

    void ReturnBuffer()
    {
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
    }

    public void Dispose()
    {
        ReturnBuffer();
        _bytes = [];
        Length = 0;
        budget.Release(_reserved);
        _reserved = 0;
    }
}
