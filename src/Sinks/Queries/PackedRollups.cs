using System.Buffers;
using System.Data;

namespace Pipeline.Sinks.Queries;

/// <summary>Reads a column of <c>activity_days</c> whose entries hold sums by 15-minute bucket.</summary>
static class PackedRollups
{
    /// <inheritdoc cref="Postgres.Days.ToolSums.Sql"/>
    public delegate string EntrySql(string activity, string member, string range, string period);

    public delegate void EntryHandler(string projectId, string userId, ReadOnlySpan<byte> entries);

    /// <summary>
    /// Selects each member's <c>project_id</c>, <c>user_id</c> and <c>entries</c>. Like <see cref="RollupSql"/>, this
    /// reads rolled-up days, changed days and unfinished days in one snapshot. The first and last day can have entries
    /// outside the window.
    /// </summary>
    /// <param name="entrySql">Computes the column for days that aren't rolled up.</param>
    public static string Select(QuerySql sql, string column, EntrySql entrySql)
    {
        var (from, to) = (sql.Bind(sql.Query.Edges[0]), sql.Bind(sql.Query.Edges[^1]));
        var period = sql.BucketOf("a.bucket");
        string Computed(string start, string end) =>
            entrySql("pipeline.activity", "m", $"a.bucket >= {start} AND a.bucket < {end}", period);

        const string rolledUpBefore = "(SELECT added_up_before FROM pipeline.days_state)";
        var ofMember = $"""
            (tenant, user_id, project_id) = (m.tenant, m.user_id, m.project_id)
                AND day >= {sql.Bind(sql.Query.Edges[0].Date)} AND day < least({to}, {rolledUpBefore})
            """;
        var changedDays = $"SELECT DISTINCT day FROM pipeline.changed_days WHERE {ofMember}";
        var computedDay = Computed("d.day", "d.day + interval '24 hours'");
        return $"""
            SELECT m.project_id, m.user_id, (SELECT coalesce(string_agg(entries, ''), '') FROM (
                SELECT d.{column} AS entries FROM pipeline.activity_days d
                WHERE {ofMember} AND day <> ALL (ARRAY({changedDays}))
                UNION ALL SELECT {computedDay} FROM ({changedDays}) AS d
                UNION ALL SELECT {Computed($"greatest({from}, {rolledUpBefore})", to)}) AS parts) AS entries
            FROM pipeline.members m WHERE {sql.MemberFilter()}{sql.AndUser("m.user_id")} ORDER BY 1, 2
            """;
    }

    /// <param name="command">Has the columns of <see cref="Select"/>.</param>
    public static async Task ReadAsync(NpgsqlCommand command, EntryHandler handle, CancellationToken cancellationToken)
    {
        await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SequentialAccess, cancellationToken);
        // The entries of a large team take many megabytes, so all rows share one buffer.
        var buffer = new ArrayBufferWriter<byte>();
        while (await reader.ReadAsync(cancellationToken))
        {
            var projectId = await reader.GetFieldValueAsync<string>("project_id", cancellationToken);
            var userId = await reader.GetFieldValueAsync<string>("user_id", cancellationToken);
            await using var stream = await reader.GetFieldValueAsync<Stream>("entries", cancellationToken);
            var entries = buffer.GetMemory((int)stream.Length)[..(int)stream.Length];
            await stream.ReadExactlyAsync(entries, cancellationToken);
            handle(projectId, userId, entries.Span);
        }
    }
}
