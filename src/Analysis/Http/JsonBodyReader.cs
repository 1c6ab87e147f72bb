using System.Buffers;
using Microsoft.AspNetCore.Http.Features;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Http;

/// <summary>
/// Buffers JSON request bodies, and limits both their individual and their total size. Parsing takes many times a
/// body's size in memory, and happens before the engine's concurrency limit applies.
/// </summary>
sealed class JsonBodyReader(AnalysisSettings settings)
{
    const int ChunkBytes = 64 * 1024;

    readonly InFlightBytes _budget = new(4L * settings.BodyBytesMax);

    JsonBodyLimit Limit => new(settings.BodyBytesMax, _budget.Max);

    /// <param name="onBody">Handles the body, which is valid until the returned task completes.</param>
    public async Task ReadAsync(
        HttpContext http,
        Func<ReadOnlyMemory<byte>, Task> onBody,
        Func<AnalysisFault, Task> onFault
    )
    {
        // Without a Content-Length, reserve the maximum size of a request without labels.
        var reserved = http.Request.ContentLength ?? settings.BodyBytesMax;
        if (reserved > Limit.BytesMaxWithLabels)
        {
            await RejectTooLargeAsync(http, onFault);
            return;
        }
        if (!_budget.TryReserve(reserved))
        {
            await onFault(
                new AnalysisFault(
                    AnalysisFaultCode.Overloaded,
                    $"The engine is already processing its limit of {_budget.Max} bytes. Retry later."
                )
            );
            return;
        }
        try
        {
            if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } serverLimit)
                serverLimit.MaxRequestBodySize = null;
            var body = new ArrayBufferWriter<byte>((int)(http.Request.ContentLength ?? 0) + ChunkBytes);
            for (
                int read;
                (read = await http.Request.Body.ReadAsync(body.GetMemory(ChunkBytes), http.RequestAborted)) > 0;

            )
            {
                body.Advance(read);
                if (body.WrittenCount > reserved)
                {
                    await RejectTooLargeAsync(http, onFault);
                    return;
                }
            }
            await (Limit.Allows(body.WrittenSpan) ? onBody(body.WrittenMemory) : RejectTooLargeAsync(http, onFault));
        }
        finally
        {
            _budget.Release(reserved);
        }
    }

    Task RejectTooLargeAsync(HttpContext http, Func<AnalysisFault, Task> onFault)
    {
        // The rest of the body isn't read, so the connection can't be reused.
        http.Response.Headers.Connection = "close";
        return onFault(new AnalysisFault(AnalysisFaultCode.TooLarge, Limit.Message));
    }
}
