using Pipeline.Operations.Advisor.Snapshots;

namespace Pipeline.Operations.Advisor.Rules;

/// <summary>The service objectives. The first four are those of the Prometheus alerts.</summary>
static class Objectives
{
    public static List<Objective> Of(IReadOnlyList<Snapshot> snapshots)
    {
        return
        [
            Measure("requests_accepted", "Ingest has room for a batch of events", 0.999, s =>
                s.Ingest is { } i && i.OverloadedBatches + i.BacklogFullBatches is var rejected
                    ? (rejected, i.Batches + rejected)
                    : default
            ),
            Measure("events_accepted", "An event doesn't have to be sent again", 0.999, s =>
                s.Ingest is { } i ? (i.RetryEvents, i.Events) : default
            ),
            Measure("stored_within_10s", "An event is stored within 10 seconds", 0.99, s =>
                s.Stored is { } e ? (e.LaterThan10S, e.Events) : default
            ),
            Measure("stored_within_60s", "An event is stored within 60 seconds", 0.999, s =>
                s.Stored is { } e ? (e.LaterThan60S, e.Events) : default
            ),
            Measure("no_backlog", "A snapshot shows no backlog and no stopped partition", 0.95, s =>
                (HasBacklog(s) ? 1 : 0, 1)
            ),
            Measure("servers_available", "A snapshot shows all servers as available", 0.99, s =>
                (s.RoundTripsMs.Values.Contains(null) ? 1 : 0, 1)
            ),
            Measure("analyses_accepted", "An engine has room for an analysis", 0.99, s =>
                s.Engine is { } e ? (e.Rejected, e.Analyses) : default
            ),
        ];

        Objective Measure(string name, string description, double target, Func<Snapshot, (long Bad, long All)> count)
        {
            var (bad, all) = (snapshots.Sum(s => count(s).Bad), snapshots.Sum(s => count(s).All));
            return new Objective(name, description, target, all == 0 ? null : (double)(all - bad) / all);
        }
    }

    public static int? Score(IReadOnlyList<Objective> objectives) =>
        objectives.Count(o => o.Holds is not null) is > 0 and var measured
            ? (int)Math.Round(100.0 * objectives.Count(o => o.Holds == true) / measured)
            : null;

    static bool HasBacklog(Snapshot s) =>
        s.IsBehind || s.Ingest is { HasOldBacklog: true } || s.Consumers.Any(c => c.PartitionsIn("stopped") > 0);
}
