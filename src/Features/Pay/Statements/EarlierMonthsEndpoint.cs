using Pipeline.Features.Pay.Pricing;

namespace Pipeline.Features.Pay.Statements;

sealed record EarlierMonth(string Month, decimal Total);

/// <param name="Months">Oldest first.</param>
/// <param name="IsTruncated">Whether even older months have work.</param>
sealed record EarlierMonths(IReadOnlyList<EarlierMonth> Months, bool IsTruncated);

/// <summary>The months that a first closing skips. Each is computed, so this isn't a part of the statement.</summary>
static class EarlierMonthsEndpoint
{
    const int MonthsMax = 24;

    const string LatestWorkSql = """
        SELECT max(a.bucket) FROM pipeline.members m CROSS JOIN LATERAL (
            SELECT bucket FROM pipeline.activity
            WHERE (tenant, user_id, project_id) = (m.tenant, m.user_id, m.project_id) AND bucket < $2
            ORDER BY bucket DESC LIMIT 1) a
        WHERE m.tenant = $1
        """;

    public static void Map(IEndpointRouteBuilder pay) =>
        pay.MapLazyGet("months/{month}/earlier", GetAsync)
            .WithName("ListEarlierMonths")
            .WithSummary("List the months with work before this one and before every closed one, with their totals")
            .Produces<EarlierMonths>()
            .ProducesProblems(400, 503);

    static async Task<IResult> GetAsync(
        [FromRoute] string month,
        HttpContext http,
        PayDatabase database,
        CancellationToken cancellationToken
    )
    {
        if (PayMonth.Parse(month, out var firstDay) is { } invalid)
            return invalid;
        await using var pay = await database.BeginReadAsync(http.Tenant(), cancellationToken);
        var current = pay.Terms.Month(pay.Terms.Closed.Select(closed => closed.Month).Append(firstDay).Min());
        List<EarlierMonth> months = [];
        while (
            await pay.Command(LatestWorkSql, current.StartsAt).SingleAsync<DateTime?>(cancellationToken) is { } latest
        )
        {
            if (months.Count == MonthsMax)
                return TypedResults.Json(new EarlierMonths(months, IsTruncated: true), ApiJson.Options);
            while (current.StartsAt > latest)
                current = pay.Terms.Month(current.Month.AddMonths(-1));
            var lines = await new PayCalculator(pay, userIds: null).OpenLinesAsync(current, cancellationToken);
            if (lines is not [])
                months.Insert(0, new(PayMonth.Format(current.Month), lines.Sum(line => line.Amount)));
        }
        return TypedResults.Json(new EarlierMonths(months, IsTruncated: false), ApiJson.Options);
    }
}
