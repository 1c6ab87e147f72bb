using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Pay.Pricing;

/// <summary>Reads the work that rates apply to, by project.</summary>
/// <param name="query">No rate may change within one of its buckets. It selects stored ids.</param>
sealed class WorkReader(NpgsqlConnection session, MetricsQuery query)
{
    /// <summary>A user and a project as one value. Ids have no control characters.</summary>
    const string Member = "m.user_id || chr(10) || m.project_id";

    List<MovedCount>? _moved;

    /// <summary>The dates that <see cref="ReadTimeAsync"/> has read, by which counts are moved too.</summary>
    public RowDates? Dates { get; set; }

    /// <param name="periodOf">If null, rows with only a date count at the times that the importer chose.</param>
    /// <returns>The time of each person.</returns>
    public async Task<Dictionary<string, PersonTime>> ReadTimeAsync(
        PersonMap people,
        PeriodOfDate? periodOf,
        CancellationToken cancellationToken
    )
    {
        var times = new Dictionary<string, PersonTime>();
        var (withStatedRows, withDates) = (new HashSet<string>(), new HashSet<string>());
        var stated = Command(Stated).StreamAsync<(string, string, bool, byte[])>(cancellationToken);
        await foreach (var (user, project, isDateOnly, statedTimes) in stated)
        {
            TimeOf(user).AddStated(user, isDateOnly, statedTimes, project);
            withStatedRows.Add($"{user}\n{project}");
            if (isDateOnly)
                withDates.Add(user);
        }
        if (periodOf is not null)
            Dates = await RowDates.ReadAsync(session, query, [.. withDates], periodOf, cancellationToken);
        foreach (var time in times.Values)
            time.Dates = Dates;
        // Daily rollups are much faster to read, but they don't tell measured slots from stated ones.
        await AddActiveAsync(Command(sql => RolledUpSlots(sql, except: [.. withStatedRows])));
        if (withStatedRows.Count > 0)
            await AddActiveAsync(Command(sql => MeasuredSlots(sql, [.. withStatedRows])));
        return times;

        PersonTime TimeOf(string user) =>
            times.GetValueOrDefault(people.PersonOf(user)) ?? (times[people.PersonOf(user)] = new());

        // The rows can come in any order, because PersonTime joins adjacent runs.
        async Task AddActiveAsync(NpgsqlCommand command)
        {
            var (slots, member) = (new SlotUnion(), (User: "", Project: ""));
            var rows = command.StreamAsync<(string, string, DateTime, bool, byte[])>(cancellationToken);
            await foreach (var (user, project, start, isDay, bits) in rows)
            {
                if (member != (user, project))
                    EndMember();
                member = (user, project);
                if (isDay)
                    slots.AddDay(start, bits);
                else
                    slots.Add(start, bits);
            }
            EndMember();

            void EndMember()
            {
                if (slots.GetRuns(query.GapSeconds) is [_, ..] runs)
                    TimeOf(member.User).AddActive(member.Project, runs);
                slots.Clear();
            }
        }
    }

    /// <param name="unit">Any but hour.</param>
    public async Task<IEnumerable<(string User, string Project, int Period, long Count)>> ReadCountsAsync(
        string unit,
        CancellationToken cancellationToken
    )
    {
        _moved ??= Dates is null ? [] : await MovedCounts.ReadAsync(session, query, Dates, cancellationToken);
        var counts = await ReadCountsByTimeAsync(unit, cancellationToken).ToListAsync(cancellationToken);
        return counts
            .Concat(_moved.Select(m => (User: m.UserId, Project: m.ProjectId, m.Period, Count: new[] { m }.Of(unit))))
            .AggregateBy(c => (c.User, c.Project, c.Period), 0L, (sum, c) => sum + c.Count)
            .Where(sum => sum.Value != 0)
            .Select(sum => (sum.Key.User, sum.Key.Project, sum.Key.Period, sum.Value));
    }

    IAsyncEnumerable<(string User, string Project, int Period, long Count)> ReadCountsByTimeAsync(
        string unit,
        CancellationToken cancellationToken
    )
    {
        var accepted = $"{TaskOutcome.Accepted:D}, {TaskOutcome.Fixed:D}";
        return Command(sql =>
                unit switch
                {
                    PayUnit.Annotation => string.Join(
                        " UNION ALL ",
                        Enumerable.Range(0, query.Edges.Count - 1).Select(period => Completions(sql, period))
                    ),
                    PayUnit.Submission => Outcomes(sql, "user_id", "at", $"IS DISTINCT FROM {TaskOutcome.Skipped:D}"),
                    PayUnit.AcceptedTask => Outcomes(sql, "user_id", "at", $"IN ({accepted})"),
                    PayUnit.Review => Outcomes(
                        sql,
                        "judged_by",
                        "judged_at",
                        $"IN ({accepted}, {TaskOutcome.Returned:D})"
                    ),
                    _ => throw new ArgumentOutOfRangeException(nameof(unit), unit, "The unit is not a count."),
                }
            )
            .StreamAsync<(string, string, int, long)>(cancellationToken);
    }

    NpgsqlCommand Command(Func<QuerySql, string> statement)
    {
        var sql = new QuerySql(query);
        return sql.Command(session, statement(sql));
    }

    static string Stated(QuerySql sql)
    {
        var (from, to) = StatedTimeSql.DateReach(sql.Query);
        return $"""
            SELECT user_id, project_id, time_kind = {TimeKind.DateOnly:D}, coalesce(string_agg(stated_times, ''), '')
            FROM pipeline.activity WHERE tenant = {sql.Bind(sql.Query.Tenant)}{sql.AndUsers("user_id")}
                AND bucket >= {sql.Bind(from)} AND bucket < {sql.Bind(to)}
                AND time_kind IN ({TimeKind.Stated:D}, {TimeKind.DateOnly:D})
            GROUP BY 1, 2, 3
            """;
    }

    static string RolledUpSlots(QuerySql sql, string[] except)
    {
        var (from, to) = StatedTimeSql.Reach(sql.Query);
        var rows = RollupSql.From(
            sql,
            "bucket, false, CASE WHEN event_type <= 4 THEN substring(bit_send(slots) FROM 5) END",
            "day, true AS is_day, work_slots",
            (from, to),
            (from.Date, RollupSql.RoundUpToDay(to))
        );
        return $"""
            SELECT m.user_id, m.project_id, r.* FROM {rows}
                AND {Member} <> ALL ({sql.Bind(except)}) AND r.work_slots IS NOT NULL
            """;
    }

    static string MeasuredSlots(QuerySql sql, string[] members)
    {
        var (from, to) = StatedTimeSql.Reach(sql.Query);
        var rows = sql.Activity(
            from,
            to,
            $" AND event_type <= 4 AND time_kind IS NULL AND {Member} = ANY ({sql.Bind(members)})"
        );
        return $"SELECT user_id, project_id, bucket, false, substring(bit_send(slots) FROM 5) FROM {rows}";
    }

    static string Completions(QuerySql sql, int period)
    {
        const string columns = "user_id, project_id, completed";
        var rows = RollupSql.Within(sql, columns, sql.Query.Edges[period], sql.Query.Edges[period + 1]);
        return $"SELECT r.user_id, r.project_id, {period}, coalesce(sum(r.completed), 0)::bigint FROM {rows} GROUP BY 1, 2";
    }

    static string Outcomes(QuerySql sql, string user, string time, string condition) =>
        $"""
            SELECT {user}, project_id, {sql.BucketOf(time)}, count(*) FROM pipeline.task_outcomes
            WHERE {sql.InWindow(time)} AND {user} IS NOT NULL{sql.AndUsers(
                user
            )} AND outcome {condition}
                AND project_id = ANY (ARRAY(SELECT DISTINCT project_id FROM pipeline.members m WHERE {sql.MemberFilter()}))
            GROUP BY 1, 2, 3
            """;
}
