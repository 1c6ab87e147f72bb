using Pipeline.Features.Pay.Pricing;

namespace Pipeline.Features.Pay.Statements;

/// <summary>The rows of one import, person and project that have the same doubt.</summary>
/// <param name="ImportId">Null for a key that is bound to a person or a project.</param>
/// <param name="File">Null for such a key too, because a file may be named after someone else.</param>
/// <param name="Where">The first ten rows.</param>
/// <param name="Date">The day of the first row.</param>
/// <param name="Hours">The hours of the rows. For the reason unused_hours, the hours that don't count.</param>
sealed record StatementDoubt(
    string Reason,
    string UserId,
    string? UserName,
    string ProjectId,
    Guid? ImportId,
    string? File,
    string Where,
    int Rows,
    DateOnly Date,
    double Hours
)
{
    public string Detail => RowDoubt.Describe(Reason);
}

/// <summary>Lists the doubts about the imported rows that a statement pays, or that it may lack.</summary>
static class StatementDoubts
{
    /// <summary>
    /// A row that several imports have is listed with the first. If it first arrived after its month was closed, it
    /// belongs to the statement that has its adjustment.
    /// </summary>
    static readonly string Select = $"""
        WITH doubts AS (
            SELECT DISTINCT ON (r.row_id, d.reason) r.import_id, r.user_id, r.project_id, r.location, r.day, d.*
            FROM control.upload_rows r,
                jsonb_to_recordset(r.doubts) AS d (reason text, hours float8, meant_at timestamptz),
                LATERAL (SELECT min(o.received_at) AS received_at FROM control.upload_rows o
                    WHERE o.row_id = r.row_id AND o.tenant = $1 AND {UploadSql.Counts("o")}) AS first
            WHERE r.tenant = $1 AND r.doubts IS NOT NULL AND {UploadSql.Counts("r")}
                AND (r.user_id = ANY ($2::text[]) AND r.project_id = $3::text) IS NOT FALSE
                AND least(r.begins_at, d.meant_at) < $5
                AND greatest(r.begins_at, d.meant_at) >= least($4, $7::timestamptz)
                AND first.received_at < coalesce($6::timestamptz, 'infinity') AND EXISTS (
                    SELECT FROM unnest(ARRAY[r.begins_at, d.meant_at]) AS at
                    WHERE at < $5 AND (at >= $4 OR at >= $7 AND first.received_at >= $8::timestamptz))
            ORDER BY r.row_id, d.reason, r.received_at
        )
        SELECT d.reason, d.user_id, n.name AS user_name, d.project_id, d.import_id, i.file,
            array_to_string((array_agg(location ORDER BY length(location), location))[:10], ', ') AS "where",
            count(*)::int AS rows, min(day) AS date, round(sum(hours)::numeric, 6)::float8 AS hours
        FROM doubts d JOIN control.imports i USING (import_id)
        LEFT JOIN control.names n ON (n.tenant, n.kind, n.id) = ($1, 'user', d.user_id)
        GROUP BY 1, 2, 3, 4, 5, 6 ORDER BY 1, 2, date, 4
        """;

    /// <param name="userIds">All ids of one person. Null for everyone.</param>
    public static async Task<List<StatementDoubt>> ReadAsync(
        PayTransaction pay,
        PayMonth month,
        string[]? userIds,
        Caller caller,
        CancellationToken cancellationToken
    )
    {
        var doubts = await pay.Command(
                Select,
                userIds,
                caller.ProjectId,
                month.StartsAt,
                month.EndsAt,
                month.ClosedAt,
                pay.Terms.Closed is [var first, ..] ? first.StartsAt : null,
                pay.Terms.Closed.FirstOrDefault(closed => closed.Month == month.Month.AddMonths(-1))?.ClosedAt
            )
            .ToListAsync<StatementDoubt>(cancellationToken);
        return caller is { UserId: null, ProjectId: null }
            ? doubts
            : doubts.ConvertAll(doubt => doubt with { ImportId = null, File = null });
    }
}
