using Pipeline.Features.Pay.Pricing;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.PayableHours;

namespace Pipeline.Features.Pay.Statements;

/// <summary>Adds names and totals to lines, and sorts them.</summary>
static class StatementBuilder
{
    const string SelectPaidEarlier = $"""
        SELECT work_month, user_id, project_id, unit FROM control.pay_lines
        WHERE tenant = $1 AND month < $2 AND user_id IS NOT NULL AND rate IS NOT NULL AND unit <> '{PayUnit.Hour}'
        GROUP BY 1, 2, 3, 4 HAVING sum(quantity) > 0
        """;

    public static async Task<Statement> BuildAsync(
        PayTransaction pay,
        PayMonth month,
        List<PayLine> lines,
        List<IncompleteReason> reasons,
        CancellationToken cancellationToken
    )
    {
        var all = await DescribeAsync(pay, month.Month, lines, cancellationToken);
        var priced = all.FindAll(line => line.Rate is not null);
        // A negative quantity only records that work is no longer unpriced or unpaid.
        var withoutRate = all.FindAll(line => line is { Rate: null, Quantity: > 0 });
        var people =
            from line in all
            where line is { Rate: not null } or { RateUnit: not null, Quantity: > 0 }
            group line by (line.UserId, line.UserName) into own
            let total = own.Sum(line => line.Amount)
            let adjustments = own.Where(line => line.CorrectsMonth is not null).Sum(line => line.Amount)
            select new StatementPerson(own.Key.UserId, own.Key.UserName, adjustments, total, total < 0);
        return new(
            PayMonth.Format(month.Month),
            month.StartsAt,
            month.EndsAt,
            month.TimeZone,
            pay.Terms.Currency,
            pay.Terms.Decimals,
            month.ClosedAt,
            priced.Sum(line => line.Amount),
            [.. people],
            priced,
            withoutRate.FindAll(line => line.RateUnit is null),
            withoutRate.FindAll(line => line.RateUnit is not null),
            reasons
        );
    }

    public static async Task<PayEffect> BuildEffectAsync(
        PayTransaction pay,
        List<PayLine> lines,
        CancellationToken cancellationToken
    ) =>
        new(
            pay.Terms.Currency,
            pay.Terms.Decimals,
            lines.Sum(line => line.Amount),
            await DescribeAsync(pay, null, lines.FindAll(line => line.Rate is not null), cancellationToken)
        );

    /// <summary>Reads the names in the same session, because waiting for a second one could exhaust the pool.</summary>
    public static async Task<Dictionary<string, string>> ReadNamesAsync(
        this PayTransaction pay,
        string kind,
        IEnumerable<string?> ids,
        CancellationToken cancellationToken
    ) =>
        await pay.Command(
                "SELECT id, name FROM control.names WHERE tenant = $1 AND kind = $2 AND id = ANY ($3)",
                kind,
                ids.Distinct().ToArray()
            )
            .StreamAsync<(string, string)>(cancellationToken)
            .ToDictionaryAsync(cancellationToken: cancellationToken);

    static async Task<List<StatementLine>> DescribeAsync(
        PayTransaction pay,
        DateOnly? month,
        List<PayLine> lines,
        CancellationToken cancellationToken
    )
    {
        var users = await pay.ReadNamesAsync("user", lines.Select(line => line.UserId), cancellationToken);
        var projects = await pay.ReadNamesAsync("project", lines.Select(line => line.ProjectId), cancellationToken);
        var paid = lines
            .Where(line => line is { Rate: not null, Quantity: > 0 })
            .Select(line => (line.WorkMonth, line.UserId, line.ProjectId, line.Unit))
            .ToHashSet();
        // Late hours belong to tasks or objects that an earlier statement has paid.
        // The ids are compared as stored, so that a later merge cannot change a closed statement.
        if (lines.Exists(line => line.RateUnit is not null && line.WorkMonth < month))
            await foreach (
                var (workMonth, user, project, unit) in pay.Command(SelectPaidEarlier, month!.Value)
                    .StreamAsync<(DateOnly, string, string, string)>(cancellationToken)
            )
                paid.Add((workMonth, user, project, unit));
        return
        [
            .. lines
                .Select(line => new StatementLine(
                    line.UserId,
                    users.GetValueOrDefault(line.UserId ?? ""),
                    line.ProjectId,
                    projects.GetValueOrDefault(line.ProjectId),
                    line.WorkMonth == month ? null : PayMonth.Format(line.WorkMonth),
                    line.Unit,
                    line.Unit == PayUnit.Hour ? Math.Round(line.Quantity / TimeSpan.SecondsPerHour, 6) : line.Quantity,
                    line.Unit == PayUnit.Hour ? line.Quantity : null,
                    line.Rate,
                    line.Amount,
                    line.RateUnit,
                    ReasonOf(line)
                ))
                .OrderBy(line => line.UserId is null)
                .ThenBy(line => line.UserName ?? line.UserId, StringComparer.OrdinalIgnoreCase)
                .ThenBy(line => (line.UserId, line.CorrectsMonth, line.ProjectId, line.Unit, line.Rate, line.RateUnit)),
        ];

        string? ReasonOf(PayLine line) =>
            line.Rate is not null ? null
            : line.RateUnit is null ? UnpaidReasons.NoRate
            : line.Unit != PayUnit.Hour ? UnpaidReasons.OtherWork
            : paid.Contains((line.WorkMonth, line.UserId, line.ProjectId, line.RateUnit)) ? UnpaidReasons.PaidByCount
            : UnpaidReasons.NothingCounted;
    }
}
