using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis.Python;
using Pipeline.Analysis.Replays;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis.Tests.Replays;

public sealed class JobReplayEngineTests
{
    static readonly AnalysisRequest Request = new(
        null,
        "sum",
        null,
        AnalysisPriority.Normal,
        new ValuesInput(new double[] { 1, 2 }),
        // The timeout also runs while a busy machine hasn't started the job yet.
        AnalysisOptions.Default with
        {
            TimeoutMs = AnalysisLimits.TimeoutMsMax,
        }
    );

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_replayed_job_waits_for_an_engine_that_is_full_for_minutes()
    {
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        using var python = new PythonEngine(
            new PythonOptions { Python = PythonUse.Off },
            clock,
            NullLogger<PythonEngine>.Instance
        );
        var runs = new AlgorithmRunner(
            new AnalysisSettings { MaxConcurrent = 1 },
            python,
            clock,
            NullLogger<AlgorithmRunner>.Instance
        );
        var registry = new AlgorithmRegistry(python);
        // The request reads no stored events, so that dependency can be null.
        var engine = new JobReplayEngine(registry, runs, python, null!, clock);
        Assert.True(runs.TryReserveSlot());
        var replayed = engine.ExecuteAsync(Request, Cancellation);
        for (var waits = 0; waits < 200; waits++)
            await PassAsync(TimeSpan.FromSeconds(1));
        Assert.False(replayed.IsCompleted);

        var live = new AnalysisMetadata("native", "1", TimeSpan.Zero, 2);
        await runs.RunAsync(registry.Choose(Request), Request, live, TimeSpan.FromMinutes(1), Cancellation);
        while (!replayed.IsCompleted)
            await PassAsync(TimeSpan.FromMilliseconds(10));
        Assert.Null((await replayed).Fault);

        async Task PassAsync(TimeSpan time)
        {
            do await Task.Delay(1, Cancellation);
            while (clock.PendingTimers == 0 && !replayed.IsCompleted);
            clock.Advance(time);
        }
    }
}
