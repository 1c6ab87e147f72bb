using Pipeline.Features.Pay.Pricing;
using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Operations.Erasure;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Pay;

/// <summary>
/// Keeps an erasure from causing adjustments, by storing what it changes in closed months. Both steps can be repeated.
/// The table declarations anonymize the lines of a person who is erased entirely.
/// </summary>
sealed class PayErasure : IErasureStep
{
    /// <summary>Marks the first step as done, even if nothing was due.</summary>
    static readonly PayLine Marker = new(new DateOnly(2000, 1, 1), "", "", "", null, 0, 0);

    /// <summary>A line's days would still show when the person worked in an erased range.</summary>
    const string ForgetDays = """
        UPDATE control.pay_lines l SET days = NULL FROM control.pay_months m
        WHERE l.tenant = $1 AND l.user_id = ANY ($2) AND (m.tenant, m.month) = (l.tenant, l.work_month)
            AND (m.ends_at > $3::timestamptz AND m.starts_at < $4::timestamptz) IS NOT FALSE
        """;

    public async Task<decimal> CountUnpaidSecondsAsync(
        NpgsqlDataSource database,
        string tenant,
        string[] userIds,
        (DateTime From, DateTime To) range,
        CancellationToken cancellationToken
    )
    {
        await using var pay = await new PayDatabase(database).BeginReadAsync(tenant, cancellationToken);
        return await new PayCalculator(pay, userIds).UnpaidSecondsAsync(range.From, range.To, cancellationToken);
    }

    /// <summary>Records what is due. Its lock also waits for a month that is being closed without this erasure.</summary>
    public async Task BeforeEventsAsync(
        NpgsqlDataSource database,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        await using var pay = await new PayDatabase(database).BeginChangeAsync(request.Tenant, cancellationToken);
        if (pay.Terms.Closed is [] || await pay.ReadErasedAsync(request.Id, null, cancellationToken) is not [])
            return;
        await pay.AddErasedAsync(
            request.Id,
            [Marker, .. await DueAsync(pay, request, cancellationToken)],
            cancellationToken
        );
        await pay.CommitAsync(cancellationToken);
    }

    /// <summary>Stores the difference. This needs the person's rates and merges, which are erased next.</summary>
    public async Task AfterEventsAsync(
        NpgsqlDataSource database,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        await using var pay = await new PayDatabase(database).BeginChangeAsync(request.Tenant, cancellationToken);
        if (await pay.ReadErasedAsync(request.Id, null, cancellationToken) is not [_, ..] before)
            return;
        var ownIds = OwnIds(pay, request);
        var changes = PayLine
            .Subtract(before, await DueAsync(pay, request, cancellationToken), pay.Terms.People)
            .FindAll(removed =>
                ownIds.Contains(removed.UserId)
                    ? request is not { From: null, To: null } && removed.Quantity != 0
                    // An object whose first completion is erased counts for the next person who completed it.
                    : removed is { Unit: PayUnit.Annotation, Quantity: < 0 }
            );
        await pay.AddErasedAsync(pendingErasure: null, changes, cancellationToken);
        await pay.Command(ForgetDays, ownIds, request.From, request.To).RunAsync(cancellationToken);
        await pay.Command("DELETE FROM control.pay_erased_work WHERE tenant = $1 AND pending_erasure = $2", request.Id)
            .RunAsync(cancellationToken);
        await pay.CommitAsync(cancellationToken);
    }

    static string[] OwnIds(PayTransaction pay, ErasureRequest request) =>
        [.. request.PerSpelling.SelectMany(id => pay.Terms.People.IdsOf(id.UserId))];

    static Task<List<PayLine>> DueAsync(PayTransaction pay, ErasureRequest request, CancellationToken cancellationToken)
    {
        var affectsOthers = pay.Terms.Rates.All.Any(rate => rate.Unit == PayUnit.Annotation);
        return new PayCalculator(pay, affectsOthers ? null : OwnIds(pay, request)).DueAsync(
            pay.Terms.Closed,
            pay.Terms,
            cancellationToken
        );
    }
}
