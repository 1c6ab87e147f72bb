using Pipeline.Features.Pay.Rates;
using Pipeline.Features.People.Team;

namespace Pipeline.Features.Pay.Pricing;

/// <summary>The decisions that turn a tenant's work into pay.</summary>
/// <param name="Closed">Consecutive months, oldest first.</param>
/// <param name="IsErasing">Whether an erasure is running, so that the work and the frozen lines don't match yet.</param>
sealed record PayTerms(
    string? Currency,
    string TimeZone,
    RateTable Rates,
    PersonMap People,
    IReadOnlyList<PayMonth> Closed,
    bool IsErasing
)
{
    public static readonly Problem NoCurrency = new(409, "currency_missing", "Set the team's currency first."),
        ErasurePending =
            new(409, "erasure_pending", "A person's data is being erased. Try again when that has finished.");

    const string SettingsSql = """
        SELECT (SELECT currency FROM control.pay_currencies WHERE tenant = $1),
            coalesce((SELECT time_zone FROM control.calendars WHERE tenant = $1), 'UTC'),
            EXISTS (SELECT FROM control.erasures JOIN control.erasure_steps USING (erasure_id)
                WHERE tenant = $1 AND finished_at IS NULL AND store = 'postgres' AND verified_at IS NULL)
        """;

    const string RatesSql = """
        SELECT user_id, project_id, start_date, unit, amount FROM control.pay_rates WHERE tenant = $1 ORDER BY 1, 2, 3
        """;

    const string MonthsSql = """
        SELECT month, starts_at, ends_at, time_zone, closed_at, fingerprint, lists_unpaid FROM control.pay_months
        WHERE tenant = $1 ORDER BY month
        """;

    public int Decimals => Currency is null ? 2 : Currencies.Decimals[Currency];

    /// <summary>The month that has the adjustments. Null until a month is closed.</summary>
    public DateOnly? NextMonth => Closed is [.., var last] ? last.Month.AddMonths(1) : null;

    public static async Task<PayTerms> ReadAsync(
        NpgsqlConnection session,
        string tenant,
        CancellationToken cancellationToken
    )
    {
        var (currency, zone, isErasing) = await session
            .Command(SettingsSql, tenant)
            .SingleAsync<(string?, string, bool)>(cancellationToken);
        return new(
            currency,
            zone,
            new(await session.Command(RatesSql, tenant).ToListAsync<Rate>(cancellationToken)),
            await MergeReader.ReadAsync(session, tenant, cancellationToken),
            await session.Command(MonthsSql, tenant).ToListAsync<PayMonth>(cancellationToken),
            isErasing
        );
    }

    /// <summary>An open month adjoins its closed neighbor, even if the zone has changed since.</summary>
    public PayMonth Month(DateOnly month)
    {
        return Find(month) ?? new(month, Start(month), Start(month.AddMonths(1)), TimeZone, ClosedAt: null);

        PayMonth? Find(DateOnly first) => Closed.FirstOrDefault(closed => closed.Month == first);

        DateTime Start(DateOnly first) =>
            Find(first)?.StartsAt
            ?? Find(first.AddMonths(-1))?.EndsAt
            ?? TimeBuckets.Begin(first, PayMonth.FindZone(TimeZone));
    }

    /// <returns>Null if the month can be closed.</returns>
    public Problem? CheckClosing(PayMonth month, DateTime now) =>
        month.ClosedAt is not null ? new(409, "month_closed", $"{PayMonth.Format(month.Month)} is closed already.")
        : NextMonth is { } next && next != month.Month
            ? new(409, "not_next_month", $"Months are closed in order, and the next one is {PayMonth.Format(next)}.")
        : month.StartsAt > now ? new(409, "month_not_started", $"{PayMonth.Format(month.Month)} hasn't started yet.")
        : Currency is null ? NoCurrency
        : IsErasing ? ErasurePending
        : null;
}
