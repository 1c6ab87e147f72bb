using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Timesheets;

/// <param name="Date">The first day of the bucket.</param>
/// <param name="ReviewHours">The part of the active hours that was spent reviewing other people's tasks.</param>
/// <param name="ProjectId">The projects that the row covers, separated by a comma and a space.</param>
/// <param name="ProjectName">Their names in the same order. Null if none of them has a name.</param>
/// <param name="PayableHours">The hours that imported table rows state, plus the active time of other work.</param>
sealed record TimesheetRow(
    DateOnly Date,
    string UserId,
    string? UserName,
    double ActiveHours,
    long TasksSubmitted,
    long TasksSkipped,
    long TasksAccepted,
    long TasksFixed,
    long TasksReturned,
    long AnnotationsCompleted,
    long TasksReviewed,
    long ReviewsAccepted,
    long ReviewsFixed,
    long ReviewsReturned,
    double ReviewHours,
    string? ProjectId,
    string? ProjectName,
    double PayableHours
);

/// <summary>Each user's hours and work by day, week or month, for payroll.</summary>
static class TimesheetEndpoint
{
    /// <summary>The default window is the last 31 days.</summary>
    public sealed class TimesheetWindow : WindowQuery
    {
        internal override int? DefaultDays => 31;

        /// <summary>Also with <c>days</c>: a row has no end, so a partial bucket would look like little work.</summary>
        internal override bool StartsWithWholeBucket => From is null && Period is null;
    }

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/timesheet", GetAsync)
            .WithName("GetTimesheet")
            .ConfinedBy("user_id", "project_id")
            .WithSummary(
                "Export each user's hours, tasks, reviews and projects by day, week or month, as CSV, XLSX or JSON"
            )
            .WithDescription(
                "Returns one row for each user and bucket with activity. date is the bucket's first day in tz. active_hours is the active time in all selected projects, with overlapping time counted once. payable_hours counts imported table rows with exactly their stated hours. A user's rows add up to their total for the window. The headers X-Is-Complete and X-Incomplete-Reasons report whether work may be missing."
            )
            .AsReport<IReadOnlyList<TimesheetRow>>("text/csv");

    static async Task<Results<TableStream, Problem>> GetAsync(
        [AsParameters] TimesheetWindow parameters,
        [AllowedValues("day", "week", "month"), Description("day, week (from Monday) or month. Default day.")]
            string? bucket,
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [AsParameters] TeamFilter team,
        [FromQuery(Name = "user_id"), Description("Include only this user.")] string? userId,
        [AsParameters] TableFormat format,
        TimesheetEntries entries,
        CompletenessCheck completeness,
        CancellationToken cancellationToken
    )
    {
        if ((parameters.Read(userId, projectId, out var query) ?? team.Check(query)) is { } problem)
            return problem;
        query = await team.ApplyAsync(query);
        if (parameters.SplitIntoBuckets(bucket ?? "day", ref query) is { } invalidBuckets)
            return invalidBuckets;
        var scope = new CompletenessScope(parameters.Http, query) { IsPeriodTotal = true, NeedsTaskTimes = true };
        var reasons = await completeness.RunAsync(scope, cancellationToken);
        var table = await format.StreamAsync(
            "timesheet",
            entries.PagesAsync(query, parameters.TimeZone, cancellationToken),
            TableFormat.Csv
        );
        CompletenessHeaders.Add(parameters.Http.Response, reasons);
        return table;
    }
}
