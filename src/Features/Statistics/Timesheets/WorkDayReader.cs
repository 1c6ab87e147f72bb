using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.Timesheets;

/// <summary>Reads work by user, project, tool and day in any time zone, mostly from the daily rollups.</summary>
sealed class WorkDayReader(NpgsqlDataSource database)
{
    public async Task<List<WorkDay>> ReadAsync(
        MetricsQuery query,
        bool withHistograms,
        CancellationToken cancellationToken
    )
    {
        long[] edges = [.. query.Edges.Select(edge => edge.Ticks)];
        var days = new List<WorkDay>();
        var sql = new QuerySql(query);
        await using var command = sql.Command(database, Sql(sql));
        await PackedRollups.ReadAsync(
            command,
            (projectId, userId, entries) =>
                days.AddRange(SumByDay(new(projectId, userId), entries, edges, withHistograms)),
            cancellationToken
        );
        return days;
    }

    static WorkDay[] SumByDay(Member member, ReadOnlySpan<byte> entries, long[] edges, bool withHistograms)
    {
        var days = new Dictionary<(string Tool, int Day), WorkDay>();
        WorkDay? work = null;
        ReadOnlySpan<byte> previousTool = [];
        while (!entries.IsEmpty)
        {
            var sums = new ToolSums(ref entries);
            var day = ActiveTime.BucketOf(sums.Bucket.Ticks, edges);
            if (day < 0)
                continue;
            if (work?.Day != day || !sums.ToolUtf8.SequenceEqual(previousTool))
            {
                var tool = Encoding.UTF8.GetString(sums.ToolUtf8);
                if (!days.TryGetValue((tool, day), out work))
                    days[(tool, day)] = work = new WorkDay(member.ProjectId, member.UserId, tool, day);
                previousTool = sums.ToolUtf8;
            }
            work.Add(sums, withHistograms);
        }
        // A fixed order keeps ties in reports from depending on which days are rolled up.
        return [.. days.Values.OrderBy(d => d.Tool, StringComparer.Ordinal).ThenBy(d => d.Day)];
    }

    static string Sql(QuerySql sql)
    {
        var members = PackedRollups.Select(sql, "tool_sums", ToolSums.Sql);
        if (sql.Query.People.IsEmpty)
            return members;
        return $"""
            SELECT project_id, {sql.Person("user_id")} AS user_id, string_agg(entries, '') AS entries
            FROM ({members}) AS members GROUP BY 1, 2 ORDER BY 1, 2
            """;
    }
}
