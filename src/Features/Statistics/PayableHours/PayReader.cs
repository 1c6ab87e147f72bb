using Pipeline.Features.Statistics.Workloads;

namespace Pipeline.Features.Statistics.PayableHours;

/// <param name="Values">Holds only what <see cref="PersonWorkload.Values"/> does.</param>
/// <param name="Moved">What to add to the counts in <paramref name="Values"/>.</param>
sealed record PersonPay(
    string UserId,
    string? UserName,
    MetricValues Values,
    decimal PayableSeconds,
    IEnumerable<MovedCount> Moved
);

/// <summary>Reads everything that people can be paid by, for a query with one bucket.</summary>
sealed class PayReader(MemberReader members, PayableTimeReader payableTime, WorkloadReader workloads)
{
    public async Task<(List<PersonPay> People, long StatedOutliers)> ReadAsync(
        MetricsQuery query,
        PeriodOfDate periodOf,
        CancellationToken cancellationToken
    )
    {
        query = await members.ResolveSpellingAsync(query, cancellationToken);
        var payable = await payableTime.ReadAsync(query, cancellationToken, periodOf);
        var moved = payable.Moved.ToLookup(count => query.PersonOf(count.UserId));
        // Stated work can count in a window that has no active time.
        var paid = payable.Seconds.Where(p => p.Value[0] > 0).Select(p => p.Key).ToHashSet();
        paid.UnionWith(moved.Select(person => person.Key));
        var work = await workloads.ReadAsync(query, cancellationToken, paid);
        return (
            work.ConvertAll(p => new PersonPay(
                p.UserId,
                p.UserName,
                p.Values,
                payable.SecondsOf(p.UserId, 0, p.Values),
                moved[p.UserId]
            )),
            payable.StatedOutliers
        );
    }
}
