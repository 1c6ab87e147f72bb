using System.Text.Json.Serialization;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Reports;

/// <summary>The metrics of a window, with a series if the request names a bucket.</summary>
abstract record StatisticsResponse([property: JsonIgnore] MetricValues Values) : MetricValues(Values)
{
    public ReportWindow? Window { get; init; }

    /// <summary>Present if the task metrics lack events that were received before this time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTime? TasksCompleteFrom { get; init; }

    /// <summary>
    /// Present if they lack events received after this time, because older ones are still being read.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTime? TasksCompleteTo { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<BucketStatistics>? Series { get; init; }

    /// <summary>Fills in the properties above.</summary>
    internal static T Complete<T>(T response, MetricsQuery query, MetricsResult result, bool withSeries)
        where T : StatisticsResponse =>
        response with
        {
            Window = ReportWindow.Of(query),
            TasksCompleteFrom = result.Tasks.From,
            TasksCompleteTo = result.Tasks.To,
            Series = withSeries
                ?
                [
                    .. query
                        .Edges.Skip(1)
                        .Select((end, i) => new BucketStatistics(query.Edges[i], end, result.Values(i))),
                ]
                : null,
        };
}

/// <param name="End">Exclusive.</param>
sealed record BucketStatistics(DateTime Start, DateTime End, [property: JsonIgnore] MetricValues Values)
    : MetricValues(Values);

sealed record ProjectStatistics(string ProjectId, bool Known, DateTime? LastActivity, MetricValues Values)
    : StatisticsResponse(Values)
{
    public string? ProjectName { get; init; }
}

/// <param name="TotalTime">In milliseconds.</param>
/// <param name="AvgAnnotationTime">In milliseconds. 0 without data.</param>
/// <param name="LastActivity">The time of the latest annotation event.</param>
sealed record ProjectOfUser(
    string ProjectId,
    long TotalAnnotations,
    double TotalTime,
    double AvgAnnotationTime,
    DateTime LastActivity
)
{
    public string? ProjectName { get; init; }
}

/// <summary>The metrics of a user. Clients of Xtreme1's efficiency service read this response.</summary>
sealed record UserStatistics(
    string UserId,
    bool Known,
    int ProjectsCount,
    IReadOnlyList<ProjectOfUser> Projects,
    MetricValues Values
) : StatisticsResponse(Values)
{
    public string? UserName { get; init; }

    /// <param name="result">Must be split by project.</param>
    internal static async Task<UserStatistics> OfAsync(
        string userId,
        MetricsQuery query,
        MetricsResult result,
        NameStore names,
        CancellationToken cancellationToken,
        bool withSeries = false
    )
    {
        List<ProjectOfUser> projects =
        [
            .. from id in result.Parts.Where(p => p.Length > 0).Order(StringComparer.Ordinal)
            let work = result.SumByPart(id)
            where work.Annotations > 0
            let values = new MetricValues(work, null)
            select new ProjectOfUser(
                id,
                values.TotalAnnotations,
                values.TotalTime,
                values.AvgAnnotationTime ?? 0,
                work.LastAnnotation!.Value
            ),
        ];
        var projectNames = await names.ReadAsync(
            query.Tenant,
            NamedKind.Project,
            projects.Select(p => p.ProjectId),
            cancellationToken
        );
        var response = new UserStatistics(
            userId,
            result.Known,
            projects.Count,
            [.. projects.Select(p => p with { ProjectName = projectNames.GetValueOrDefault(p.ProjectId) })],
            result.Values().ForXtreme1Clients()
        )
        {
            UserName =
                query.BoundProjectId is not null && !result.Known
                    ? null
                    : await names.ReadAsync(query.Tenant, NamedKind.User, query.UserId!, cancellationToken),
        };
        return Complete(response, query, result, withSeries);
    }
}
