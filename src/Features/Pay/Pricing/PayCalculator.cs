using Pipeline.Features.Pay.Rates;
using Pipeline.Features.Statistics.PayableHours;

namespace Pipeline.Features.Pay.Pricing;

/// <summary>Computes what is due, and the adjustments. See "Statements" in src/Features/Pay/README.md.</summary>
/// <param name="userIds">All ids of the people to include. Null for everyone.</param>
sealed class PayCalculator(PayTransaction pay, string[]? userIds)
{
    readonly List<PayMonth> _unchanged = [];

    /// <summary>The lines of an open month. The next one to close also has the adjustments.</summary>
    public async Task<List<PayLine>> OpenLinesAsync(PayMonth month, CancellationToken cancellationToken)
    {
        List<PayMonth> months = [month];
        foreach (var closed in month.Month == pay.Terms.NextMonth ? pay.Terms.Closed : [])
            (await IsUnchangedAsync(closed, cancellationToken) ? _unchanged : months).Add(closed);
        return PayLine.Subtract(
            await DueAsync(months, pay.Terms, cancellationToken),
            await pay.ReadBookedAsync(months, userIds, cancellationToken),
            pay.Terms.People
        );
    }

    /// <summary>Call this after freezing everyone's <see cref="OpenLinesAsync"/>, which leaves no month with adjustments.</summary>
    public async Task StoreFingerprintsAsync(PayMonth closedNow, CancellationToken cancellationToken)
    {
        foreach (var month in pay.Terms.Closed.Append(closedNow).Except(_unchanged))
            await pay.Command(
                    "UPDATE control.pay_months SET fingerprint = $3 WHERE tenant = $1 AND month = $2",
                    month.Month,
                    await MonthFingerprint.ReadAsync(pay, month, cancellationToken)
                )
                .RunAsync(cancellationToken);
    }

    /// <summary>The adjustments that other rates or merges would add for these months.</summary>
    public async Task<List<PayLine>> EffectAsync(
        IReadOnlyList<PayMonth> months,
        PayTerms changed,
        CancellationToken cancellationToken
    ) =>
        PayLine.Subtract(
            await DueAsync(months, changed, cancellationToken),
            await DueAsync(months, pay.Terms, cancellationToken),
            changed.People
        );

    public async Task<List<PayLine>> DueAsync(
        IReadOnlyList<PayMonth> months,
        PayTerms terms,
        CancellationToken cancellationToken
    )
    {
        var work = await pay.ReadErasedAsync(pendingErasure: null, userIds, cancellationToken);
        work.RemoveAll(line => !months.Any(month => month.Month == line.WorkMonth));
        foreach (var month in months)
            work.AddRange(await ReadWorkAsync(month, terms, cancellationToken));
        return PayLine
            .Sum(work, terms.People)
            .ConvertAll(line =>
                line with
                {
                    Amount = PayUnit.Amount(line.Unit, line.Rate ?? 0, line.Quantity, terms.Decimals),
                }
            );
    }

    /// <summary>The payable time in [From, To) that no closed month has paid.</summary>
    public async Task<decimal> UnpaidSecondsAsync(DateTime from, DateTime to, CancellationToken cancellationToken)
    {
        var closed = pay.Terms.Closed.Where(month => month.EndsAt > from && month.StartsAt < to).ToList();
        var bounds = closed.SelectMany(month => new[] { month.StartsAt, month.EndsAt });
        DateTime[] edges = [from, .. bounds.Where(time => time > from && time < to).Distinct(), to];
        var times = await CreateReader(edges).ReadTimeAsync(pay.Terms.People, periodOf: null, cancellationToken);
        var worked = times.Where(t => !SourceIds.IsNobody(t.Key)).Select(t => t.Value.Seconds(edges)).ToList();
        var total = 0m;
        foreach (var (period, start) in edges[..^1].Index())
            if (worked.Sum(periods => periods[period]) is > 0 and var seconds)
                total += closed.Find(month => month.StartsAt <= start && start < month.EndsAt) is { } month
                    ? Math.Clamp(await OutstandingSecondsAsync(month, from, to, cancellationToken), 0, seconds)
                    : seconds;
        return total;
    }

    /// <summary>A closed month's time that is late or has no rate, on the days that the range touches.</summary>
    async Task<decimal> OutstandingSecondsAsync(
        PayMonth month,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    )
    {
        var (edges, days) = month.SplitIntoDays();
        var booked = await pay.ReadBookedAsync([month], userIds, cancellationToken);
        var paid = booked.Where(line => line.Rate is not null || line.RateUnit is not null);
        var lines = PayLine
            .Subtract(await DueAsync([month], pay.Terms, cancellationToken), paid, pay.Terms.People)
            .FindAll(line => line.Unit == PayUnit.Hour);
        var touched = days.Where((_, i) => edges[i] < to && edges[i + 1] > from).ToHashSet();
        return lines.Exists(line => line.Days is null)
            ? lines.Sum(line => line.Quantity)
            : lines.SelectMany(line => line.Days!).Where(day => touched.Contains(day.Key)).Sum(day => day.Value);
    }

    /// <summary>Computing one person's month is faster than reading the team's fingerprint.</summary>
    async Task<bool> IsUnchangedAsync(PayMonth month, CancellationToken cancellationToken) =>
        userIds is null
        && month.Fingerprint is { } stored
        && stored == await MonthFingerprint.ReadAsync(pay, month, cancellationToken);

    /// <returns>Quantities with their rates, but without amounts.</returns>
    async Task<List<PayLine>> ReadWorkAsync(PayMonth month, PayTerms terms, CancellationToken cancellationToken)
    {
        var (edges, days) = month.SplitIntoDays();
        var reader = CreateReader(edges);
        var units = terms.Rates.UnitsOn(days);
        List<PayLine> lines = [];

        foreach (
            var (person, time) in await reader.ReadTimeAsync(terms.People, month.PeriodsOf(days), cancellationToken)
        )
        {
            var shares = time.Share(edges, (project, period) =>
                Priority(terms.Rates.Find(person, project, days[period]))
            );
            foreach (var ((project, period), ms) in shares)
                Add(person, project, period, PayUnit.Hour, ms / 1000m);
        }
        foreach (var unit in units.Union(units.SelectMany(PayUnit.NotMeasuredBy)).Except([PayUnit.Hour]))
        foreach (var (user, project, period, count) in await reader.ReadCountsAsync(unit, cancellationToken))
            Add(terms.People.PersonOf(user), project, period, unit, count);
        if (month.ListsUnpaid)
            await AddUnlistedObjectsAsync();
        return lines;

        // A sheet can state objects without hours, which only a rate per object would put on the statement.
        async Task AddUnlistedObjectsAsync()
        {
            var listed = lines
                .Where(line => line.Quantity > 0)
                .Select(line => (line.UserId, line.ProjectId))
                .ToHashSet();
            // Longer periods are read from the daily rollups, which is faster.
            var periods = month.SplitAt(terms.Rates);
            var byRate = CreateReader(periods.Edges);
            byRate.Dates = reader.Dates! with { PeriodOf = month.PeriodsOf(periods.Days) };
            foreach (
                var (user, project, period, count) in await byRate.ReadCountsAsync(
                    PayUnit.Annotation,
                    cancellationToken
                )
            )
                if (
                    terms.People.PersonOf(user) is var person
                    && !SourceIds.IsNobody(person)
                    && !listed.Contains((person, project))
                )
                    lines.Add(
                        new(month.Month, person, project, PayUnit.Annotation, Rate: null, count, Amount: 0)
                        {
                            RateUnit = terms.Rates.Find(person, project, periods.Days[period])?.Unit,
                        }
                    );
        }

        void Add(string person, string project, int period, string unit, decimal quantity)
        {
            if (SourceIds.IsNobody(person))
                return;
            var rate = terms.Rates.Find(person, project, days[period]);
            var line = new PayLine(month.Month, person, project, unit, Rate: null, quantity, Amount: 0)
            {
                Days = new Dictionary<DateOnly, decimal> { [days[period]] = quantity },
            };
            if (rate is null)
            {
                if (unit == PayUnit.Hour || units.Contains(unit))
                    lines.Add(line);
            }
            else if (rate.Unit == unit)
                lines.Add(line with { Rate = rate.Amount });
            else if (month.ListsUnpaid && PayUnit.NotMeasuredBy(rate.Unit).Contains(unit))
                lines.Add(line with { RateUnit = rate.Unit });
        }
    }

    WorkReader CreateReader(DateTime[] edges) =>
        new(pay.Session, new MetricsQuery(pay.Tenant, null, null) { Edges = edges, Users = userIds });

    static decimal Priority(Rate? rate) =>
        rate switch
        {
            { Unit: PayUnit.Hour, Amount: { } hourly } => hourly,
            not null => -1,
            null => -2,
        };
}
