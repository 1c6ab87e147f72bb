using Pipeline.Sinks.Queries;

namespace Pipeline.Features.Statistics.PayableHours;

/// <summary>
/// A person's hours that are stated with only a date. The importer invents their clock times for each id separately, so
/// the hours of merged ids are added instead of united.
/// </summary>
sealed class DateOnlyTime(MetricsQuery query)
{
    readonly Dictionary<string, PaidIntervals> _byId = [];

    public void Add(StatedRows rows)
    {
        var id = query.People.IsMerged(rows.UserId) ? rows.UserId : "";
        _byId.TryAdd(id, new PaidIntervals());
        _byId[id].AddStated(rows.Times);
    }

    /// <returns>The time in each bucket of the query.</returns>
    public decimal[] Seconds() =>
        _byId.Values.Aggregate(new decimal[query.Edges.Count - 1], (sums, time) =>
            [.. sums.Zip(time.Seconds(query.Edges), decimal.Add)]
        );
}
