namespace Pipeline.Faults;

/// <summary>
/// Selects the faults of a run. <c>PIPELINE_FAULTS</c> is <c>all</c>, or a list of texts to find in the faults' names.
/// Without it, the run has the seeds that once failed, and a seeded sample that fits in five minutes, or in
/// <c>PIPELINE_FAULTS_MINUTES</c>.
/// </summary>
static class Selection
{
    const int Lanes = 2;
    static readonly TimeSpan Budget = TimeSpan.FromMinutes(
        int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_FAULTS_MINUTES"), out var minutes) ? minutes : 5
    );

    /// <summary>The time that the first fault waits for the servers to start.</summary>
    const int StartSeconds = 25;

    public static int Seed { get; } =
        int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_TEST_SEED"), out var given)
            ? given
            : Environment.TickCount & 0xFFFFFF;

    /// <summary>The faults of one lane. The lanes run in parallel.</summary>
    public static IEnumerable<(Fault Fault, int Seed)> Of(int lane) => Divided[lane];

    static readonly IReadOnlyList<(Fault Fault, int Seed)>[] Divided = Divide(Chosen());

    public static bool IsAll => Filter == "all";

    static string Filter => Environment.GetEnvironmentVariable("PIPELINE_FAULTS") ?? "";

    static List<(Fault, int)> Chosen()
    {
        if (IsAll)
            return [.. Catalogue.Faults.All.Select(f => (f, Seed))];
        if (Filter.Length > 0)
            return
            [
                .. Catalogue
                    .Faults.All.Where(f =>
                        Filter.Split(',').Any(w => f.Name.Contains(w.Trim(), StringComparison.OrdinalIgnoreCase))
                    )
                    .Select(f => (f, Seed)),
            ];
        var random = new Random(Seed);
        var left = Lanes * (Budget.TotalSeconds - StartSeconds);
        List<(Fault Fault, int)> chosen = [.. FailingSeeds.All.Select(s => (Catalogue.Faults.Named(s.Fault), s.Seed))];
        left -= chosen.Sum(c => c.Fault.UsualSeconds);
        foreach (var fault in Catalogue.Faults.All.OrderBy(_ => random.Next()))
        {
            if (fault.UsualSeconds > left)
                continue;
            left -= fault.UsualSeconds;
            chosen.Add((fault, Seed));
        }
        return chosen;
    }

    /// <summary>
    /// Faults that need an optional server share a lane, so that it starts only once. Those with three brokers run first,
    /// so that the brokers can be removed early. The rest go to the lane with the least work, longest first.
    /// </summary>
    static IReadOnlyList<(Fault, int)>[] Divide(List<(Fault Fault, int Seed)> chosen)
    {
        var lanes = Enumerable.Range(0, Lanes).Select(_ => new List<(Fault Fault, int Seed)>()).ToArray();
        foreach (
            var one in chosen
                .OrderByDescending(c => c.Fault.Needs.HasFlag(Need.Cluster))
                .ThenByDescending(c => FixedLane(c.Fault) is not null)
                .ThenByDescending(c => c.Fault.UsualSeconds)
        )
            (FixedLane(one.Fault) is { } lane ? lanes[lane] : lanes.MinBy(l => l.Sum(c => c.Fault.UsualSeconds))!).Add(
                one
            );
        return lanes;
    }

    static int? FixedLane(Fault fault) =>
        fault.Needs.HasFlag(Need.Cluster) || fault.Needs.HasFlag(Need.Influx) ? 0
        : fault.Needs.HasFlag(Need.Rabbit) ? 1
        : null;
}

/// <summary>Seeds that once failed. Every sample runs them again.</summary>
static class FailingSeeds
{
    public static IReadOnlyList<(string Fault, int Seed)> All { get; } =
    [("requests: PostgreSQL restarted, immediate", 7327645)];
}
