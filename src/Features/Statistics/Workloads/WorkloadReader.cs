using Pipeline.Features.People.Names;

namespace Pipeline.Features.Statistics.Workloads;

/// <param name="Values">Holds only active time, submissions, reviews, completions and outliers.</param>
/// <param name="ActiveSeconds">The active time in each bucket of the query.</param>
sealed record PersonWorkload(string UserId, string? UserName, MetricValues Values, long[] ActiveSeconds);

/// <summary>
/// Reads everyone's hours and task counts in one round trip. <see cref="PeopleMetricsReader"/> has all metrics, but its
/// pages and histograms take seconds for thousands of people.
/// </summary>
sealed class WorkloadReader(NpgsqlDataSource database, MemberReader members, NameStore names)
{
    /// <param name="alsoInclude">People to list even if they have no active time and no counts.</param>
    /// <returns>The people who worked in the window, in byte order of their ids.</returns>
    public async Task<List<PersonWorkload>> ReadAsync(
        MetricsQuery query,
        CancellationToken cancellationToken,
        IReadOnlySet<string>? alsoInclude = null
    )
    {
        query = await members.ResolveSpellingAsync(query, cancellationToken);
        // One user isn't split, so that the rows under the id and under its pseudonym are combined.
        query = query with
        {
            Split = query.UserId is null ? MetricsSplit.User : MetricsSplit.None,
            IncludesSessions = false,
        };
        var result = await ExecuteAsync(query, cancellationToken);
        var people = (
            from part in result.Parts.Union(alsoInclude?.Select(id => query.UserId is null ? id : "") ?? [])
            let id = query.UserId ?? part
            let values = result.Values(part)
            where !SourceIds.IsNobody(id) && (HasWork(values) || alsoInclude?.Contains(id) == true)
            select new PersonWorkload(id, null, values, ActiveSeconds(result, part, query.Edges.Count - 1))
        ).ToList();
        var userNames = await names.ReadAsync(
            query.Tenant,
            NamedKind.User,
            people.Select(p => p.UserId),
            cancellationToken
        );
        return
        [
            .. people
                .Select(p => p with { UserName = userNames.GetValueOrDefault(p.UserId) })
                .OrderBy(p => p.UserId, StringComparer.Ordinal),
        ];
    }

    static bool HasWork(MetricValues values) =>
        values.ActiveTimeS > 0 || values.TasksSubmitted + values.TasksReviewed + values.AnnotationsCompleted > 0;

    static long[] ActiveSeconds(MetricsResult result, string part, int buckets) =>
        [.. Enumerable.Range(0, buckets).Select(i => (long)result.Time!.GetValueOrDefault((part, i)).ActiveSeconds)];

    async Task<MetricsResult> ExecuteAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(MetricsSql.SelectIsKnown(query));
        batch.BatchCommands.Add(MetricsSql.SelectSlots(query));
        var wholeWindow = query with { Edges = [query.Edges[0], query.Edges[^1]] };
        foreach (var statement in TaskMetricsSql.CountStatements(wholeWindow))
            batch.BatchCommands.Add(statement);
        batch.BatchCommands.Add(Completions(wholeWindow));
        return await MetricsReader.ExecuteAsync(batch, query, cancellationToken);
    }

    static NpgsqlBatchCommand Completions(MetricsQuery query)
    {
        const string columns = "user_id, completed, timed_completions, completion_us, duration_outliers";
        var sql = new QuerySql(query);
        var rows = RollupSql.Within(sql, columns, query.Edges[0], query.Edges[^1]);
        var part = query.Split == MetricsSplit.User ? sql.Person("r.user_id") : "''";
        return sql.BatchCommand(
            $"""
            SELECT {part} AS part, 0 AS bucket, coalesce(sum(r.completed), 0)::bigint AS completed,
                coalesce(sum(r.timed_completions), 0)::bigint AS timed_completions,
                coalesce(sum(r.completion_us), 0)::bigint AS completion_us,
                coalesce(sum(r.duration_outliers), 0)::bigint AS duration_outliers
            FROM {rows} GROUP BY 1
            """
        );
    }
}
