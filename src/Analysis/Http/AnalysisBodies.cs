using System.Buffers;
using Microsoft.AspNetCore.Http.Features;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting;

namespace Pipeline.Analysis.Http;

/// <summary>
/// Reads bodies whole, each bounded, and all of them together: what reading makes of a body takes many times its bytes,
/// before the engine counts the request.
/// </summary>
sealed class AnalysisBodies(AnalysisSettings settings)
{
    const int Step = 64 * 1024;

    readonly InFlightBytes _budget = new(4L * settings.BodyBytesMax);

    JsonBodyLimit Limit => new(settings.BodyBytesMax, _budget.Max);

    /// <param name="use">Has the body until it completes.</param>
    public async Task ReadAsync(HttpContext http, Func<ReadOnlyMemory<byte>, Task> use, Func<AnalysisFault, Task> fail)
    {
        // A body that does not say its length is taken for the longest there may be.
        var reserved = http.Request.ContentLength ?? settings.BodyBytesMax;
        if (reserved > Limit.WithLabels)
        {
            await TooLargeAsync(http, fail);
            return;
        }
        if (!_budget.TryReserve(reserved))
        {
            await fail(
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
            var body = new ArrayBufferWriter<byte>((int)(http.Request.ContentLength ?? 0) + Step);
            for (int read; (read = await http.Request.Body.ReadAsync(body.GetMemory(Step), http.RequestAborted)) > 0; )
            {
                body.Advance(read);
                if (body.WrittenCount > reserved)
                {
                    await TooLargeAsync(http, fail);
                    return;
                }
            }
            await (Limit.Allows(body.WrittenSpan) ? use(body.WrittenMemory) : TooLargeAsync(http, fail));
        }
        finally
        {
            _budget.Release(reserved);
        }
    }

    Task TooLargeAsync(HttpContext http, Func<AnalysisFault, Task> fail)
    {
        // What is left of the body is not read: the connection cannot carry another request.
        http.Response.Headers.Connection = "close";
        return fail(new AnalysisFault(AnalysisFaultCode.TooLarge, Limit.Message));
    }
}
