using System.Diagnostics;
using Pipeline.Faults.Requests;

namespace Pipeline.Faults.Harness;

/// <summary>
/// Runs one fault: starts the load, injects, holds and heals the fault, waits until idle, and checks the result.
/// </summary>
sealed class FaultCourse(Lane lane, Fault fault, int seed)
{
    static readonly TimeSpan AfterHealing = TimeSpan.FromSeconds(1.5),
        GiveUpAfter = TimeSpan.FromSeconds(90);

    /// <summary>
    /// The offsets stored and jobs finished before the injection, so that the fault hits a working pipeline.
    /// </summary>
    const int WarmUpOffsets = 400,
        WarmUpJobs = 60;

    readonly Findings _findings = new();

    public async Task<CourseReport> RunAsync()
    {
        try
        {
            return await RunStepsAsync();
        }
        finally
        {
            await fault.CleanAsync(lane);
        }
    }

    async Task<CourseReport> RunStepsAsync()
    {
        var started = Stopwatch.GetTimestamp();
        var random = new Random(StableHash(seed, fault.Name));
        await using var run = await FaultRun.CreateAsync(lane, fault, random);
        await using var resources = new Resources(() => run.Hosts);
        try
        {
            return await RunStepsAsync(run, resources, started);
        }
        catch (Exception)
        {
            foreach (var host in (string[])[Sign.Processors, Sign.Ingest])
                Seeds.Say(
                    $"/health of {host} at the time of the failure: {(await HostView.LookAsync(run.HostOf(host))).Health?.GetRawText() ?? "no response"}"
                );
            await lane.MendAsync();
            throw;
        }
    }

    async Task<CourseReport> RunStepsAsync(FaultRun run, Resources resources, long started)
    {
        // 1. Start the pipeline and the load.
        await fault.PrepareAsync(run);
        await run.StartHostsAsync();
        await fault.ReadyAsync(run);
        run.FaultLoad.Begin();
        await run.PassedAtLeastAsync(WarmUpOffsets);
        if (run.FaultLoad.Requests is { } requests)
            await requests.EndedAtLeastAsync(WarmUpJobs, GiveUpAfter);
        await run.ConsumersRunningAsync();
        run.AtWork();
        await Task.Delay(run.Random.Next(200, 1000));
        // 2. Inject the fault, and hold it for its minimum duration and until all signals are seen.
        using var signals = new SignWatch(run, fault.Signs);
        await InjectAndHoldAsync(run, signals);
        // 3. Heal the fault, and measure the recovery time.
        run.Healing();
        await fault.HealAsync(run);
        if (run.HealedAt == 0)
            run.Healed();
        var recovery = await RecoverAsync(run, run.HealedAt);
        // 4. The pipeline is idle. Check the result.
        await fault.CheckAsync(run, _findings);
        var stored = await CheckAsync(run, resources);
        var jobs = run.FaultLoad.Requests is null ? null : await CheckRequestsAsync(run, run.FaultLoad.Requests);
        foreach (var (signal, after) in signals.Seen)
            _findings.Expect(after is not null, $"never visible: {signal.Host} {signal.Text}");
        return new CourseReport(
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

    async Task InjectAndHoldAsync(FaultRun run, SignWatch signals)
    {
        await signals.BeginAsync();
        var injecting = fault.InjectAsync(run);
        // A fault that is injected in several steps reports itself when it takes effect.
        if (!fault.SaysWhenItStruck)
            run.Struck();
        await injecting;
        await Task.WhenAll(signals.EndedAsync(), Task.Delay(fault.Hold));
        await fault.WaitForEffectsAsync(run);
    }

    async Task<TimeSpan> RecoverAsync(FaultRun run, long healed)
    {
        var backlog = await run.EndsAsync();
        var caughtUp = CatchUpAsync(run, (backlog, run.FaultLoad.Requests?.Ledger.AcceptedIds ?? []), healed);
        await Task.Delay(AfterHealing);
        await run.FaultLoad.EndAsync(TimeSpan.FromSeconds(30));
        var recovery = await caughtUp;
        await run.StoredUpToAsync(await run.EndsAsync(), GiveUpAfter);
        await EndedAsync(run.FaultLoad.Requests, run.FaultLoad.Requests?.Ledger.AcceptedIds);
        return recovery;
    }

    async Task<TimeSpan> CatchUpAsync(
        FaultRun run,
        (Dictionary<int, long> Ends, string[] Requests) backlog,
        long healed
    )
    {
        await run.StoredUpToAsync(backlog.Ends, GiveUpAfter);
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
            await (load?.EndedAsync(ids!, GiveUpAfter) ?? Task.CompletedTask);
        }
        catch (TimeoutException e)
        {
            _findings.Add(e.Message);
        }
    }

    async Task<Stored> CheckAsync(FaultRun run, Resources resources)
    {
        var stored = await Stored.ReadAsync(run.Database);
        var sent = run.Ledger.Read();
        stored.CheckSets(sent, _findings);
        if (stored.Missing(sent) is { Count: > 0 } missing)
            _findings.Add(await LostEvents.TraceAsync(run, missing));
        await stored.CheckActivityAsync(run.Database, _findings);
        _findings.AddRange(await FenceLog.BreachesAsync(run.Database));
        _findings.AddRange(resources.Breaches());
        try
        {
            await run.Watch.AssertAlwaysZeroAsync();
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
            await load.SettledAsync(GiveUpAfter);
        }
        catch (TimeoutException e)
        {
            _findings.Add(e.Message);
        }
        var (jobs, sent) = (await Answers.ReadAsync(run), load.Ledger.Told.Read());
        new AnswerChecks(load.Ledger, jobs, _findings).Run(load.Shape.UnreadEnds);
        return $"{sent.Ok.Count} ok, {sent.Refused.Count} rejected, {sent.Unknown.Count} unknown: {jobs}";
    }
}

/// <summary>One row of the test run's report.</summary>
sealed record CourseReport(
    string Fault,
    int Seed,
    Word Word,
    Stored Stored,
    TimeSpan Recovery,
    IReadOnlyList<(Sign Sign, TimeSpan? After)> Signs,
    string Resources,
    TimeSpan Took,
    IReadOnlyList<string> Findings
)
{
    public const string Head =
        "| fault | seed | ok | rejected | unknown | stored | dead letters | duplicates | requests | recovery s | visible by (s) | took s | verdict |\n| --- | --: | --: | --: | --: | --: | --: | --: | --- | --: | --- | --: | --- |";

    /// <summary>The summary of the analysis jobs, or null if there were none.</summary>
    public string? Requests { get; init; }

    public override string ToString() =>
        $"| {Fault} | {Seed} | {Word.Ok.Count} | {Word.Refused.Count} | {Word.Unknown.Count} | {Stored.Rows.Count} | {Stored.DeadLetters.Count} | {Stored.Outcomes.Duplicate} | {Requests ?? "-"} | {Recovery.TotalSeconds:F1} | "
        + $"{string.Join("; ", Signs.Select(s => $"{s.Sign.Host} {s.Sign.Text} ({(s.After is null ? "never" : $"{s.After.Value.TotalSeconds:F1}")})"))} | {Took.TotalSeconds:F0} | {(Findings.Count == 0 ? "held" : "BROKEN")} |";
}
