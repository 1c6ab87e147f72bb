using Pipeline.Faults.Harness;
using Pipeline.Support;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// A processor is killed under load at a failpoint in a batch, and then restarted as a supervisor would.
/// </summary>
sealed class KilledAtPoint(string name, string point) : Fault(name, 16)
{
    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Unresponsive(FaultSignal.Processors)];

    public override async Task InjectAsync(FaultRun run)
    {
        var first = run.Processors;
        var armed = run.LaunchProcessors(("PIPELINE_ARMED", $"{point}:KILL:{run.Random.Next(2, 6)}"));
        await armed.WaitUntilListeningAsync();
        // The armed processor gets the partitions when the first one leaves the group.
        await first.StopAsync(FaultRun.Deadline);
        if (await armed.WaitForExitAsync(FaultRun.Deadline) != 128 + HostProcess.SigKill)
            throw new InvalidOperationException($"the armed processor exited without SIGKILL:\n{armed.Tail(20)}");
        run.MarkFaultStarted();
    }

    public override Task HealAsync(FaultRun run) => run.StartProcessorsAsync();
}

/// <summary>Two processors run. One of them is repeatedly killed at a random moment and restarted.</summary>
sealed class KilledAtRandom() : Fault("processors killed at random", 0)
{
    static TimeSpan Duration => TimeSpan.FromSeconds(Selection.IsAll ? 300 : 40);

    public override int UsualSeconds => (int)Duration.TotalSeconds + 20;

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 6, DirectPerSecond = 150 };

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Unresponsive(FaultSignal.Processors)];

    public override async Task InjectAsync(FaultRun run) => CurrentTest.Log($"{await KillAsync(run, Duration)} kills");

    /// <returns>The number of kills.</returns>
    public static async Task<int> KillAsync(FaultRun run, TimeSpan duration)
    {
        List<HostProcess> running = [run.Processors];
        running.Add(await run.StartProcessorsAsync());
        var kills = 0;
        using var elapsed = new CancellationTokenSource(duration);
        while (!elapsed.IsCancellationRequested)
        {
            var killed = running[run.Random.Next(running.Count)];
            await killed.KillAsync();
            running.Remove(killed);
            kills++;
            await Task.Delay(300);
            running.Add(await run.StartProcessorsAsync());
            await Task.WhenAny(Task.Delay(run.Random.Next(1500, 8000), elapsed.Token));
        }
        return kills;
    }
}

/// <summary>
/// A processor is suspended for longer than its session timeout. When it resumes, another processor has taken over.
/// </summary>
/// <param name="point">The failpoint at which it suspends itself, or null for a random moment.</param>
sealed class Zombie(string name, string? point) : Fault(name, 24)
{
    HostProcess? _zombie;

    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Unresponsive(FaultSignal.Processors)];

    /// <summary>The session timeout is 6 s.</summary>
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(7);

    public override async Task InjectAsync(FaultRun run)
    {
        if (point is null)
        {
            _zombie = run.Processors;
            _zombie.Signal(HostProcess.SigStop);
        }
        else
        {
            var first = run.Processors;
            _zombie = run.LaunchProcessors(("PIPELINE_ARMED", $"{point}:STOP:{run.Random.Next(2, 6)}"));
            await _zombie.WaitUntilListeningAsync();
            await first.StopAsync(FaultRun.Deadline);
            await Until.TrueAsync("the armed processor is suspended", TimeSpan.FromSeconds(30), () =>
                _zombie.IsSuspended
            );
        }
        run.MarkFaultStarted();
    }

    public override async Task HealAsync(FaultRun run)
    {
        await run.StartProcessorsAsync();
        run.MarkHealed();
        await run.WaitUntilStoredAsync(await run.EndOffsetsAsync(), TimeSpan.FromSeconds(50));
        _zombie!.Signal(HostProcess.SigCont);
    }

    public override Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(!_zombie!.HasExited, "the zombie exited, but losing a partition must never be fatal");
        return Task.CompletedTask;
    }
}

/// <summary>Two processors keep running while others repeatedly join, leave gracefully or are killed.</summary>
sealed class RebalanceStorm() : Fault("rebalance storm", 35)
{
    const int Changes = 14,
        OthersMin = 1,
        OthersMax = 2;
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1.5);

    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals => FaultSignal.Rebalancing();

    public override async Task InjectAsync(FaultRun run)
    {
        await run.LaunchMoreProcessors().WaitUntilListeningAsync();
        run.MarkFaultStarted();
        Queue<HostProcess> others = new();
        using var timer = new PeriodicTimer(Pause);
        for (var change = 0; change < Changes; change++)
        {
            if (others.Count < OthersMin || (others.Count < OthersMax && run.Random.Next(2) == 0))
                others.Enqueue(run.LaunchMoreProcessors());
            else
                others.Dequeue().Signal(run.Random.Next(3) == 0 ? HostProcess.SigKill : HostProcess.SigTerm);
            await timer.WaitForNextTickAsync();
        }
    }
}

/// <summary>
/// Every commit takes longer than the consumer group's maximum poll interval. The product's poll thread never waits for
/// a store.
/// </summary>
sealed class SlowerThanThePollInterval() : Fault("commits slower than max.poll.interval", 40)
{
    const int IntervalMs = 6000;
    const double CommitSeconds = 8;

    long _acquisitions;

    public override (string, string)[] ProcessorsSettings =>
        [("Pipeline__Kafka__Client__max.poll.interval.ms", $"{IntervalMs}")];

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 4, DirectPerSecond = 100 };

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(CommitSeconds + 4);

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Queued(20), FaultSignal.OldBacklog];

    public override async Task InjectAsync(FaultRun run)
    {
        _acquisitions = await EpochsAsync(run);
        await FenceLog.SlowCommitsAsync(run.Database, CommitSeconds);
    }

    public override Task HealAsync(FaultRun run) => FenceLog.SlowCommitsAsync(run.Database, 0);

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(
            await EpochsAsync(run) == _acquisitions,
            "partitions were reacquired, so the slow commits made the consumer leave its group"
        );
        findings.Expect(
            run.Processors.Find("MaxPollExceeded") is null,
            "the client reported that the poll interval was exceeded"
        );
    }

    static Task<long> EpochsAsync(FaultRun run) =>
        run.Database.ValueAsync<long>("SELECT sum(epoch)::bigint FROM rev_1.offsets");
}
