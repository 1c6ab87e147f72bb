using System.Text.Json.Serialization;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Progress.AnnotationTasks;

/// <summary>The number of tasks in each state. ToDo is null if the project never reported creating a task.</summary>
sealed record TasksLeft(long? ToDo, long InWork, long Submitted, long Accepted, long Returned, long Skipped);

/// <param name="Items">Tasks submitted for the first time.</param>
/// <param name="Submitted">All submissions, including those of returned tasks.</param>
/// <param name="Accepted">Tasks that became accepted. A task with submission ids counts only the first time.</param>
/// <param name="Verdicts">The number of review decisions.</param>
/// <param name="Waits">
/// The seconds from submission to review, for the reviews in this bucket. It omits imported spreadsheet rows that have
/// one time for both.
/// </param>
/// <param name="Left">The tasks by state at the end of the bucket.</param>
sealed record ThroughputBucket(
    DateTime Start,
    DateTime End,
    long Items,
    long Submitted,
    long Accepted,
    long Returned,
    long Skipped,
    long Verdicts,
    [property: JsonIgnore] SecondSums Waits,
    TasksLeft Left
)
{
    public double? WaitP50S => Waits.Percentile(0.5);

    public double? WaitP90S => Waits.Percentile(0.9);
}

/// <param name="TasksCompleteFrom">Null if no task data is missing.</param>
sealed record ProjectThroughput(
    string ProjectId,
    string? ProjectName,
    ReportWindow Window,
    IReadOnlyList<ThroughputBucket> Series,
    DateTime? TasksCompleteFrom,
    DateTime? TasksCompleteTo
);

/// <summary>A project's completed tasks, remaining tasks and review wait times.</summary>
static class ThroughputEndpoint
{
    /// <summary>A series needs both ends, so the default is the last two weeks.</summary>
    public sealed class ThroughputWindow : WindowQuery
    {
        internal override int? DefaultDays => 14;
    }

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/projects/{project_id}/throughput", GetAsync)
            .WithName("GetThroughput")
            .ConfinedBy("project_id")
            .WithSummary("Get a project's submitted, reviewed and remaining tasks and its review wait times, over time")
            .AsReport<ProjectThroughput>();

    static async Task<Results<JsonHttpResult<ProjectThroughput>, Problem>> GetAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [AsParameters] ThroughputWindow parameters,
        [AllowedValues("hour", "day", "week", "month"), Description("hour, day, week or month. Default day.")]
            string? bucket,
        HttpContext http,
        ThroughputReader throughput,
        MetricsReader metrics,
        MemberReader members,
        NameStore names
    )
    {
        projectId = http.GetRawSegment(fromEnd: 1) ?? projectId;
        if (
            (
                parameters.Read(null, projectId, out var query)
                ?? parameters.SplitIntoBuckets(bucket ?? "day", ref query)
            ) is
            { } problem
        )
            return problem;
        query = await members.ResolveSpellingAsync(query, http.RequestAborted);
        var tasks = await metrics.ReadTaskCompletenessAsync(http.RequestAborted);
        return TypedResults.Json(
            new ProjectThroughput(
                projectId,
                await names.ReadAsync(query.Tenant, NamedKind.Project, query.ProjectId!, http.RequestAborted),
                ReportWindow.Of(query),
                await throughput.ReadAsync(query, http.RequestAborted),
                tasks.From,
                tasks.To
            ),
            ApiJson.Options
        );
    }
}
