namespace Pipeline.Benchmarks.Advisor;

/// <summary>A processor works off the same backlog with and without auto-tuning, from bad and from good settings.</summary>
static class TuningBenchmark
{
    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        await using var backlog = await EventTopic.CreateAsync(servers);
        await backlog.PublishAsync(2_500_000);
        var good = new AdvisedRun(servers, backlog.Name) { Snapshots = 12 }.With(
            "Pipeline:Advisor:SnapshotInterval",
            "3s"
        );
        var bad = (good with { Snapshots = 16 })
            .With("Pipeline:Processors:BatchEventsMax", "10")
            .With("Pipeline:Processors:ConcurrentBatchesMax", "1");

        var (tuned, untuned) = (await TuneAsync(bad), await bad.RunAsync());
        report.Line($"  bad settings: {untuned.Rate(4):N0} events/s without tuning, {tuned.Rate(4):N0} with it");
        report.Ratio("bad settings, tuned / untuned", tuned.Rate(4), untuned.Rate(4), "≥ 2");

        // All intervals but the first count, so that a failed trial counts too.
        report.Line("  good settings: \"now\" is with tuning, and \"before\" is without it");
        await Pairs.CompareAsync(report, "good settings,", quick, async side =>
            (await (side == 0 ? TuneAsync(good) : good.RunAsync())).Rate(good.Snapshots - 1)
        );

        async Task<RunResult> TuneAsync(AdvisedRun run)
        {
            var result = await run.With("Pipeline:Advisor:AutoTune", "true").RunAsync();
            foreach (var s in result.Advice.TuningSteps.Reverse())
                report.Line(
                    $"    {s.Setting} {s.From} to {s.To}: {s.Outcome}, {s.BeforePerS:N0} to {s.AfterPerS:N0}/s"
                );
            return result;
        }
    }
}
