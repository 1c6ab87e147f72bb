using Pipeline.Features.Statistics.PayableHours;

namespace Pipeline.Features.Pay.Pricing;

/// <summary>
/// A hash of everything that a month's adjustments depend on. Each closing books all adjustments and stores the hashes,
/// so a month that still has its hash has no adjustment, and needn't be computed.
/// </summary>
static class MonthFingerprint
{
    /// <summary>Another build may compute pay differently.</summary>
    static readonly Guid Build = typeof(MonthFingerprint).Module.ModuleVersionId;

    /// <returns>Null while one of the month's days is waiting for its rollup.</returns>
    public static async Task<string?> ReadAsync(PayTransaction pay, PayMonth month, CancellationToken cancellationToken)
    {
        var revision = await pay
            .Session.Command("SELECT revision FROM control.live")
            .SingleAsync<string>(cancellationToken);
        // Work just outside the month can affect its time, or be dated in it.
        var (from, to) = (month.StartsAt.AddDays(-RowDates.ReachDays), month.EndsAt.AddDays(RowDates.ReachDays));
        return await pay.Command(Sql(revision), month.Month, from, to, from.Date, to.Date, Build)
            .FirstOrDefaultAsync<string>(cancellationToken);
    }

    /// <summary>
    /// Any change to a day's activity replaces its rollup row, which then has another <c>xmin</c>. That also reveals changes
    /// to what the row doesn't hold, such as stated times.
    /// </summary>
    static string Sql(string revision) =>
        $"""
            WITH days AS (
                SELECT m.user_id, m.project_id, d.* FROM pipeline.members m CROSS JOIN LATERAL (
                    SELECT day, events, xmin AS version FROM {revision}.activity_days
                    WHERE (tenant, user_id, project_id) = (m.tenant, m.user_id, m.project_id) AND day BETWEEN $5 AND $6
                    OFFSET 0) AS d
                WHERE m.tenant = $1
            ), lines AS (
                SELECT id, user_id FROM control.pay_lines WHERE tenant = $1 AND work_month = $2
                UNION ALL
                SELECT id, user_id FROM control.pay_erased_work WHERE tenant = $1 AND work_month = $2
            ), rates AS (
                SELECT * FROM control.pay_rates WHERE tenant = $1 AND start_date < $2 + interval '1 month'
            ), outcomes AS (
                SELECT project_id, user_id, at, outcome, judged_by, judged_at FROM pipeline.task_outcomes
                WHERE tenant = $1 AND project_id = ANY (ARRAY(SELECT DISTINCT project_id FROM days))
                    AND (at >= $3 AND at < $4 OR judged_at >= $3 AND judged_at < $4)
                    AND EXISTS (SELECT FROM rates WHERE unit <> '{PayUnit.Hour}')
            ), merges AS (
                SELECT user_id, person_id FROM control.people WHERE tenant = $1 AND person_id <> user_id
                    AND user_id IN (SELECT user_id FROM days UNION SELECT user_id FROM lines)
            )
            SELECT concat_ws(' ', $7, '{revision}',
                {Hash("days")}, {Hash("lines")}, {Hash("rates")}, {Hash("outcomes")}, {Hash("merges")})
            FROM pipeline.days_state WHERE added_up_before > $6
                AND NOT EXISTS (SELECT FROM pipeline.changed_days WHERE tenant = $1 AND day BETWEEN $5 AND $6)
            """;

    static string Hash(string rows) => $"(SELECT coalesce(sum(hashtextextended(r::text, 0)), 0) FROM {rows} r)";
}
