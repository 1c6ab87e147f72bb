using System.Diagnostics;
using Pipeline.Faults.Requests;

namespace Pipeline.Faults.Harness;

/// <summary>
/// Runs one fault: starts the load, injects, holds and heals the fault, waits until idle, and checks the result.
/// </summary>
sealed class FaultRunner(Lane lane, Fault fault, int seed)
{
    static readonly TimeSpan AfterHealing = TimeSpan.FromSeconds(1.5),
        GiveUpAfter = TimeSpan.FromSeconds(90);

    /// <summary>
    /// The offsets stored and jobs finished before the injection, so that the fault hits a working pipeline.
    /// </summary>
    const int WarmUpOffsets = 400,
        WarmUpJobs = 60;

    readonly Findings _findings = new();

    public async Task<FaultReport> RunAsync()
    {
        try
        {
            return await RunStepsAsync();
        }
        finally
        {
            await fault.CleanUpAsync(lane);
        }
    }

    async Task<FaultReport> RunStepsAsync()
    {
        var started = Stopwatch.GetTimestamp();
        var random = new Random(StableHash(seed, fault.Name));
        await using var run = await FaultRun.CreateAsync(lane, fault, random);
        await using var resources = new ResourceMonitor(() => run.Hosts);
        try
        {
            return await RunStepsAsync(run, resources, started);
        }
        catch (Exception)
        {
            foreach (var host in (string[])[FaultSignal.Processors, FaultSignal.Ingest])
                CurrentTest.Log(
                    $"/health of {host} at the time of the failure: {(await HostSnapshot.ProbeAsync(run.HostOf(host))).Health?.GetRawText() ?? "no response"}"
                );
            await lane.ResetAsync();
            throw;
        }
    }

    async Task<FaultReport> RunStepsAsync(FaultRun run, ResourceMonitor resources, long started)
    {
        // 1. Start the pipeline and the load.
        await fault.PrepareAsync(run);
        await run.StartHostsAsync();
        await fault.WaitUntilReadyAsync(run);
        run.FaultLoad.Start();
        await run.WaitForStoredOffsetsAsync(WarmUpOffsets);
        if (run.FaultLoad.Requests is { } requests)
            await requests.WaitForFinishedCountAsync(WarmUpJobs, GiveUpAfter);
        await run.WaitForConsumersAsync();
        run.MarkWarmedUp();
        await Task.Delay(run.Random.Next(200, 1000));
        // 2. Inject the fault, and hold it for its minimum duration and until all signals are seen.
        using var signals = new SignalMonitor(run, fault.Signals);
        await InjectAndHoldAsync(run, signals);
        // 3. Heal the fault, and measure the recovery time.
        run.MarkHealing();
        await fault.HealAsync(run);
        if (run.HealedAt == 0)
            run.MarkHealed();
        var recovery = await RecoverAsync(run, run.HealedAt);
        // 4. The pipeline is idle. Check the result.
        await fault.CheckAsync(run, _findings);
        var stored = await CheckAsync(run, resources);
        var jobs = run.FaultLoad.Requests is null ? null : await CheckRequestsAsync(run, run.FaultLoad.Requests);
        foreach (var (signal, after) in signals.Seen)
            _findings.Expect(after is not null, $"never visible: {signal.Host} {signal.Text}");
        return new FaultReport(
            fault.Name,
            seed,
            run.Ledger.Read(),
            stored,
            recovery,
            [.. signals.Seen],
            resources.ToString(),
            Stopwatch.GetElapsedTime(started),
            _findings.List
        )
        {
            Requests = jobs,
        };
    }

    /// <summary>A stable hash. The runtime's string hash differs between processes.</summary>
    static int StableHash(int seed, string name) => name.Aggregate(seed, (hash, c) => unchecked((hash * 31) + c));

    async Task InjectAndHoldAsync(FaultRun run, SignalMonitor signals)
    {
        await signals.StartAsync();
        var injecting = fault.InjectAsync(run);
        // A fault that is injected in several steps reports itself when it takes effect.
        if (!fault.MarksOwnStart)
            run.MarkFaultStarted();
        await injecting;
        await Task.WhenAll(signals.WaitForAllAsync(), Task.Delay(fault.MinDuration));
        await fault.WaitForEffectsAsync(run);
    }

    async Task<TimeSpan> RecoverAsync(FaultRun run, long healed)
    {
        var backlog = await run.EndOffsetsAsync();
        var caughtUp = CatchUpAsync(run, (backlog, run.FaultLoad.Requests?.Ledger.AcceptedIds ?? []), healed);
        await Task.Delay(AfterHealing);
        await run.FaultLoad.StopAsync(TimeSpan.FromSeconds(30));
        var recovery = await caughtUp;
        await run.WaitUntilStoredAsync(await run.EndOffsetsAsync(), GiveUpAfter);
        await EndedAsync(run.FaultLoad.Requests, run.FaultLoad.Requests?.Ledger.AcceptedIds);
        return recovery;
    }

    async Task<TimeSpan> CatchUpAsync(
        FaultRun run,
        (Dictionary<int, long> Ends, string[] Requests) backlog,
        long healed
    )
    {
        await run.WaitUntilStoredAsync(backlog.Ends, GiveUpAfter);
        await EndedAsync(run.FaultLoad.Requests, backlog.Requests);
        return Stopwatch.GetElapsedTime(healed);
    }

    /// <summary>
    /// Jobs that don't finish are a finding and not an exception, so that the checks can identify them.
    /// </summary>
    async Task EndedAsync(RequestLoad? load, string[]? ids)
    {
        try
        {
            await (load?.WaitUntilFinishedAsync(ids!, GiveUpAfter) ?? Task.CompletedTask);
        }
        catch (TimeoutException e)
        {
            _findings.Add(e.Message);
        }
    }

    async Task<StoredState> CheckAsync(FaultRun run, ResourceMonitor resources)
    {
        var stored = await StoredState.ReadAsync(run.Database);
        var sent = run.Ledger.Read();
        stored.CheckSets(sent, _findings);
        if (stored.Missing(sent) is { Count: > 0 } missing)
            _findings.Add(await LostEvents.TraceAsync(run, missing));
        await stored.CheckActivityAsync(run.Database, _findings);
        _findings.AddRange(await FenceLog.ViolationsAsync(run.Database));
        _findings.AddRange(resources.Violations());
        try
        {
            await run.Conservation.AssertAlwaysZeroAsync();
        }
        catch (Xunit.Sdk.XunitException e)
        {
            _findings.Add($"conservation: {e.Message}");
        }
        return stored;
    }

    /// <returns>A summary of the clients' responses and the jobs' outcomes.</returns>
    async Task<string> CheckRequestsAsync(FaultRun run, RequestLoad load)
    {
        try
        {
            await load.WaitUntilIdleAsync(GiveUpAfter);
        }
        catch (TimeoutException e)
        {
            _findings.Add(e.Message);
        }
        var (jobs, sent) = (await JobState.ReadAsync(run), load.Ledger.Attempts.Read());
        new JobChecks(load.Ledger, jobs, _findings).Run(load.Shape.AbandonsUnread);
        return $"{sent.Accepted.Count} ok, {sent.Rejected.Count} rejected, {sent.Unknown.Count} unknown: {jobs}";
    }
}

/// <summary>One row of the test run's report.</summary>
sealed record FaultReport(
    string Fault,
    int Seed,
    SentEventSets Sent,
    StoredState Stored,
    TimeSpan Recovery,
    IReadOnlyList<(FaultSignal Sign, TimeSpan? After)> Signals,
    string Resources,
    TimeSpan Elapsed,
    IReadOnlyList<string> Findings
)
{
    public const string Header =
        "| fault | seed | ok | rejected | unknown | stored | dead letters | duplicates | requests | recovery s | visible by (s) | took s | verdict |\n| --- | --: | --: | --: | --: | --: | --: | --: | --- | --: | --- | --: | --- |";

    /// <summary>The summary of the analysis jobs, or null if there were none.</summary>
    public string? Requests { get; init; }

    public override string ToString() =>
        $"| {Fault} | {Seed} | {Sent.Accepted.Count} | {Sent.Rejected.Count} | {Sent.Unknown.Count} | {Stored.Rows.Count} | {Stored.DeadLetters.Count} | {Stored.Outcomes.Duplicate} | {Requests ?? "-"} | {Recovery.TotalSeconds:F1} | "
        + $"{string.Join("; ", Signals.Select(s => $"{s.Sign.Host} {s.Sign.Text} ({(s.After is null ? "never" : $"{s.After.Value.TotalSeconds:F1}")})"))} | {Elapsed.TotalSeconds:F0} | {(Findings.Count == 0 ? "held" : "BROKEN")} |";
}
