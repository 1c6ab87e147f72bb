using System.Runtime.CompilerServices;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Statistics.Workloads;

/// <summary>One user's metrics over all selected projects, in one bucket of the window.</summary>
sealed record PersonRow(string UserId, string? UserName, int Bucket, MetricValues Values);

/// <param name="Work">The total of all users on the page.</param>
/// <param name="Time">Their total time; null if the query filters by tool or annotation type.</param>
sealed record PeoplePage(IReadOnlyList<PersonRow> Rows, WorkSums Work, TimeSums? Time, TaskCompleteness Tasks);

/// <summary>
/// Reads users' metrics page by page. Time in which a user worked on two projects at once is counted once.
/// </summary>
sealed class PeopleMetricsReader(
    DirectoryReader directory,
    MemberReader members,
    MetricsReader metrics,
    NameStore names
)
{
    /// <summary>The most users, and the most result rows, per statement.</summary>
    const int PeopleMax = 50,
        RowsMax = 2000;

    public async IAsyncEnumerable<PeoplePage> PagesAsync(
        MetricsQuery query,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        query = await members.ResolveSpellingAsync(query, cancellationToken);
        // One user isn't split, so that the rows under the id and under its pseudonym are combined.
        var isSplit = query.UserId is null;
        var buckets = query.Edges.Count - 1;
        var limit = Math.Clamp(RowsMax / buckets, 1, PeopleMax);
        IReadOnlyList<string> users = [];
        do
        {
            users = query.UserId is { } only
                ? [only]
                : await directory.ReadUserIdsAsync(query, users.Count > 0 ? users[^1] : null, limit, cancellationToken);
            if (users.Count == 0)
                yield break;
            var result = await metrics.ReadAsync(
                isSplit ? query with { Users = users, Split = MetricsSplit.User } : query,
                cancellationToken
            );
            var userNames = await names.ReadAsync(query.Tenant, NamedKind.User, users, cancellationToken);
            yield return new PeoplePage(
                [
                    .. from user in users
                    from bucket in Enumerable.Range(0, buckets)
                    select new PersonRow(
                        user,
                        userNames.GetValueOrDefault(user),
                        bucket,
                        result.ValuesAt(isSplit ? user : "", bucket)
                    ),
                ],
                result.TotalWork,
                result.TotalTime,
                result.Tasks
            );
        } while (isSplit && users.Count == limit);
    }
}
