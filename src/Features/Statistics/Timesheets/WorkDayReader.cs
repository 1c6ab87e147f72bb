using System.Buffers;
using System.Data;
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
        await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SequentialAccess, cancellationToken);
        // The entries of a large team take many megabytes, so all rows share one buffer.
        var buffer = new ArrayBufferWriter<byte>();
        while (await reader.ReadAsync(cancellationToken))
        {
            var member = new Member(
                await reader.GetFieldValueAsync<string>("project_id", cancellationToken),
                await reader.GetFieldValueAsync<string>("user_id", cancellationToken)
            );
            await using var stream = await reader.GetFieldValueAsync<Stream>("tool_sums", cancellationToken);
            var entries = buffer.GetMemory((int)stream.Length)[..(int)stream.Length];
            await stream.ReadExactlyAsync(entries, cancellationToken);
            days.AddRange(SumByDay(member, entries.Span, edges, withHistograms));
        }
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

    /// <summary>
    /// Like <see cref="RollupSql"/>, this reads rolled-up days, changed days and unfinished days in one snapshot. The
    /// first and last day can have entries outside the window.
    /// </summary>
    static string Sql(QuerySql sql)
    {
        var (from, to) = (sql.Bind(sql.Query.Edges[0]), sql.Bind(sql.Query.Edges[^1]));
        var period = sql.BucketOf("a.bucket");
        string Computed(string start, string end) =>
            ToolSums.Sql("pipeline.activity", "m", $"a.bucket >= {start} AND a.bucket < {end}", period);

        const string rolledUpBefore = "(SELECT added_up_before FROM pipeline.days_state)";
        var ofMember = $"""
            (tenant, user_id, project_id) = (m.tenant, m.user_id, m.project_id)
                AND day >= {sql.Bind(sql.Query.Edges[0].Date)} AND day < least({to}, {rolledUpBefore})
            """;
        var changedDays = $"SELECT DISTINCT day FROM pipeline.changed_days WHERE {ofMember}";
        var computedDay = Computed("d.day", "d.day + interval '24 hours'");
        var members = $"""
            SELECT m.project_id, m.user_id, (SELECT coalesce(string_agg(tool_sums, ''), '') FROM (
                SELECT coalesce(d.tool_sums, {computedDay}) AS tool_sums FROM pipeline.activity_days d
                WHERE {ofMember} AND day <> ALL (ARRAY({changedDays}))
                UNION ALL SELECT {computedDay} FROM ({changedDays}) AS d
                UNION ALL SELECT {Computed($"greatest({from}, {rolledUpBefore})", to)}) AS parts) AS tool_sums
            FROM pipeline.members m WHERE {sql.MemberFilter()}{sql.AndUser("m.user_id")} ORDER BY 1, 2
            """;
        if (sql.Query.People.IsEmpty)
            return members;
        return $"""
            SELECT project_id, {sql.Person("user_id")} AS user_id, string_agg(tool_sums, '') AS tool_sums
            FROM ({members}) AS members GROUP BY 1, 2 ORDER BY 1, 2
            """;
    }
}
