using System.Text.Json.Serialization;
using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Names;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Features.Statistics.Windows;
using static Pipeline.Features.Statistics.PayableHours.PayUnit;

namespace Pipeline.Features.Statistics.Timesheets;

/// <param name="Amount">The pay, rounded to two decimal places. Null without a rate.</param>
/// <param name="PayableHours">The hours that imported table rows state, plus the active time of other work.</param>
record TimesheetTotals(
    double ActiveHours,
    long TasksSubmitted,
    long TasksAccepted,
    long TasksFixed,
    long TasksReturned,
    long TasksReviewed,
    long AnnotationsCompleted,
    double? Amount,
    double PayableHours
);

/// <param name="UserLabel">The name or else the id, with the id added if another person has the same name.</param>
sealed record TimesheetPerson(
    string UserId,
    string? UserName,
    string UserLabel,
    [property: JsonIgnore] TimesheetTotals Totals
) : TimesheetTotals(Totals);

/// <param name="IsComplete">Whether incomplete_reasons is empty.</param>
/// <param name="EventsNotAccepted">
/// Anyone's events that Ingest rejected or senders dropped during the window. Null for a key that is bound to a user or
/// a project.
/// </param>
/// <param name="DurationOutliers">These people's events whose duration is negative or above the limit.</param>
/// <param name="UnpaidDurationOutliers">The same without table rows, whose pay doesn't depend on the limit.</param>
/// <param name="Total">Its amount is the sum of the people's rounded amounts.</param>
/// <param name="People">Everyone who worked in the window, sorted by name.</param>
sealed record TimesheetSummary(
    string? ProjectId,
    ReportWindow Window,
    string PayBy,
    double? Rate,
    bool IsComplete,
    IReadOnlyList<IncompleteReason> IncompleteReasons,
    long? EventsNotAccepted,
    UncountedTotals Uncounted,
    long DurationOutliers,
    long UnpaidDurationOutliers,
    TimesheetTotals Total,
    IReadOnlyList<TimesheetPerson> People
);

/// <summary>What to pay each person for a period, and whether those numbers are complete.</summary>
static class TimesheetSummaryEndpoint
{
    const int SecondsPerHour = 3600,
        RateMax = 1_000_000_000;

    static readonly (TableColumn Column, Func<TimesheetPerson, object?> Of)[] Columns =
    [
        (new("user_id"), p => p.UserId),
        (new("user_name"), p => p.UserName),
        (new("active_hours", 4), p => p.ActiveHours),
        (new("tasks_submitted"), p => p.TasksSubmitted),
        (new("tasks_accepted"), p => p.TasksAccepted),
        (new("tasks_fixed"), p => p.TasksFixed),
        (new("tasks_returned"), p => p.TasksReturned),
        (new("tasks_reviewed"), p => p.TasksReviewed),
        (new("annotations_completed"), p => p.AnnotationsCompleted),
        (new("amount", 2), p => p.Amount),
        (new("payable_hours", 4), p => p.PayableHours),
    ];

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/timesheet/summary", GetAsync)
            .WithName("GetTimesheetSummary")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("Total each user's hours, tasks and pay for a period, and report whether they are complete")
            .AddEndpointFilter<StoreFilter>()
            .Produces<TimesheetSummary>(200, "application/json", "text/csv")
            .ProducesProblems(400, 503);

    static async Task<Results<JsonHttpResult<TimesheetSummary>, TableStream, Problem>> GetAsync(
        [AsParameters] TimesheetEndpoint.TimesheetWindow parameters,
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [AsParameters] TeamFilter team,
        [FromQuery(Name = "user_id"), Description("Include only this user.")] string? userId,
        [Range(0d, RateMax), Description("The pay per unit of pay_by, in any currency. It is not stored.")]
            double? rate,
        [FromQuery(Name = "pay_by"), AllowedValues(Hour, AcceptedTask, Submission, Annotation, Review)]
        [Description("The unit of rate: hour, accepted_task, submission, annotation or review. Default hour.")]
            string? payBy,
        [AsParameters] TableFormat format,
        PayReader pay,
        CompletenessCheck completeness,
        MissingWorkReader missingWork,
        ImportGapReader imports,
        NameStore names,
        CancellationToken cancellationToken
    )
    {
        if ((parameters.Read(userId, projectId, out var query) ?? team.Check(query)) is { } problem)
            return problem;
        query = await team.ApplyAsync(query);
        // The same window as that of the daily rows.
        if (parameters.StartsWithWholeBucket)
            query = query with
            {
                Edges = [TimeBuckets.Begin(query.Edges[0], BucketUnit.Day, parameters.TimeZone), query.Edges[^1]],
            };
        var (unit, caller) = (payBy ?? Hour, parameters.Http.Caller());

        var scope = new CompletenessScope(parameters.Http, query)
        {
            IsPeriodTotal = true,
            NeedsVerdicts = unit == AcceptedTask,
        };
        var reasons = await completeness.RunAsync(scope, cancellationToken);
        var periodOf = RowDates.ByNoon(query.Edges, parameters.TimeZone, parameters.Clock);
        var (work, statedOutliers) = await pay.ReadAsync(query, periodOf, cancellationToken);
        var namesakes = await names.ReadNamesakesAsync(query.Tenant, cancellationToken);
        var people = work.OrderBy(p => p.UserName ?? p.UserId, StringComparer.OrdinalIgnoreCase)
            .Select(p => new TimesheetPerson(
                p.UserId,
                p.UserName,
                namesakes.Label(p.UserId, p.UserName),
                Sum([p], unit, rate)
            ))
            .ToList();
        CompletenessHeaders.Add(parameters.Http.Response, reasons);
        if (!format.IsJson)
        {
            var rows = people.Select(IReadOnlyList<object?> (p) => [.. Columns.Select(c => c.Of(p))]);
            IReadOnlyList<TableColumn> columns = [.. Columns.Select(c => c.Column)];
            return await format.StreamAsync("timesheet-summary", columns, new[] { rows }.ToAsyncEnumerable());
        }
        var outliers = work.Sum(p => p.Values.DurationOutliers);
        return TypedResults.Json(
            new TimesheetSummary(
                projectId,
                ReportWindow.Of(query),
                unit,
                rate,
                reasons.Count == 0,
                reasons,
                caller is { UserId: null, ProjectId: null }
                    ? await missingWork.CountNotAcceptedAsync(query, cancellationToken)
                    : null,
                (await imports.ReadUncountedAsync(query, cancellationToken)).Plus(reasons),
                outliers,
                Math.Max(0, outliers - statedOutliers),
                Sum(work, unit, rate),
                people
            ),
            ApiJson.Options
        );
    }

    static TimesheetTotals Sum(List<PersonPay> people, string unit, double? rate) =>
        new(
            people.Sum(p => p.Values.ActiveTimeS!.Value) / SecondsPerHour,
            people.Sum(p => p.Values.TasksSubmitted + p.Moved.Of(Submission)),
            people.Sum(p => p.Values.TasksAccepted + p.Moved.Of(TaskOutcome.Accepted)),
            people.Sum(p => p.Values.TasksFixed + p.Moved.Of(TaskOutcome.Fixed)),
            people.Sum(p => p.Values.TasksReturned + p.Moved.Of(TaskOutcome.Returned)),
            people.Sum(p => p.Values.TasksReviewed + p.Moved.Of(Review)),
            people.Sum(p => p.Values.AnnotationsCompleted + p.Moved.Of(Annotation)),
            rate is null
                ? null
                : (double)people.Sum(p => Amount(unit, Decimals.AsWritten(rate.Value), Quantity(p, unit), 2)),
            PayableTime.Hours(people.Sum(p => p.PayableSeconds))
        );

    static decimal Quantity(PersonPay person, string unit) =>
        person.Moved.Of(unit)
        + unit switch
        {
            AcceptedTask => person.Values.TasksAccepted + person.Values.TasksFixed,
            Submission => person.Values.TasksSubmitted,
            Annotation => person.Values.AnnotationsCompleted,
            Review => person.Values.TasksReviewed,
            _ => person.PayableSeconds,
        };
}
