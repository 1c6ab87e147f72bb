using Pipeline.Features.Pay.Pricing;
using Pipeline.Features.Pay.Statements;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics.PayableHours;

namespace Pipeline.Features.Pay.Rates;

/// <param name="Amount">The pay per unit. Null ends the earlier rate for this person and project.</param>
/// <param name="Unit">hour, accepted_task, submission, annotation or review. Default hour.</param>
sealed record NewRate(decimal? Amount, string Unit = PayUnit.Hour);

/// <summary>Sets and removes rates. The amount is in the body, which the audit log doesn't store.</summary>
static class RateChangeEndpoints
{
    const int AmountMax = 1_000_000_000,
        AmountDecimalsMax = 6;

    const string SetSql = """
        INSERT INTO control.pay_rates (tenant, user_id, project_id, start_date, unit, amount)
        VALUES ($1, $2, $3, $4, $5, trim_scale($6::numeric))
        ON CONFLICT (tenant, user_id, project_id, start_date) DO UPDATE SET unit = $5, amount = excluded.amount
        """;

    const string RemoveSql = """
        DELETE FROM control.pay_rates WHERE tenant = $1 AND user_id = $2 AND project_id = $3 AND start_date = $4
        """;

    public static void Map(IEndpointRouteBuilder pay)
    {
        pay.MapLazyPut("rates", SetAsync)
            .WithName("SetRate")
            .WithSummary("Set the default rate, or that of a project, a person, or a person in a project")
            .Accepts<NewRate>("application/json")
            .Produces<PayEffect>()
            .ProducesProblems(400, 409, 413, 415, 503);
        pay.MapLazyDelete("rates", ([AsParameters] RateRequest request) => ChangeAsync(request, rate: null))
            .WithName("RemoveRate")
            .WithSummary("Remove a rate, as if it had never been set")
            .Produces<PayEffect>()
            .ProducesProblems(400, 404, 409, 503);
    }

    static async Task<IResult> SetAsync([AsParameters] RateRequest request)
    {
        var (rate, malformed) = await JsonBody.ReadAsync<NewRate>(request.Http, """{"amount": 27.5, "unit": "hour"}""");
        if (malformed is not null)
            return malformed;
        if (!PayUnit.All.Contains(rate.Unit))
            return Problem.InvalidParameter("unit", $"must be one of {string.Join(", ", PayUnit.All)}.");
        if (
            rate.Amount is { } amount
            && (amount is < 0 or > AmountMax || amount != Math.Round(amount, AmountDecimalsMax))
        )
            return Problem.InvalidParameter(
                "amount",
                "must be from 0 to 1,000,000,000, with at most six decimal places."
            );
        return await ChangeAsync(request, rate);
    }

    /// <param name="rate">Null to remove it.</param>
    static async Task<IResult> ChangeAsync(RateRequest request, NewRate? rate)
    {
        var (tenant, cancellationToken) = (request.Http.Tenant(), request.Http.RequestAborted);
        if (request.Check(out var start) is { } invalid)
            return invalid;
        var user = request.UserId is { } id ? await request.Ids.ResolveAsync(tenant, id, cancellationToken) : "";
        var project = IdText.Normal(request.ProjectId ?? "");

        await using var pay = await request.Database.BeginChangeAsync(tenant, cancellationToken);
        if (pay.Terms.Currency is null)
            return PayTerms.NoCurrency;
        if (rate is not null && pay.Terms.People.PersonOf(user) is var person && person != user)
            return new Problem(409, "already_merged", $"This id is merged into '{person}'. Set that person's rate.");
        var change = rate is null
            ? pay.Command(RemoveSql, user, project, start)
            : pay.Command(SetSql, user, project, start, rate.Unit, rate.Amount);
        if (await change.RunAsync(cancellationToken) == 0)
            return new Problem(404, "not_found", "No rate has this user_id, project_id and start_date.");
        var changed = await PayTerms.ReadAsync(pay.Session, tenant, cancellationToken);
        if (changed.Rates.All.Count > RateTable.RatesMax)
            return new Problem(409, "too_many_rates", $"A tenant can have at most {RateTable.RatesMax} rates.");

        var affected = pay.Terms.Closed.Where(closed => start < closed.Month.AddMonths(1)).ToList();
        if (affected is not [] && pay.Terms.IsErasing)
            return PayTerms.ErasurePending;
        var calculator = new PayCalculator(pay, user is "" ? null : pay.Terms.People.IdsOf(user));
        var lines = await calculator.EffectAsync(affected, changed, cancellationToken);
        var effect = await StatementBuilder.BuildEffectAsync(pay, lines, cancellationToken);
        if (affected is not [] && request.Confirm != true)
            return AskToConfirm(effect);
        await pay.CommitAsync(cancellationToken);
        return TypedResults.Json(effect, ApiJson.Options);
    }

    static Problem AskToConfirm(PayEffect effect) =>
        new(
            409,
            "confirmation_required",
            $"This rate applies to a closed month, whose pay would change by {effect.Total} {effect.Currency}. "
                + "To make the change, add confirm=true."
        )
        {
            Extensions = [("effect", JsonSerializer.SerializeToElement(effect, ApiJson.Options))],
        };

    internal sealed class RateRequest
    {
        [FromQuery(Name = "start_date"), Description("The first day of the rate, in the team's time zone. Required.")]
        public string? StartDate { get; init; }

        [FromQuery(Name = "user_id"), MaxLength(128), Description("The person. Default: everyone.")]
        public string? UserId { get; init; }

        [FromQuery(Name = "project_id"), MaxLength(128), Description("The project. Default: all projects.")]
        public string? ProjectId { get; init; }

        [FromQuery(Name = "confirm"), Description("Needed if start_date is in or before a closed month.")]
        public bool? Confirm { get; init; }

        public required HttpContext Http { get; init; }

        [FromServices]
        public required PayDatabase Database { get; init; }

        [FromServices]
        public required StoredIds Ids { get; init; }

        /// <returns>Null if the parameters are valid.</returns>
        internal Problem? Check(out DateOnly start) =>
            DateOnly.TryParseExact(StartDate, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out start)
            && start.Year is >= 2000 and <= 2999
                ? IdRules.Check(UserId, ProjectId)
                : Problem.InvalidParameter(
                    "start_date",
                    "must be a date in the years 2000 to 2999, such as 2026-11-01."
                );
    }
}
