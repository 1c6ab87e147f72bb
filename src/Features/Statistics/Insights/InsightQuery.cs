using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Insights;

/// <summary>The parameters that every insight about a user takes.</summary>
class InsightQuery : ActiveTimeQuery
{
    [FromRoute(Name = "user_id")]
    public required string UserId { get; init; }

    [FromQuery(Name = "project_id"), Description("Include only this project.")]
    public string? ProjectId { get; init; }

    internal Problem? Read(out MetricsQuery query) => Read(Http.GetRawSegment() ?? UserId, ProjectId, out query);
}

sealed class TrendQuery : InsightQuery
{
    [FromQuery(Name = "bucket"), AllowedValues("day", "week")]
    [Description("day or week (from Monday). Default day. The default window is the last 30 days.")]
    public string? Bucket { get; init; }

    internal override int? DefaultDays => 30;
}
