using Pipeline.Operations.Advisor.Snapshots;
using static Pipeline.Operations.Advisor.Rules.Wording;

namespace Pipeline.Operations.Advisor.Rules;

/// <summary>Names the bottleneck, or estimates the headroom, from the newest snapshot of each process.</summary>
sealed record Diagnosis(string State, string Summary, Bottleneck? Bottleneck = null, Headroom? Headroom = null)
{
    public static Diagnosis Of(SnapshotHistory history)
    {
        var current = history.Current;
        if (current.Count == 0)
            return new(
                "unknown",
                "There is no recent snapshot. A process stores its first one a minute after it starts."
            );
        if (FindBottlenecks(current, history.LastWeek).FirstOrDefault(b => b is not null) is { } bottleneck)
            return new("limited", bottleneck.Summary, bottleneck);
        if (current.Exists(s => s.Consumers.Any(c => c.IsBacklog(c.Lag, s.Seconds))))
            return new("unknown", "A backlog has just formed. If it lasts, the next snapshot will show the cause.");
        if (EstimateHeadroom(current) is not { } headroom)
            return new("ok", "Nothing limits the pipeline. No work is arriving.");
        return new(
            "ok",
            $"Nothing limits the pipeline. It can take at least {headroom.Factor:0.#} times the current load of "
                + $"{Rate(headroom.EventsPerS)} events/s. The busiest resource is {headroom.Resource}, at {Percent(headroom.Use)}.",
            Headroom: headroom
        );
    }

    /// <summary>In order of importance. Outages come first, because they distort every other measurement.</summary>
    static IEnumerable<Bottleneck?> FindBottlenecks(List<Snapshot> current, IReadOnlyList<Snapshot> lastWeek)
    {
        var processes = current.ConvertAll(s => new ProcessRules(s, lastWeek));
        var consumers = current
            .SelectMany(s => s.Consumers, (s, c) => new ConsumerRules(s, c, current, new ProcessRules(s, lastWeek)))
            .OrderByDescending(r => (r.Load.Consumer == ConsumerLoad.EventsPostgres, r.Load.Lag))
            .ToList();
        return
        [
            .. processes.Select(p => p.UnavailableServer()),
            MissingProcessor(current),
            .. consumers.Select(c => c.Halted()),
            .. consumers.Where(c => c.Load.ReadsEvents).Select(c => c.Backlog()),
            .. processes.Select(p => p.SlowIngest()),
            .. processes.Select(p => p.BusyPythonWorkers()),
            .. consumers.Where(c => !c.Load.ReadsEvents).Select(c => c.Backlog()),
        ];
    }

    static Bottleneck? MissingProcessor(List<Snapshot> current) =>
        current.Select(s => s.Ingest).FirstOrDefault(i => i is { HasOldBacklog: true }) is { } ingest
        && !current.Exists(s => s.Consumers.Any(c => c.Consumer == ConsumerLoad.EventsPostgres))
            ? new Bottleneck(
                "consumer_stopped",
                "Events are waiting, and no processor reports that it stores them.",
                [
                    $"{ingest.UnstoredEvents:N0} events are in Kafka but not in PostgreSQL.",
                    $"The oldest has waited {Duration(ingest.OldestUnstoredS)}.",
                    "No process with the role events-postgres has stored a recent snapshot.",
                ],
                "Start a processor with the role events-postgres. If one is running, run pipeline doctor."
            )
            : null;

    /// <summary>Assumes that use grows in step with the load. It grows more slowly, because batches get larger.</summary>
    static Headroom? EstimateHeadroom(List<Snapshot> current)
    {
        var rate = current.Sum(s =>
            s.Consumers.Sum(c => c.Consumer == ConsumerLoad.EventsPostgres ? c.Records : 0) / s.Seconds
        );
        if (current.TrueForAll(s => s.Events == 0 && s.Engine is not { Analyses: > 0 }))
            return null;
        var (resource, use) = current.SelectMany(Uses).MaxBy(u => u.Use);
        use = Math.Clamp(use, 0.01, 1);
        return new Headroom(Math.Floor(10 / use) / 10, resource, Math.Round(use, 3), Math.Round(rate, 2));
    }

    static IEnumerable<(string Resource, double Use)> Uses(Snapshot s)
    {
        yield return ($"the CPU of {s.Name}", s.Resources.CpuUse(s.Seconds));
        yield return ($"the Python workers of {s.Name}", s.Engine?.WorkerUse(s.Seconds) ?? 0);
        foreach (var c in s.Consumers)
        {
            yield return ($"the workers of {c.Consumer} in {s.Name}", c.BusyS / c.Workers / s.Seconds);
            yield return ($"one partition of {c.Consumer} in {s.Name}", c.TopBusyS / s.Seconds);
        }
    }
}
