using System.Text.Json.Serialization;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Quality;

sealed record QualityBucket(DateTime Start, DateTime End, [property: JsonIgnore] QualityMetrics Values)
    : QualityMetrics(Values);

/// <summary>A value that is not among the known values of its field.</summary>
sealed record UnknownWord(string ProjectId, string Field, string Word, long Events);

/// <param name="Notes">Caveats for reading the metrics.</param>
sealed record QualityResponse(
    string? ProjectId,
    ReportWindow Window,
    IReadOnlyList<string> Notes,
    [property: JsonIgnore] QualityMetrics Values,
    string Definitions = MetricDefinitions.Path
) : QualityMetrics(Values)
{
    /// <summary>Absent unless the request names a user.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? UserId { get; init; }

    /// <summary>From the UTC days that the window overlaps, most frequent first. A project keeps 50 per day.</summary>
    public IReadOnlyList<UnknownWord> UnknownWords { get; init; } = [];

    /// <summary>Absent unless the request names a bucket.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<QualityBucket>? Series { get; init; }
}

sealed class QualityQuery : WindowQuery
{
    [FromQuery(Name = "bucket"), AllowedValues("hour", "day", "week", "month")]
    [Description(StatisticsQuery.BucketDescription)]
    public string? Bucket { get; init; }

    [FromQuery(Name = "project_id"), Description("Only this project.")]
    public string? ProjectId { get; init; }

    [FromQuery(Name = "user_id"), Description("Only this user. The default window is then 7 days.")]
    public string? UserId { get; init; }

    /// <summary>A user's counts have no aggregates, so an open window would scan every stored event.</summary>
    internal override int? DefaultDays => UserId is null ? null : 7;

    internal Problem? Read(out MetricsQuery query) =>
        Read(UserId, ProjectId, out query) ?? SplitIntoBuckets(Bucket, ref query);
}

static class QualityEndpoint
{
    const string WindowNote =
            "The window selects events by their time of receipt. Sessions and coverage count by the session's start.",
        IngestNote =
            "Ingest stores rejected, refused_batches and client_dropped every 10 s. A crash loses the latest counts, "
            + "and a connection that fails during the write can count them twice.",
        UserNote =
            "duplicates, rejected, refused_batches, client_dropped and unknown_words are not recorded per user. "
            + "The other counts cover the events and dead letters that are still stored.";

    public static void MapQuality(this IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/quality", GetAsync)
            .WithName("GetQuality")
            .ConfinedBy("project_id", "user_id")
            .WithSummary("Get data quality: events that arrived late, with a wrong clock, twice, or not at all")
            .AsReport<QualityResponse>();

    static async Task<Results<JsonHttpResult<QualityResponse>, Problem>> GetAsync(
        [AsParameters] QualityQuery parameters,
        QualityReader reader,
        CancellationToken cancellationToken
    )
    {
        if (parameters.Read(out var query) is { } problem)
            return problem;
        var buckets = await reader.ReadAsync(query, cancellationToken);
        var total = new QualitySums();
        foreach (var bucket in buckets)
            total.Add(bucket);
        var scope = (IsOneProject: query.ProjectId is not null, IsOneUser: query.UserId is not null);
        var response = new QualityResponse(
            parameters.ProjectId,
            ReportWindow.Of(query),
            [WindowNote, scope.IsOneUser ? UserNote : IngestNote],
            new QualityMetrics(total, scope)
        )
        {
            UserId = parameters.UserId,
            UnknownWords = scope.IsOneUser ? [] : await reader.ReadWordsAsync(query, cancellationToken),
            Series = parameters.Bucket is null
                ? null
                :
                [
                    .. buckets.Select(
                        (sums, i) => new QualityBucket(query.Edges[i], query.Edges[i + 1], new(sums, scope))
                    ),
                ],
        };
        return TypedResults.Json(response, ApiJson.Options);
    }
}
