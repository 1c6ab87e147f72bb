using Pipeline.Features.Common.Downloads;
using Pipeline.Features.Pay.Pricing;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Pay.Statements;

sealed record ClosedMonth(string Month, DateTime ClosedAt, decimal Total);

/// <param name="Closed">Oldest first.</param>
/// <param name="NextMonth">The month that has the adjustments and is closed next. Null until a month is closed.</param>
sealed record PayMonths(IReadOnlyList<ClosedMonth> Closed, string? NextMonth);

/// <summary>Lists the closed months, and returns statements.</summary>
static class StatementEndpoints
{
    const string ClosedSql = """
        SELECT to_char(month, 'YYYY-MM') AS month, closed_at, coalesce(sum(amount), 0) AS total
        FROM control.pay_months LEFT JOIN control.pay_lines USING (tenant, month)
        WHERE tenant = $1 GROUP BY 1, 2 ORDER BY 1
        """;

    public static void Map(IEndpointRouteBuilder pay)
    {
        pay.MapLazyGet("months", ListAsync)
            .WithName("ListPayMonths")
            .WithSummary("List the closed months with their totals")
            .Produces<PayMonths>()
            .ProducesProblems(503);
        pay.MapLazyGet("months/{month}", GetAsync)
            .WithName("GetStatement")
            .WithSummary("Get the statement of a month, such as 2026-11")
            .Produces<Statement>(200, "application/json", "text/csv")
            .ProducesProblems(400, 503);
        pay.MapLazyGet("me/{month}", GetOwnAsync)
            .WithName("GetOwnStatement")
            .WithSummary("Get your own statement of a month, with a key or token that is bound to a user")
            .Needs(Scope.Figures)
            .WithMetadata(new FiltersByCaller("user_id", "project_id"), new ShowsOwnPay())
            .Produces<Statement>(200, "application/json", "text/csv")
            .ProducesProblems(400, 503);
    }

    static async Task<IResult> ListAsync(HttpContext http, PayDatabase database)
    {
        await using var pay = await database.BeginReadAsync(http.Tenant(), http.RequestAborted);
        var closed = await pay.Command(ClosedSql).ToListAsync<ClosedMonth>(http.RequestAborted);
        var next = pay.Terms.NextMonth is { } month ? PayMonth.Format(month) : null;
        return TypedResults.Json(new PayMonths(closed, next), ApiJson.Options);
    }

    static async Task<IResult> GetOwnAsync(
        [FromRoute] string month,
        [AsParameters] TableFormat format,
        StatementReader statements,
        Pseudonyms pseudonyms
    ) =>
        format.Http.Caller().UserId is { } userId
            ? await GetAsync(month, userId, format, statements, pseudonyms)
            : new Problem(
                400,
                "no_user",
                "Your key or token isn't bound to a user. With the scope pay, use pay/months."
            );

    static async Task<IResult> GetAsync(
        [FromRoute] string month,
        [FromQuery(Name = "user_id"), Description("Include only this person.")] string? userId,
        [AsParameters] TableFormat format,
        StatementReader statements,
        Pseudonyms pseudonyms
    )
    {
        var http = format.Http;
        if ((PayMonth.Parse(month, out var firstDay) ?? IdRules.Check(userId)) is { } problem)
            return problem;
        var userIds = userId is null ? null : pseudonyms.StoredIds(http.Tenant(), userId);
        var statement = await statements.ReadAsync(http, firstDay, userIds);
        CompletenessHeaders.Add(http.Response, statement.IncompleteReasons);
        return format.IsJson
            ? TypedResults.Json(statement, ApiJson.Options)
            : await StatementFile.StreamAsync(
                statement,
                $"pay-{statement.Month}{(userId is null ? "" : "-person")}",
                format
            );
    }
}
