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
            return new("unknown", "There is a backlog. If it lasts, the next snapshot will show the cause.");
        if (current.Find(s => s.Ingest is { HasOldBacklog: true }) is { Ingest.OldestUnstoredS: var waitedS })
            return new(
                "unknown",
                $"Events have waited {Duration(waitedS)}, but no processor reports a backlog. One may hang. Run pipeline doctor."
            );
        if (current.Find(IsStarting) is { } starting)
            return new("unknown", $"The processor {starting.Name} is still starting or taking over partitions.");
        if (EstimateHeadroom(current, history.LastWeek) is not { } headroom)
            return new("ok", "Nothing limits the pipeline. No work is arriving.");
        var load = $"the current load of {Rate(headroom.EventsPerS)} events/s";
        var outlook =
            headroom.Factor >= 1.2 ? $"It can take at least {headroom.Factor:0.#} times {load}."
            : current.Exists(HasSmallBatches) ? $"It keeps up with {load}, and can take more as its batches grow."
            : $"It keeps up with {load}, but has little to spare.";
        return new(
            "ok",
            $"Nothing limits the pipeline. {outlook} The busiest resource is {headroom.Resource}, at {Percent(headroom.Use)}.",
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

    /// <summary>Such a processor doesn't know its lag yet.</summary>
    static bool IsStarting(Snapshot s) =>
        s.Consumers.Any(c => c.PartitionsIn("acquiring") > 0)
        || s.Consumers.Count == 0 && s.Roles.Contains(ConsumerLoad.EventsPostgres, StringComparison.Ordinal);

    static bool HasSmallBatches(Snapshot s) =>
        s.Consumers.Any(c =>
            c is { ReadsEvents: true, Batches: > 0 } && c.RecordsPerBatch < s.Settings?.BatchEventsMax / 10
        );

    /// <summary>
    /// Assumes that use grows in step with the load. It grows far more slowly, because batches get larger. So the highest
    /// rate that a processor has reached is often the better bound, unless there are analyses, which it doesn't cover.
    /// </summary>
    static Headroom? EstimateHeadroom(List<Snapshot> current, IReadOnlyList<Snapshot> lastWeek)
    {
        var (rate, hasAnalyses) = (current.Sum(StoredPerS), current.Exists(s => s.Engine is { Analyses: > 0 }));
        if (!hasAnalyses && current.TrueForAll(s => s.Events == 0))
            return null;
        var (resource, use) = current.SelectMany(Uses).MaxBy(u => u.Use);
        use = Math.Clamp(use, 0.01, 1);
        var reached = rate > 0 && !hasAnalyses ? Math.Min(100, lastWeek.Max(StoredPerS) / rate) : 0;
        var factor = Math.Floor(Math.Max(10 / use, 10 * reached)) / 10;
        return new Headroom(factor, resource, Math.Round(use, 3), Math.Round(rate, 2));
    }

    static double StoredPerS(Snapshot s) =>
        s.Consumers.Sum(c => c.Consumer == ConsumerLoad.EventsPostgres ? c.Records : 0) / s.Seconds;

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
