using Pipeline.Features.Pay.Pricing;

namespace Pipeline.Features.Pay.Statements;

/// <summary>Closes the next month, and reopens the last one.</summary>
static class ClosingEndpoints
{
    const string CloseSql = """
        INSERT INTO control.pay_months (tenant, month, starts_at, ends_at, time_zone, closed_at, lists_unpaid)
        VALUES ($1, $2, $3, $4, $5, now(), true) RETURNING closed_at
        """;

    /// <summary>The lines of erased people stay, because their work can't be computed again.</summary>
    const string ReopenSql = """
        WITH lines AS (DELETE FROM control.pay_lines WHERE tenant = $1 AND month = $2 AND user_id IS NOT NULL)
        DELETE FROM control.pay_months WHERE tenant = $1 AND month = $2
        """;

    public static void Map(IEndpointRouteBuilder pay)
    {
        pay.MapLazyPost("months/{month}/close", CloseAsync)
            .WithName("CloseMonth")
            .WithSummary("Freeze a month's statement; later changes become adjustments in the next month")
            .Produces<Statement>()
            .ProducesProblems(400, 409, 503);
        pay.MapLazyPost("months/{month}/reopen", ReopenAsync)
            .WithName("ReopenMonth")
            .WithSummary("Discard the frozen statement of the last closed month")
            .Needs(Scope.Pay | Scope.Keys)
            .Produces(204)
            .ProducesProblems(400, 409, 503);
    }

    static async Task<IResult> CloseAsync(
        [FromRoute(Name = "month")] string name,
        [Description("Close the month even if its statement has warnings.")] bool? confirm,
        [FromQuery(Name = "expected_total"), Description("Close the month only if this is still its total.")]
            string? expectedTotal,
        HttpContext http,
        PayDatabase database,
        StatementReader statements,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        if (PayMonth.Parse(name, out var firstDay) is { } invalid)
            return invalid;
        if (!decimal.TryParse(expectedTotal ?? "0", NumberStyles.Float, CultureInfo.InvariantCulture, out var expected))
            return Problem.InvalidParameter("expected_total", "must be a number, such as 1234.50.");
        // 1. Check for missing work first, so that the snapshot has everything that this check found stored.
        var reasons = await statements.FindIncompleteAsync(http, firstDay, userIds: null);
        // 2. Exclude other changes of pay, and take the snapshot.
        await using var pay = await database.BeginChangeAsync(http.Tenant(), cancellationToken);
        var month = pay.Terms.Month(firstDay);
        if (pay.Terms.CheckClosing(month, clock.GetUtcNow().UtcDateTime) is { } notClosable)
            return notClosable;
        // 3. Compute the statement. Work that is stored meanwhile becomes an adjustment in the next month.
        var calculator = new PayCalculator(pay, userIds: null);
        var lines = await calculator.OpenLinesAsync(month, cancellationToken);
        var ofErased = await pay.ReadFrozenAsync(firstDay, userIds: null, cancellationToken);
        var statement = await StatementBuilder.BuildAsync(
            pay,
            month,
            [.. lines, .. ofErased],
            reasons,
            cancellationToken
        );
        if (expectedTotal is not null && expected != statement.Total)
            return new Problem(409, "total_changed", "The total has changed. Check the statement, and close it again.");
        statement = await ClosingWarnings.AddAsync(pay, month, statement, cancellationToken);
        if (
            confirm != true
            && await ClosingWarnings.AskToConfirmAsync(pay, statement, cancellationToken) is { } warning
        )
            return warning;
        var doubts = await StatementDoubts.ReadAsync(pay, month, userIds: null, http.Caller(), cancellationToken);
        // 4. Store it. A crash before the commit leaves the month open.
        await pay.FreezeAsync(firstDay, lines, cancellationToken);
        var closedAt = await pay.Command(CloseSql, firstDay, month.StartsAt, month.EndsAt, month.TimeZone)
            .SingleAsync<DateTime>(cancellationToken);
        await calculator.StoreFingerprintsAsync(month, cancellationToken);
        await pay.CommitAsync(cancellationToken);
        return TypedResults.Json(
            statement with
            {
                ClosedAt = closedAt,
                IncompleteReasons = [],
                Doubts = doubts,
            },
            ApiJson.Options
        );
    }

    static async Task<IResult> ReopenAsync([FromRoute] string month, HttpContext http, PayDatabase database)
    {
        if (PayMonth.Parse(month, out var firstDay) is { } invalid)
            return invalid;
        await using var pay = await database.BeginChangeAsync(http.Tenant(), http.RequestAborted);
        if (pay.Terms.NextMonth != firstDay.AddMonths(1))
            return new Problem(409, "not_last_month", "Only the last closed month can be reopened.");
        if (pay.Terms.IsErasing)
            return PayTerms.ErasurePending;
        await pay.Command(ReopenSql, firstDay).RunAsync(http.RequestAborted);
        await pay.CommitAsync(http.RequestAborted);
        return TypedResults.NoContent();
    }
}
