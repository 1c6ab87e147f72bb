using System.Runtime.CompilerServices;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Features.Statistics.Workloads;

namespace Pipeline.Features.Statistics.Timesheets;

/// <summary>Adds projects, reviewing and payable time to each person's metrics, and omits empty buckets.</summary>
sealed class TimesheetEntries(
    PeopleMetricsReader people,
    WorkDayReader workDays,
    TimesheetReader timesheets,
    PayableTimeReader payableTime,
    MemberReader members,
    NameStore names,
    TimeProvider clock
)
{
    const string Separator = ", ";
    const double SecondsPerHour = 3600;

    public async IAsyncEnumerable<IEnumerable<TimesheetRow>> PagesAsync(
        MetricsQuery query,
        TimeZoneInfo zone,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        query = await members.ResolveSpellingAsync(query, cancellationToken);
        string[] StoredIds(PersonRow row) => query.UserId is null ? query.People.IdsOf(row.UserId) : query.UserIds;
        var periodOf = RowDates.ByNoon(query.Edges, zone, clock);
        var timeAndTasks = query with { IncludesSessions = false, IncludesAllSums = false };
        await foreach (var page in people.PagesAsync(timeAndTasks, cancellationToken))
        {
            var ofPage = query with { Users = [.. page.Rows.SelectMany(StoredIds).Distinct()] };
            var payable = await payableTime.ReadAsync(ofPage, cancellationToken, periodOf);
            var moved = payable.Moved.ToLookup(count => (query.PersonOf(count.UserId), count.Period));
            IEnumerable<MovedCount> MovedOf(PersonRow row) => moved[(row.UserId, row.Bucket)];
            var days = await workDays.ReadAsync(ofPage, withHistograms: false, cancellationToken);
            var work = days.ToLookup(day => (query.UserId ?? day.UserId, day.Day));
            IEnumerable<WorkDay> WorkOf(PersonRow row) => work[(row.UserId, row.Bucket)];
            bool HasEvents(PersonRow row) => WorkOf(row).Any(day => day.Events > 0);
            decimal PayableSeconds(PersonRow row) => payable.SecondsOf(row.UserId, row.Bucket, row.Values);
            var rows = page
                .Rows.Where(r => HasEvents(r) || MovedOf(r).Any() || r.Values.ActiveTimeS > 0 || PayableSeconds(r) > 0)
                .ToList();
            var users = rows.SelectMany(StoredIds).Distinct().ToArray();
            var reviewing = await timesheets.ReadReviewSecondsAsync(query, users, cancellationToken);
            var projectNames = await names.ReadAsync(
                query.Tenant,
                NamedKind.Project,
                days.Select(day => day.ProjectId).Union(payable.Moved.Select(count => count.ProjectId)),
                cancellationToken
            );
            yield return from row in rows
            let more = MovedOf(row)
            let ids = WorkOf(row)
                .Select(day => day.ProjectId)
                .Union(more.Select(count => count.ProjectId))
                .Order(StringComparer.Ordinal)
                .ToList()
            select new TimesheetRow(
                Periods.DateOf(query.Edges[row.Bucket], zone),
                row.UserId,
                row.UserName,
                row.Values.ActiveTimeS!.Value / SecondsPerHour,
                row.Values.TasksSubmitted + more.Of(PayUnit.Submission),
                row.Values.TasksSkipped + more.Of(TaskOutcome.Skipped),
                row.Values.TasksAccepted + more.Of(TaskOutcome.Accepted),
                row.Values.TasksFixed + more.Of(TaskOutcome.Fixed),
                row.Values.TasksReturned + more.Of(TaskOutcome.Returned),
                (HasEvents(row) ? WorkOf(row).Sum(day => day.Completed) : 0) + more.Of(PayUnit.Annotation),
                row.Values.TasksReviewed + more.Of(PayUnit.Review),
                row.Values.ReviewsAccepted + more.ReviewsOf(TaskOutcome.Accepted),
                row.Values.ReviewsFixed + more.ReviewsOf(TaskOutcome.Fixed),
                row.Values.ReviewsReturned + more.ReviewsOf(TaskOutcome.Returned),
                StoredIds(row).Sum(id => reviewing.GetValueOrDefault((id, row.Bucket))) / SecondsPerHour,
                ids.Count > 0 ? string.Join(Separator, ids) : query.ProjectId,
                ids.Any(projectNames.ContainsKey)
                    ? string.Join(Separator, ids.Select(id => projectNames.GetValueOrDefault(id) ?? id))
                    : null,
                PayableTime.Hours(PayableSeconds(row))
            );
        }
    }
}
