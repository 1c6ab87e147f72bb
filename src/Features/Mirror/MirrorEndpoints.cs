using System.Threading.RateLimiting;
using Microsoft.Extensions.Options;
using Pipeline.Features.Common.Downloads;
using Pipeline.Operations.Audit;

namespace Pipeline.Features.Mirror;

/// <summary>Lists a tenant's days of events with their versions, and streams one of them.</summary>
sealed class MirrorEndpoints(
    MirrorDays days,
    DayReader reader,
    IOptions<IngestOptions> options,
    ILogger<TableStream> log
) : IDisposable
{
    /// <summary>Each download has two pages in memory, and reads one while it sends the other.</summary>
    const int DownloadsPerTenantMax = 4;

    readonly PartitionedRateLimiter<string> _downloads = PartitionedRateLimiter.Create<string, string>(tenant =>
        RateLimitPartition.GetConcurrencyLimiter(tenant, _ => new() { PermitLimit = DownloadsPerTenantMax })
    );

    public void Map(IEndpointRouteBuilder audited)
    {
        var routes = audited.MapGroup("ops/mirror/days").WithMetadata(new AuditsReads());
        routes
            .MapLazyGet("", ListAsync)
            .WithName("ListMirrorDays")
            .WithSummary("List the days of stored events with their versions, and the people")
            .Produces<MirrorList>()
            .ProducesProblems(400, 503);
        routes
            .MapLazyGet("{day}", DownloadAsync)
            .WithName("GetMirrorDay")
            .WithSummary("Download the events that Kafka logged on one UTC day. The ETag is the day's version.")
            .Produces<Stream>(200, ParquetPages.MediaType, JsonPages.MediaType)
            .ProducesProblems(400, 404, 410, 503);
    }

    async Task<JsonHttpResult<MirrorList>> ListAsync(HttpContext http) =>
        TypedResults.Json(await days.ListAsync(http.Tenant(), http.RequestAborted), ApiJson.Options);

    async Task<Results<PushStreamHttpResult, Problem>> DownloadAsync(
        [Description("A date such as 2027-01-04.")] string day,
        [AllowedValues("parquet", TableFormat.Ndjson), Description("parquet or ndjson. Default parquet.")]
            string? format,
        [FromQuery(Name = "allow_expired")]
        [Description("Whether to return what is left of an expired day, instead of 410. Default false.")]
            bool? allowsExpired,
        HttpContext http
    )
    {
        if (!DateOnly.TryParseExact(day, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date))
            return Problem.InvalidParameter("day", "must be a date such as 2027-01-04.");
        var lease = _downloads.AttemptAcquire(http.Tenant());
        http.Response.RegisterForDispose(lease);
        if (!lease.IsAcquired)
            return new Problem(503, "too_many_queries", $"Download at most {DownloadsPerTenantMax} days at a time.")
            {
                RetryAfter = options.Value.RetryAfter,
            };
        var (state, stored) = await days.FindAsync(http.Tenant(), date, http.RequestAborted);
        if (date < state.ExpiredBefore && allowsExpired != true)
            return new Problem(
                410,
                "day_expired",
                $"Retention has dropped events of {day}. Keep the copy that you have."
            );
        if (stored is null)
            return new Problem(404, "no_events", $"No stored event was logged on {day}.");
        var footer = new MirrorFooter(state.Installation, stored.Tenant, stored.Day.Version);
        var isParquet = format != TableFormat.Ndjson;
        http.Response.Headers.ETag = $"W/\"{footer.Version}\"";
        return TypedResults.Stream(
            _ => SendAsync(stored, isParquet ? footer : null, http),
            isParquet ? ParquetPages.MediaType : JsonPages.MediaType,
            $"events-{day}.{(isParquet ? "parquet" : "ndjson")}"
        );
    }

    /// <param name="footer">Null for NDJSON.</param>
    async Task SendAsync(StoredDay day, MirrorFooter? footer, HttpContext http)
    {
        var (permit, cancellationToken) = (http.Features.Get<QueryPermit>(), http.RequestAborted);
        var pages = reader
            .ReadAsync(day, cancellationToken)
            .Select(page =>
            {
                // Reports progress, so that the download isn't taken for a stalled one.
                permit?.BeginSending();
                return page;
            });
        try
        {
            await (
                footer is null
                    ? JsonPages.WriteAsync(pages, http.Response.BodyWriter, cancellationToken)
                    : ParquetPages.WriteAsync(EventColumns.All, pages, footer, http.Response.Body, cancellationToken)
            );
        }
        catch (Exception e)
        {
            TableStream.Abort(http, e, log);
        }
    }

    public void Dispose() => _downloads.Dispose();
}
