using Pipeline.Features.Pay.Pricing;
using Pipeline.Features.Pay.Rates;

namespace Pipeline.Features.Pay.Statements;

/// <summary>Finds what looks wrong in the team's statement of an open month.</summary>
static class ClosingWarnings
{
    /// <summary>A month can be closed once it has started, so any later restore may have discarded its closing.</summary>
    const string RestoreSql = """
        SELECT restored_at, (
            SELECT c.total FROM control.restores r,
                jsonb_to_recordset(r.discarded_closings) AS c (tenant text, month text, total numeric)
            WHERE c.tenant = $1 AND c.month = $2 ORDER BY r.restored_at DESC LIMIT 1) AS discarded_total
        FROM control.restores WHERE restored_at > $3 ORDER BY restored_at DESC LIMIT 1
        """;

    /// <summary>Adds the warnings that don't follow from the statement's lines.</summary>
    public static async Task<Statement> AddAsync(
        PayTransaction pay,
        PayMonth month,
        Statement statement,
        CancellationToken cancellationToken
    )
    {
        var inForce = pay.Terms.Rates.InForceOn(month.SplitAt(pay.Terms.Rates).Days);
        var rates = await RateListing.DescribeAsync(pay, [.. inForce], cancellationToken);
        return statement with
        {
            UnmatchedRates = rates.FindAll(rate => !rate.HasWork),
            Restore = await pay.Command(RestoreSql, statement.Month, month.StartsAt)
                .FirstOrDefaultAsync<StatementRestore>(cancellationToken),
        };
    }

    /// <summary>
    /// Only a likely error needs a confirmation. A rate for someone who hasn't started yet, or a move to another server,
    /// is listed but must not stop a script that closes the month.
    /// </summary>
    /// <returns>Null if the month can be closed without a confirmation.</returns>
    public static async Task<Problem?> AskToConfirmAsync(
        PayTransaction pay,
        Statement statement,
        CancellationToken cancellationToken
    )
    {
        var warnings = statement.IncompleteReasons.Select(reason => reason.Detail).ToList();
        if (statement.Unpriced.Count > 0)
            warnings.Add("Some work has no rate, so it isn't paid.");
        if (statement.Unpaid.Any(line => line.UnpaidReason != UnpaidReasons.PaidByCount))
            warnings.Add("Some work isn't paid, because its rate counts something else.");
        if (await RateListing.AnyMatchesIgnoringCaseAsync(pay, statement.UnmatchedRates, cancellationToken))
            warnings.Add("Some rates match no work.");
        if (statement.Restore?.DiscardedTotal is not null)
            warnings.Add("A backup was restored, so this month may have been closed and paid before.");
        return warnings is []
            ? null
            : new(
                409,
                "confirmation_required",
                $"{string.Join(' ', warnings)} To close the month anyway, add confirm=true."
            )
            {
                Extensions =
                [
                    ("incomplete_reasons", ToJson(statement.IncompleteReasons)),
                    ("unpriced", ToJson(statement.Unpriced)),
                    ("unpaid", ToJson(statement.Unpaid)),
                    ("unmatched_rates", ToJson(statement.UnmatchedRates)),
                    ("restore", ToJson(statement.Restore)),
                ],
            };
    }

    static JsonElement ToJson<T>(T value) => JsonSerializer.SerializeToElement(value, ApiJson.Options);
}
