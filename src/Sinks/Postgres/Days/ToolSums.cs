using static Pipeline.Sinks.Postgres.Days.PackedValues;

namespace Pipeline.Sinks.Postgres.Days;

/// <summary>
/// One entry of <c>activity_days.tool_sums</c>: a few sums of one tool in one 15-minute bucket. With these entries, the
/// rollup of a UTC day also serves queries by tool, and by day in other time zones.
/// </summary>
readonly ref struct ToolSums
{
    /// <summary>The fields in the order in which the constructor reads them.</summary>
    static readonly string EntrySql = string.Join(
        " || ",
        "timestamptz_send(min(a.bucket))",
        "timestamptz_send(min(a.first_at))",
        "timestamptz_send(max(a.last_at))",
        IntSql("sum(a.events::int)"),
        IntSql($"sum(a.events::int) FILTER (WHERE a.event_type = {EventType.Error:D})"),
        IntSql(
            "sum((a.events - a.succeeded)::int) "
                + $"FILTER (WHERE a.event_type IN ({EventType.Annotation:D}, {EventType.ToolEfficiency:D}))"
        ),
        IntSql("sum(a.completed)"),
        IntSql("sum(a.items)"),
        BytesSql("convert_to(a.tool, 'UTF8')"),
        BytesSql("string_agg(a.load_times, '')"),
        BytesSql("string_agg(a.save_times, '')"),
        BytesSql("string_agg(a.frame_switch_times, '')")
    );

    /// <summary>Reads the first entry, and removes it from the span.</summary>
    public ToolSums(scoped ref ReadOnlySpan<byte> entries)
    {
        Bucket = ReadTime(ref entries);
        FirstAt = ReadTime(ref entries);
        LastAt = ReadTime(ref entries);
        Events = ReadInt(ref entries);
        Errors = ReadInt(ref entries);
        Failures = ReadInt(ref entries);
        Completed = ReadInt(ref entries);
        Items = ReadInt(ref entries);
        ToolUtf8 = ReadBytes(ref entries);
        LoadTimes = ReadBytes(ref entries);
        SaveTimes = ReadBytes(ref entries);
        FrameSwitchTimes = ReadBytes(ref entries);
    }

    public DateTime Bucket { get; }
    public DateTime FirstAt { get; }
    public DateTime LastAt { get; }
    public int Events { get; }
    public int Errors { get; }

    /// <summary>Annotation and tool_efficiency events that didn't succeed.</summary>
    public int Failures { get; }
    public int Completed { get; }
    public int Items { get; }
    public ReadOnlySpan<byte> ToolUtf8 { get; }
    public ReadOnlySpan<byte> LoadTimes { get; }
    public ReadOnlySpan<byte> SaveTimes { get; }
    public ReadOnlySpan<byte> FrameSwitchTimes { get; }

    /// <summary>Builds a subquery that yields the entries of one user and project, or NULL if none exist.</summary>
    /// <param name="activity">The table or view, which gets the alias <c>a</c>.</param>
    /// <param name="member">The alias of a row with the tenant, user and project.</param>
    /// <param name="range">A condition on <c>a.bucket</c>.</param>
    /// <param name="period">The expression to group buckets by. An entry is dated by its earliest bucket.</param>
    public static string Sql(string activity, string member, string range, string period = "a.bucket") =>
        $"""
            (SELECT string_agg(entry, '') FROM (
                SELECT {EntrySql} AS entry FROM {activity} a
                WHERE (a.tenant, a.user_id, a.project_id) = ({member}.tenant, {member}.user_id, {member}.project_id)
                    AND {range}
                GROUP BY {period}, a.tool) AS entries)
            """;
}
