using Pipeline.Sinks.Postgres.AnnotationTasks;

namespace Pipeline.Sinks.Postgres.Days;

/// <summary>Computes rows of table <c>activity_days</c> from table <c>activity</c>.</summary>
static class RollupRows
{
    const string Days =
        "unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[]) AS k (tenant, user_id, project_id, day)";

    const string InDay = "a.bucket >= k.day AND a.bucket < k.day + interval '24 hours'";

    const string Delete = $"""
        DELETE FROM activity_days d USING {Days}
        WHERE (d.tenant, d.user_id, d.project_id, d.day) = (k.tenant, k.user_id, k.project_id, k.day)
        """;

    static readonly string Insert = $"""
        INSERT INTO activity_days (tenant, user_id, project_id, day, {RollupColumns.Names}, work_slots, other_slots,
            tool_sums, efficiency_sums)
        SELECT *, {ToolSums.Sql("activity", "k", InDay)}, {EfficiencyEntry.Sql("activity", "k", InDay)}
        FROM {Days} CROSS JOIN LATERAL (
            SELECT {RollupColumns.Sums}, {SlotEntries("work")}, {SlotEntries("other")} FROM (
                SELECT bucket, {RollupColumns.Sums}, bit_or(slots) FILTER (WHERE event_type <= 4) AS work,
                    bit_or(slots) FILTER (WHERE event_type > 4) AS other
                FROM (SELECT bucket, event_type, slots, {RollupColumns.FromActivity} FROM activity a
                    WHERE a.tenant = k.tenant AND a.user_id = k.user_id AND a.project_id = k.project_id
                        AND {InDay} OFFSET 0) AS rows
                GROUP BY bucket) AS q
            HAVING count(*) > 0) AS sums
        """;

    /// <summary>Recomputes the rollups of these days. The caller must hold the users' locks.</summary>
    public static async Task ReplaceAsync(
        NpgsqlConnection session,
        HashSet<PersonDay> days,
        CancellationToken cancellationToken
    )
    {
        foreach (var sql in (string[])[Delete, Insert])
            await session.Command(sql, PersonDay.ToArrays(days)).RunAsync(cancellationToken);
    }

    /// <summary>Builds the entries that <see cref="SlotUnion.AddDay"/> reads.</summary>
    static string SlotEntries(string slots) =>
        $"""
            string_agg(substring(int2send((extract(epoch FROM q.bucket)::bigint / 900 % 96)::int2) FROM 2)
                || substring(bit_send({slots}) FROM 5), '') AS {slots}_slots
            """;
}
