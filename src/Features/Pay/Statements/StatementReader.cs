using Pipeline.Features.Pay.Pricing;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.PayableHours;

namespace Pipeline.Features.Pay.Statements;

/// <summary>Reads a closed month's frozen statement, or computes an open month's.</summary>
sealed class StatementReader(PayDatabase database, CompletenessCheck completeness)
{
    /// <param name="userIds">Any ids of one person. Null for everyone.</param>
    public async Task<Statement> ReadAsync(HttpContext http, DateOnly firstDay, string[]? userIds)
    {
        var cancellationToken = http.RequestAborted;
        var reasons = await FindIncompleteAsync(http, firstDay, userIds);
        await using var pay = await database.BeginReadAsync(http.Tenant(), cancellationToken);
        var month = pay.Terms.Month(firstDay);
        userIds = userIds?.SelectMany(pay.Terms.People.IdsOf).Distinct().ToArray();
        var lines = await pay.ReadFrozenAsync(firstDay, userIds, cancellationToken);
        if (month.ClosedAt is null)
        {
            lines.AddRange(await new PayCalculator(pay, userIds).OpenLinesAsync(month, cancellationToken));
            if (pay.Terms.IsErasing)
                reasons.Add(IncompleteReason.ErasureInProgress);
        }
        if (http.Caller().ProjectId is { } project)
            lines.RemoveAll(line => line.ProjectId != project);
        var statement = await StatementBuilder.BuildAsync(pay, month, lines, reasons, cancellationToken);
        statement = statement with
        {
            Doubts = await StatementDoubts.ReadAsync(pay, month, userIds, http.Caller(), cancellationToken),
        };
        var isWholeTeam = userIds is null && http.Caller().ProjectId is null;
        return isWholeTeam && month.ClosedAt is null
            ? await ClosingWarnings.AddAsync(pay, month, statement, cancellationToken)
            : statement;
    }

    /// <summary>Call this before the snapshot of the work is taken. See <see cref="CompletenessCheck"/>.</summary>
    public async Task<List<IncompleteReason>> FindIncompleteAsync(
        HttpContext http,
        DateOnly firstDay,
        string[]? userIds
    )
    {
        var terms = await database.ReadTermsAsync(http.Tenant(), http.RequestAborted);
        if (terms.Month(firstDay) is not { ClosedAt: null } month)
            return [];
        var query = http.PersonQuery(userIds?[0], http.Caller().ProjectId).WithMerges(terms.People) with
        {
            Edges = [month.StartsAt, month.EndsAt],
        };
        var scope = new CompletenessScope(http, query)
        {
            IsPeriodTotal = true,
            NeedsVerdicts = terms.Rates.UnitsOn(month.SplitAt(terms.Rates).Days).Contains(PayUnit.AcceptedTask),
        };
        return await completeness.RunAsync(scope, http.RequestAborted);
    }
}
