using System.Buffers;
using System.Numerics;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Http;

/// <summary>
/// Reads bodies of raw little-endian float64 values into pooled arrays. Kernels read an array in place, and Python
/// workers get a copy. Memory is reserved in the budget before it is rented.
/// </summary>
sealed class Float64BodyReader(AnalysisEngine engine, AnalysisSettings settings, BinaryBodyBudget budget)
{
    const int InitialBufferBytes = 64 * 1024;

    /// <param name="execute">Returns false if a kernel may still be reading the values, as after a timeout.</param>
    public async Task ReadAsync(
        HttpContext http,
        int columns,
        Func<ReadOnlyMemory<double>, Task<bool>> execute,
        Func<AnalysisFault, int?, Task> onFault
    )
    {
        if (CheckBeforeReading(http.Request) is { } rejection)
        {
            await RejectAsync(http, rejection, onFault);
            return;
        }
        using var body = new PooledFloat64Buffer(budget);
        try
        {
            if (await FillAsync(http, body) is { } fault)
                await RejectAsync(http, fault, onFault);
            else if (body.Bytes % (sizeof(double) * columns) != 0)
                await onFault(
                    new AnalysisFault(
                        AnalysisFaultCode.InvalidRequest,
                        $"The body has {body.Bytes} bytes, which is not a whole number of rows of {columns} 8-byte floats."
                    ),
                    null
                );
            else
            {
                body.CanReturnToPool = false;
                body.CanReturnToPool = await execute(body.Values);
            }
        }
        catch (Exception e)
            when (http.RequestAborted.IsCancellationRequested
                && e
                    is OperationCanceledException
                        or ConnectionResetException
                        or ConnectionAbortedException
                        or BadHttpRequestException
            )
        {
            // The client has disconnected, so no response is needed.
        }
    }

    /// <summary>Runs the checks that need no body, so that a client can be rejected before 100 Continue.</summary>
    AnalysisFault? CheckBeforeReading(HttpRequest request)
    {
        if (request.Headers.ContentEncoding.ToString().ToLowerInvariant() is not ("" or "identity"))
            return new AnalysisFault(
                AnalysisFaultCode.InvalidRequest,
                "A float64 body must not be compressed. Remove the Content-Encoding header."
            );
        if (request.ContentLength > settings.Float64BytesMax)
            return TooLarge();
        return engine.Running >= settings.MaxConcurrent
            ? new AnalysisFault(
                AnalysisFaultCode.Overloaded,
                $"The engine is already running its limit of {settings.MaxConcurrent} analyses. Retry later."
            )
            : null;
    }

    async Task<AnalysisFault?> FillAsync(HttpContext http, PooledFloat64Buffer body)
    {
        http.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        // With HTTP/2, Kestrel would close the whole connection for a slow body. BodyTimeout applies instead.
        if (HttpProtocol.IsHttp2(http.Request.Protocol))
            http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        deadline.CancelAfter(settings.BodyTimeout);
        if (!body.TryEnsureCapacity((int)(http.Request.ContentLength ?? InitialBufferBytes)))
            return Overloaded();
        try
        {
            var reader = http.Request.BodyReader;
            while (true)
            {
                var read = await reader.ReadAsync(deadline.Token);
                var bytes = read.Buffer.Length;
                if (body.Bytes + bytes > settings.Float64BytesMax)
                    return TooLarge();
                if (!body.TryEnsureCapacity((int)(body.Bytes + bytes)))
                    return Overloaded();
                body.Add(read.Buffer);
                reader.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted)
                    return null;
            }
        }
        catch (Exception e)
            when (!http.RequestAborted.IsCancellationRequested
                && e
                    is OperationCanceledException
                        or BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout }
            )
        {
            return new AnalysisFault(
                AnalysisFaultCode.Timeout,
                $"The body did not arrive within {settings.BodyTimeout.TotalSeconds} s, or arrived too slowly."
            );
        }
    }

    static Task RejectAsync(HttpContext http, AnalysisFault fault, Func<AnalysisFault, int?, Task> onFault)
    {
        // The rest of the body isn't read, so an HTTP/1.1 connection can't be reused.
        if (!HttpProtocol.IsHttp2(http.Request.Protocol))
            http.Response.Headers.Connection = "close";
        return onFault(fault, fault.Reason == AnalysisFaultCode.Timeout ? StatusCodes.Status408RequestTimeout : null);
    }

    AnalysisFault TooLarge() =>
        new(AnalysisFaultCode.TooLarge, $"The body is larger than the limit of {settings.Float64BytesMax} bytes.");

    AnalysisFault Overloaded() =>
        new(
            AnalysisFaultCode.Overloaded,
            $"The engine is already processing its limit of {budget.Max} bytes. Retry later."
        );

    /// <summary>A pooled array that grows as data arrives.</summary>
    sealed class PooledFloat64Buffer(InFlightBytes budget) : IDisposable
    {
        double[] _values = [];
        long _reserved;

        public int Bytes { get; private set; }

        /// <summary>False if a kernel may still read the array, which is then left to the garbage collector.</summary>
        public bool CanReturnToPool { get; set; } = true;

        public ReadOnlyMemory<double> Values => _values.AsMemory(0, Bytes / sizeof(double));

        public bool TryEnsureCapacity(int bytes)
        {
            if (bytes <= _values.Length * sizeof(double))
                return true;
            // The pool rounds sizes up to a power of two, so reserve the rounded size.
            var capacityBytes = (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(bytes, InitialBufferBytes));
            if (!budget.TryReserve(capacityBytes - _reserved))
                return false;
            var larger = ArrayPool<double>.Shared.Rent((int)(capacityBytes / sizeof(double)));
            _values.AsSpan(0, (Bytes + sizeof(double) - 1) / sizeof(double)).CopyTo(larger);
            ReturnToPool();
            (_values, _reserved) = (larger, capacityBytes);
            return true;
        }

        public void Add(in ReadOnlySequence<byte> chunk)
        {
            chunk.CopyTo(MemoryMarshal.AsBytes(_values.AsSpan())[Bytes..]);
            Bytes += (int)chunk.Length;
        }

        void ReturnToPool()
        {
            if (_values.Length > 0 && CanReturnToPool)
                ArrayPool<double>.Shared.Return(_values);
        }

        public void Dispose()
        {
            ReturnToPool();
            budget.Release(_reserved);
        }
    }
}
