using Pipeline.Operations.Retention;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>Finds the days on which retention has dropped events of a source.</summary>
static class ExpiredDays
{
    /// <summary>Selects the days that are old enough to be affected by retention.</summary>
    const string OldDays = $"""
        SELECT day FROM unnest($1::timestamptz[]) AS day, control.retention JOIN control.live USING (revision)
        WHERE day < rows_from + {EventSql.MaxSkew}
        """;

    /// <summary>Selects the days on which <c>activity</c> counts more events than <c>events</c> still has.</summary>
    const string Select = $"""
        SELECT user_id, project_id, day FROM (
            SELECT user_id, project_id, date_trunc('day', bucket, 'UTC') AS day, events FROM pipeline.activity
            WHERE tenant = $1 AND tool = $2
            UNION ALL SELECT user_id, project_id, date_trunc('day', occurred_at, 'UTC'), -1 FROM pipeline.events
            WHERE tenant = $1 AND tool = $2 AND {EventSql.IsAggregated}) AS counts
        WHERE day = ANY ($3) GROUP BY 1, 2, 3 HAVING sum(events) > 0
        """;

    /// <param name="days">The UTC days to check.</param>
    public static async Task<List<(string UserId, string ProjectId, DateTime Day)>> FindAsync(
        NpgsqlConnection session,
        string tenant,
        string source,
        DateTime[] days,
        CancellationToken cancellationToken
    )
    {
        await RemovedWeeks.RecordAsync(session, cancellationToken);
        return await session.Command(OldDays, days).ToListAsync<DateTime>(cancellationToken) is [_, ..] old
            ? await session
                .Command(Select, tenant, source, old.ToArray())
                .ToListAsync<(string, string, DateTime)>(cancellationToken)
            : [];
    }
}
