using System.Runtime.CompilerServices;
using Pipeline.Reporting.Pay;
using Pipeline.Reporting.Queries;
using Pipeline.Sinks.Names;

namespace Pipeline.Reporting.People;

/// <summary>Adds projects, reviewing and payable time to each person's metrics, and omits empty buckets.</summary>
sealed class TimesheetEntries(
    PeopleMetricsReader people,
    TimesheetReader timesheets,
    PayableTimeReader payableTime,
    MemberReader members,
    NameStore names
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
        string[] StoredIds(PersonRow row) => query.UserId is null ? [row.UserId] : query.UserIds;
        await foreach (var page in people.PagesAsync(query, cancellationToken))
        {
            var payable = await payableTime.ReadAsync(
                query with
                {
                    Users = [.. page.Rows.SelectMany(StoredIds).Distinct()],
                },
                cancellationToken
            );
            decimal PayableSeconds(PersonRow row) => payable.SecondsOf(row.UserId, row.Bucket, row.Values);
            var rows = page
                .Rows.Where(r => r.Values.Events > 0 || r.Values.ActiveTimeS > 0 || PayableSeconds(r) > 0)
                .ToList();
            var users = rows.SelectMany(StoredIds).Distinct().ToArray();
            var projects = await timesheets.ReadProjectsAsync(query, users, cancellationToken);
            var reviewing = await timesheets.ReadReviewSecondsAsync(query, users, cancellationToken);
            var projectNames = await names.ReadAsync(
                query.Tenant,
                NamedKind.Project,
                projects.SelectMany(ids => ids),
                cancellationToken
            );
            yield return from row in rows
            let ids = StoredIds(row)
                .SelectMany(id => projects[(id, row.Bucket)])
                .Distinct()
                .Order(StringComparer.Ordinal)
                .ToList()
            select new TimesheetRow(
                DateOnly.FromDateTime(TimeZoneInfo.ConvertTimeFromUtc(query.Edges[row.Bucket], zone)),
                row.UserId,
                row.UserName,
                row.Values.ActiveTimeS!.Value / SecondsPerHour,
                row.Values.TasksSubmitted,
                row.Values.TasksSkipped,
                row.Values.TasksAccepted,
                row.Values.TasksFixed,
                row.Values.TasksReturned,
                row.Values.AnnotationsCompleted,
                row.Values.TasksReviewed,
                row.Values.ReviewsAccepted,
                row.Values.ReviewsFixed,
                row.Values.ReviewsReturned,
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
