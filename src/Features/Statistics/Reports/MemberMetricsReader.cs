using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Reports;

/// <summary>The metrics of one user in one project and one bucket.</summary>
/// <param name="Start">Null if the window has no start.</param>
/// <param name="End">Exclusive. Null if the window has no end.</param>
sealed record MemberRow(
    string UserId,
    string ProjectId,
    DateTime? Start,
    DateTime? End,
    [property: JsonIgnore] MetricValues Values
) : MetricValues(Values)
{
    public string? UserName { get; init; }

    public string? ProjectName { get; init; }

    /// <summary>Whether the user has no events and no time in this bucket.</summary>
    internal bool IsEmpty => Events == 0 && SessionTimeS is null or 0;
}

/// <summary>Reads the metrics of members page by page, so memory use does not grow with their number.</summary>
sealed class MemberMetricsReader(MemberReader members, MetricsReader metrics, NameStore names)
{
    /// <summary>The limits on members and on result rows per statement.</summary>
    const int MembersMax = 50,
        RowsMax = 2000;

    /// <summary>
    /// Returns a row per member and bucket, in byte order of project and user. Pages do not share a snapshot.
    /// </summary>
    /// <param name="query">Without a user and a project, it selects the whole tenant.</param>
    public async IAsyncEnumerable<IReadOnlyList<MemberRow>> PagesAsync(
        MetricsQuery query,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        query = await members.ResolveSpellingAsync(query, cancellationToken);

        var limit = Math.Clamp(RowsMax / (query.Edges.Count - 1), 1, MembersMax);
        Member? after = null;
        do
        {
            var page = await members.ReadAsync(query, after, limit, cancellationToken);
            yield return await ReadAsync(query, page, cancellationToken);
            after = page.Count < limit ? null : page[^1];
        } while (after is not null);
    }

    static MemberRow Row(MetricsQuery query, Member member, int bucket, MetricValues values) =>
        new(
            member.UserId,
            member.ProjectId,
            ReportWindow.NullIfOpen(query.Edges[bucket]),
            ReportWindow.NullIfOpen(query.Edges[bucket + 1]),
            values
        );

    /// <returns>Rows ordered by member and then by bucket.</returns>
    public async Task<IReadOnlyList<MemberRow>> ReadAsync(
        MetricsQuery query,
        IReadOnlyList<Member> page,
        CancellationToken cancellationToken
    )
    {
        var rows = new List<MemberRow>();
        var userNames = await names.ReadAsync(
            query.Tenant,
            NamedKind.User,
            page.Select(m => m.UserId),
            cancellationToken
        );
        var projectNames = await names.ReadAsync(
            query.Tenant,
            NamedKind.Project,
            page.Select(m => m.ProjectId),
            cancellationToken
        );
        foreach (var project in page.GroupBy(m => m.ProjectId))
        {
            var users = project.Select(m => m.UserId).ToList();
            // One user isn't split, so that the rows under all of their ids are combined.
            var isSplit = query.UserId is null;
            var ofProject = query with { ProjectId = project.Key };
            var result = await metrics.ReadAsync(
                isSplit ? ofProject with { Users = users, Split = MetricsSplit.User } : ofProject,
                cancellationToken
            );
            foreach (var user in users)
                for (var i = 0; i < query.Edges.Count - 1; i++)
                    rows.Add(
                        Row(query, new Member(project.Key, user), i, result.ValuesAt(isSplit ? user : "", i)) with
                        {
                            UserName = userNames.GetValueOrDefault(user),
                            ProjectName = projectNames.GetValueOrDefault(project.Key),
                        }
                    );
        }
        return rows;
    }
}
