using Pipeline.Analysis.EventInputs;
using Pipeline.Metrics;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>Finds the buckets that became unusual after a run had judged them, by their remembered values.</summary>
static class LateAnomalies
{
    /// <summary>The last digits of a sum depend on the order in which PostgreSQL reads the rows.</summary>
    const double Tolerance = 1e-9;

    /// <summary>Returns what each subject's values are compared with. With null, none of its anomalies is late.</summary>
    public static Func<Subject, JudgedBuckets?> GetBaselines(Schedule schedule, IReadOnlyList<GroupState> previous)
    {
        var lastDue = previous.Max(group => group.Judged?.DueAt);
        // A subject that the last run didn't find had no events, unless it only had too few.
        var empty = lastDue is { } due ? new JudgedBuckets(due, [], []) : null;
        var known = previous.ToDictionary(
            group => group.Subject,
            group =>
                group is { State: ScheduleState.NoData, Judged: { } old }
                    ? old with
                    {
                        DueAt = lastDue!.Value,
                    }
                    : group.Judged
        );
        var needsMinimum = schedule.Input is { MinDays: > 1 } or { MinUsers: > 1 };
        return subject =>
            known.GetValueOrDefault(subject, empty) is { } judged && !(needsMinimum && judged.Values.Count == 0)
                ? judged
                : null;
    }

    /// <returns>The anomalies whose own value has changed, and which haven't fired before.</returns>
    public static List<InputRow> Find(
        Schedule schedule,
        JudgedInput input,
        IEnumerable<InputRow> anomalies,
        JudgedBuckets? baseline
    )
    {
        if (baseline is null || input.Values is null)
            return [];
        var (empty, judgedTo) = (GetEmptyValue(schedule.Input), schedule.GetWindow(baseline.DueAt).To);
        var reported = baseline.Reported.ToHashSet();
        return
        [
            .. from row in anomalies
            where row.Time is { } time && !reported.Contains(time)
            let old = baseline.Values.TryGetValue(row.Time!.Value, out var value) ? value
            : row.Time < judgedTo ? empty
            : null
            where old != row.Value && !(Math.Abs((old - row.Value) / old ?? double.NaN) <= Tolerance)
            select row,
        ];
    }

    /// <param name="firing">The anomalies that this run reports.</param>
    public static JudgedBuckets? Remember(
        JudgedInput input,
        DateTime due,
        IEnumerable<InputRow> anomalies,
        IEnumerable<InputRow> firing,
        JudgedBuckets? baseline
    ) =>
        input.Values is null
            ? null
            : new(
                due,
                input
                    .Times.Zip(input.Values)
                    .Where(row => row.Second is not null)
                    .ToDictionary(row => row.First, row => row.Second!.Value),
                [.. (baseline?.Reported ?? []).Intersect(GetTimes(anomalies)).Union(GetTimes(firing))]
            );

    /// <summary>A bucket without a remembered value had no events. In a count, that is the same as 0.</summary>
    static double? GetEmptyValue(ScheduleInput input) =>
        input.Event is null
            ? MetricCatalog.Find(input.Metric)?.Of(new(new WorkSums(), default(TimeSums)))
            : EventQuerySeries.GetEmptyValue(input.Metric);

    static IEnumerable<DateTime> GetTimes(IEnumerable<InputRow> rows) =>
        rows.Select(row => row.Time).OfType<DateTime>();
}
