using Pipeline.Hosting.Health;
using Pipeline.Operations.Advisor.Snapshots;

namespace Pipeline.Operations.Advisor.Rules;

/// <summary>The mean of one metric in the processes with the same roles, at one level of load.</summary>
/// <param name="Weight">How many events, batches or seconds the mean is taken over.</param>
sealed record Cost(string Roles, string Metric, int Load, double Mean, double Weight);

sealed record Baseline(DateTime SavedAt, IReadOnlyList<Cost> Costs);

/// <summary>
/// Compares costs at equal load. An event costs many times more CPU on a quiet day than on a busy one, so comparing
/// plain means would report a weekend as a regression.
/// </summary>
static class Trends
{
    const int SnapshotsMin = 3,
        FullSpeed = int.MaxValue;

    static readonly Metric[] Metrics =
    [
        new("cpu_per_event", "CPU per event", "µs", s => (s.Resources.CpuS * 1e6, s.Events)),
        new("postgres_per_event", "time in PostgreSQL per event", "µs", s => WaitFor(Dependencies.Postgres, s)),
        new("influxdb_per_event", "time in InfluxDB per event", "µs", s => WaitFor(Dependencies.Influx, s)),
        // Late events come from a backlog, an import or a redrive, and say nothing about the code.
        new("delay", "time until an event is stored", "ms", s =>
            s is { Stored: { LaterThan10S: 0 } e, IsBehind: false } ? (e.DelayS * 1e3, e.Events) : default
        ),
        new("response_time", "response time", "ms", s => s.Ingest is { } i ? (i.ResponseS * 1e3, i.Batches) : default),
        new("memory", "memory", "MiB", s => (s.Resources.MemoryBytes / 1048576.0 * s.Seconds, s.Seconds)),
    ];

    public static IEnumerable<CostTrend> Since(Baseline? baseline, SnapshotHistory history) =>
        baseline is null
            ? []
            : Compare(
                baseline.Costs,
                history.LastWeek.Where(s =>
                    s.Version == history.Version && s.At.AddSeconds(-s.Seconds) >= baseline.SavedAt
                ),
                "baseline",
                "since the baseline"
            );

    public static IEnumerable<CostTrend> Since(IReadOnlyList<Snapshot> previousVersion, SnapshotHistory history) =>
        previousVersion.Count == 0
            ? []
            : Compare(
                CostsOf(previousVersion),
                history.LastWeek.Where(s => s.Version == history.Version),
                "previous_version",
                $"since the upgrade from {previousVersion[0].Version}"
            );

    public static List<Cost> CostsOf(IEnumerable<Snapshot> snapshots) =>
        [
            .. from s in snapshots
            where s is { Events: > 0, IsFirst: false, RanReplay: false }
            group s by (s.Roles, Load: LoadLevel(s)) into level
            where level.Count() >= SnapshotsMin
            from metric in Metrics
            let total = level.Sum(s => metric.Measure(s).Total)
            let weight = level.Sum(s => metric.Measure(s).Weight)
            where total > 0 && weight > 0
            select new Cost(level.Key.Roles, metric.Name, level.Key.Load, total / weight, weight),
        ];

    /// <summary>Each level has a rate that is 19% above the last. All processes that are behind share one.</summary>
    static int LoadLevel(Snapshot s) => s.IsBehind ? FullSpeed : (int)Math.Round(4 * Math.Log2(s.Events / s.Seconds));

    /// <summary>Both means are weighted by the current load, over the levels that both periods have.</summary>
    static IEnumerable<CostTrend> Compare(
        IReadOnlyList<Cost> earlier,
        IEnumerable<Snapshot> now,
        string against,
        string since
    ) =>
        from cost in CostsOf(now)
        join old in earlier on (cost.Roles, cost.Metric, cost.Load) equals (old.Roles, old.Metric, old.Load)
        group (cost.Weight, Now: cost.Mean, Before: old.Mean) by (cost.Roles, cost.Metric) into levels
        let metric = Metrics.Single(m => m.Name == levels.Key.Metric)
        let before = levels.Sum(l => l.Before * l.Weight) / levels.Sum(l => l.Weight)
        let after = levels.Sum(l => l.Now * l.Weight) / levels.Sum(l => l.Weight)
        let change = Math.Round(after / before - 1, 2)
        orderby change descending
        select new CostTrend(
            against,
            levels.Key.Roles,
            metric.Name,
            metric.Unit,
            Math.Round(before, 1),
            Math.Round(after, 1),
            change,
            Math.Abs(change) < 0.1
                ? $"About the same {metric.Description} {since}."
                : $"{Wording.Percent(Math.Abs(change))} {(change > 0 ? "more" : "less")} {metric.Description} {since}."
        );

    static (double, double) WaitFor(string server, Snapshot s) =>
        (s.Consumers.Where(c => c.ReadsEvents).Sum(c => c.WaitS.GetValueOrDefault(server)) * 1e6, s.Events);

    sealed record Metric(
        string Name,
        string Description,
        string Unit,
        Func<Snapshot, (double Total, double Weight)> Measure
    );
}
