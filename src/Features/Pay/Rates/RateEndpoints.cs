using Pipeline.Features.Pay.Pricing;
using Pipeline.Features.Pay.Statements;
using Pipeline.Features.People.Team;

namespace Pipeline.Features.Pay.Rates;

/// <param name="UserId">Null for everyone.</param>
/// <param name="ProjectId">Null for all projects.</param>
/// <param name="Amount">Null ends the earlier rate for this person and project, so that a more general one applies.</param>
/// <param name="MergedInto">If the id is merged, the person whose rates apply instead.</param>
/// <param name="HasWork">False if no work was ever stored for this person and project, which may be a typing mistake.</param>
sealed record ListedRate(
    string? UserId,
    string? UserName,
    string? ProjectId,
    string? ProjectName,
    DateOnly StartDate,
    string Unit,
    decimal? Amount,
    string? MergedInto,
    bool HasWork
);

/// <param name="IsCurrencyFixed">True once a month is closed.</param>
/// <param name="TimeZone">The team's zone, at whose midnight rates start.</param>
/// <param name="NextMonth">The month after the last closed one, or null. Earlier rates need a confirmation.</param>
sealed record RateList(
    string? Currency,
    int CurrencyDecimals,
    bool IsCurrencyFixed,
    string TimeZone,
    string? NextMonth,
    IReadOnlyList<ListedRate> Rates
);

/// <param name="Currency">An ISO 4217 code, such as EUR.</param>
sealed record PayCurrency(string Currency);

/// <summary>Lists the rates, sets their currency, and shows how a merge would change pay.</summary>
static class RateEndpoints
{
    const string SetCurrencySql = """
        INSERT INTO control.pay_currencies (tenant, currency) VALUES ($1, $2)
        ON CONFLICT (tenant) DO UPDATE SET currency = $2
        """;

    public static void Map(IEndpointRouteBuilder pay)
    {
        pay.MapLazyGet("rates", ListAsync)
            .WithName("ListRates")
            .WithSummary("List all rates and their currency")
            .Produces<RateList>()
            .ProducesProblems(503);
        pay.MapLazyPut("currency", SetCurrencyAsync)
            .WithName("SetCurrency")
            .WithSummary("Set the currency of all rates; it is fixed once a month is closed")
            .Accepts<PayCurrency>("application/json")
            .Produces<PayCurrency>()
            .ProducesProblems(400, 409, 413, 415, 503);
        pay.MapLazyGet("merge-effect", GetMergeEffectAsync)
            .WithName("GetMergeEffect")
            .WithSummary("Show the adjustments that merging one person into another would cause")
            .Produces<PayEffect>()
            .ProducesProblems(400, 503);
    }

    static async Task<IResult> ListAsync(HttpContext http, PayDatabase database, CancellationToken cancellationToken)
    {
        await using var pay = await database.BeginReadAsync(http.Tenant(), cancellationToken);
        var terms = pay.Terms;
        var listed = await RateListing.DescribeAsync(pay, terms.Rates.All, cancellationToken);
        var next = terms.NextMonth is { } month ? PayMonth.Format(month) : null;
        var isFixed = await IsCurrencyFixedAsync(pay, cancellationToken);
        return TypedResults.Json(
            new RateList(terms.Currency, terms.Decimals, isFixed, terms.TimeZone, next, listed),
            ApiJson.Options
        );
    }

    static async Task<IResult> SetCurrencyAsync(
        HttpContext http,
        PayDatabase database,
        CancellationToken cancellationToken
    )
    {
        var (body, malformed) = await JsonBody.ReadAsync<PayCurrency>(http, """{"currency": "EUR"}""");
        if (malformed is not null)
            return malformed;
        // RMB is the usual abbreviation of the yuan.
        var currency = body.Currency.ToUpperInvariant() is not "RMB" and var code ? code : "CNY";
        if (!Currencies.Decimals.ContainsKey(currency))
            return Problem.InvalidParameter("currency", "must be an ISO 4217 code, such as EUR, USD or CNY.");
        await using var pay = await database.BeginChangeAsync(http.Tenant(), cancellationToken);
        if (currency != pay.Terms.Currency && await IsCurrencyFixedAsync(pay, cancellationToken))
            return new Problem(
                409,
                "currency_fixed",
                $"A month was closed in {pay.Terms.Currency}, so the currency is fixed."
            );
        await pay.Command(SetCurrencySql, currency).RunAsync(cancellationToken);
        await pay.CommitAsync(cancellationToken);
        AuditBody.RecordJson(http, new PayCurrency(currency));
        return TypedResults.Json(new PayCurrency(currency), ApiJson.Options);
    }

    /// <summary>The lines of erased people outlast the reopening of their month.</summary>
    static async Task<bool> IsCurrencyFixedAsync(PayTransaction pay, CancellationToken cancellationToken) =>
        pay.Terms.Closed is not []
        || await pay.Command("SELECT EXISTS (SELECT FROM control.pay_lines WHERE tenant = $1)")
            .SingleAsync<bool>(cancellationToken);

    static async Task<IResult> GetMergeEffectAsync(
        [FromQuery(Name = "user_id"), Description("The person to merge. Required.")] string? userId,
        [Description("The person who is kept, and whose rates apply. Required.")] string? into,
        HttpContext http,
        PayDatabase database,
        StoredIds ids,
        CancellationToken cancellationToken
    )
    {
        if (userId is null || into is null)
            return Problem.InvalidParameter(userId is null ? "user_id" : "into", "is required.");
        if (IdRules.Check(userId, into) is { } invalid)
            return invalid;
        userId = await ids.ResolveAsync(http.Tenant(), userId, cancellationToken);
        into = await ids.ResolveAsync(http.Tenant(), into, cancellationToken);
        await using var pay = await database.BeginReadAsync(http.Tenant(), cancellationToken);
        var merged = pay.Terms with { People = pay.Terms.People.WithMerge(userId, into) };
        var lines = await new PayCalculator(pay, merged.People.IdsOf(into)).EffectAsync(
            merged.Closed,
            merged,
            cancellationToken
        );
        return TypedResults.Json(
            await StatementBuilder.BuildEffectAsync(pay, lines, cancellationToken),
            ApiJson.Options
        );
    }
}
