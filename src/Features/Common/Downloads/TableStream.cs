namespace Pipeline.Features.Common.Downloads;

/// <summary>
/// Sends each page before it reads the next. Only one page is in memory, and a slow client slows down the reading. It
/// needs the request's <see cref="QueryPermit"/> only while it reads a page.
/// </summary>
/// <param name="pages">Already positioned on the first page, if <paramref name="hasPages"/>.</param>
sealed partial class TableStream(
    string fileName,
    IAsyncEnumerator<IEnumerable<IReadOnlyList<object?>>> pages,
    bool hasPages,
    ITableWriter writer,
    ILogger log
) : IResult
{
    /// <summary>Sending a page in parts shows whether a slow client still makes progress.</summary>
    const int PartBytes = 64 << 10;

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var (response, cancellationToken) = (httpContext.Response, httpContext.RequestAborted);
        var permit = httpContext.Features.Get<QueryPermit>();
        response.ContentType = writer.MediaType;
        response.Headers.ContentDisposition = $"attachment; filename=\"{fileName}{writer.Extension}\"";
        await using (pages)
        await using (writer as IAsyncDisposable)
            try
            {
                await writer.BeginAsync(cancellationToken);
                for (var hasPage = hasPages; hasPage; hasPage = await pages.MoveNextAsync())
                {
                    permit?.BeginSending();
                    foreach (var row in pages.Current)
                    {
                        await writer.WriteAsync(row, cancellationToken);
                        if (response.BodyWriter.UnflushedBytes < PartBytes)
                            continue;
                        await writer.EndPageAsync(cancellationToken);
                        permit?.BeginSending();
                    }
                    await writer.EndPageAsync(cancellationToken);
                    await (permit?.AcquireAsync(cancellationToken) ?? Task.CompletedTask);
                }
                permit?.BeginSending();
                await writer.EndAsync(cancellationToken);
                await response.BodyWriter.FlushAsync(cancellationToken);
            }
            catch (TooManyRowsException e) when (!response.HasStarted)
            {
                response.Headers.Remove("Content-Disposition");
                var detail = $"{e.Message} Use format=csv, a shorter time range or larger buckets.";
                await new Problem(400, "too_many_rows", detail) { Parameter = "format" }.WriteAsync(httpContext);
            }
            catch (Exception e)
            {
                Abort(httpContext, e, log);
            }
    }

    /// <summary>Once the status is sent, only a broken connection tells the client that the file is incomplete.</summary>
    public static void Abort(HttpContext http, Exception error, ILogger log)
    {
        LogAborted(log, StoreErrors.TryLog(error) ? StoreErrors.Describe(error) : error.Message);
        http.Abort();
    }

    [LoggerMessage(
        5,
        LogLevel.Warning,
        "An export failed. Ingest closed the connection so that the client sees that the file is incomplete. Error: {Reason}"
    )]
    static partial void LogAborted(ILogger log, string reason);
}
