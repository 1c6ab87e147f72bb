using Microsoft.Extensions.Options;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Privacy;
using Pipeline.Hosting.Settings;
using Pipeline.Sinks.Influx;

namespace Pipeline.Features.Statistics.Performance;

/// <param name="TimeRange">The requested range, such as 24h, or from/to.</param>
/// <param name="StepS">Each value is the mean over this many seconds, starting at its time.</param>
sealed record ProjectPerformance(string ProjectId, string TimeRange, int StepS, PerformanceSeries Metrics);

/// <summary>How the annotation tool performed for a project's users, read from InfluxDB.</summary>
static partial class PerformanceEndpoint
{
    public static void AddPerformance(this IServiceCollection services, IConfiguration configuration)
    {
        // Ingest accepts events without InfluxDB, so it's a dependency only if it's configured.
        if (!configuration.IsConfigured(InfluxOptions.Section))
        {
            services.AddMissingServer(
                Dependencies.Influx,
                "InfluxDB",
                $"{InfluxOptions.Section}:{nameof(InfluxOptions.Url)}",
                "events/performance returns 501. Everything else works."
            );
            return;
        }
        services.AddArea<InfluxOptions>(InfluxOptions.Section);
        services.AddSingleton<PerformanceReader>();
        services.AddDependency(Dependencies.Influx, p => p.GetRequiredService<PerformanceReader>().PingAsync);
    }

    public static void MapPerformance(this IEndpointRouteBuilder api) =>
        api.MapLazyGet("events/performance/{project_id}", GetAsync)
            .WithName("GetProjectPerformance")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("Get a project's performance metrics over time, as means per step")
            .Produces<ProjectPerformance>()
            .ProducesProblems(400, 501, 503);

    static async Task<Results<JsonHttpResult<ProjectPerformance>, Problem>> GetAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [Description("How far to look back from now: a whole number followed by m, h or d. Default 24h.")]
            string? range,
        [Description("The start, instead of range: an RFC 3339 time, or a date (midnight in tz).")] string? from,
        [Description("The end, used with from: an RFC 3339 time (exclusive) or a date (inclusive). Default now.")]
            string? to,
        [Range(1, SeriesWindow.DaysMax), Description("The number of days to look back, instead of range.")] int? days,
        [Description("The IANA time zone for dates. Default: the team's, or UTC.")] string? tz,
        [FromQuery(Name = "user_id"), Description("Include only this user's events.")] string? userId,
        [Description("Include only events of this tool.")] string? tool,
        HttpContext http,
        [FromServices] PerformanceReader? reader,
        Pseudonyms pseudonyms,
        TimeProvider clock,
        IOptions<IngestOptions> options,
        ILogger<PerformanceReader> log
    )
    {
        projectId = http.GetRawSegment() ?? projectId;
        if (!new[] { projectId, userId, tool }.All(id => id is null || IdRules.IsValid(id)))
            return new Problem(
                400,
                "invalid_id",
                "Ids and tool names must have 1 to 128 characters and no control characters."
            );
        if (TimeParameters.ReadZone(tz, out var zone) is { } invalidZone)
            return invalidZone;
        if (days is not null && (range ?? from ?? to) is not null)
            return Problem.InvalidParameter("days", "can't be combined with range, from or to.");
        range = days is null ? range : $"{days}d";
        from = from is null ? null : TimeParameters.ExpandDate(from, zone, isEnd: false);
        to = to is null ? null : TimeParameters.ExpandDate(to, zone, isEnd: true);
        if (SeriesWindow.Read(range, from, to, clock.GetUtcNow().UtcDateTime, out var window) is { } invalidWindow)
            return invalidWindow;
        if (reader is null)
            return new Problem(
                501,
                "influx_not_configured",
                "Performance metrics are stored in InfluxDB, which is not configured. Set Pipeline__Influx__Url for both Ingest and Processors."
            );
        var query = new PerformanceQuery(projectId, window.From, window.To, window.Step)
        {
            Tenant = http.Tenant(),
            UserId = userId,
            UserPseudonym = pseudonyms.AlternateId(http.Tenant(), userId),
            Tool = tool,
        };
        var normalized = query with
        {
            ProjectId = IdText.Normal(projectId),
            UserId = userId is null ? null : IdText.Normal(userId),
        };
        try
        {
            var series = await reader.ReadAsync(normalized, http.RequestAborted);
            // Older points were written before ids were normalized.
            if (series.IsEmpty && normalized != query)
                series = await reader.ReadAsync(query, http.RequestAborted);
            return TypedResults.Json(
                new ProjectPerformance(projectId, window.Text, (int)window.Step.TotalSeconds, series),
                ApiJson.Options
            );
        }
        catch (InfluxUnavailableException e) when (e.IsFileLimit)
        {
            return new Problem(
                400,
                "invalid_range",
                "The range is too long for InfluxDB 3 Core, which reads about 72 hours per query by default. Use a shorter range, or raise the server's --query-file-limit."
            );
        }
        catch (InfluxUnavailableException e)
        {
            LogQueryFailed(log, e.Message);
            return new Problem(503, "store_unavailable", "InfluxDB is unavailable. Try again later.")
            {
                RetryAfter = options.Value.RetryAfter,
            };
        }
    }

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "A performance query to InfluxDB failed, and the client got a 503. Error: {Reason}"
    )]
    static partial void LogQueryFailed(ILogger log, string reason);
}
