using Pipeline.Faults.Harness;

namespace Pipeline.Faults.Catalogue;

/// <summary>Full queues drain while the broker is down, so the consumer resumes partitions that have no leader.</summary>
sealed class BrokerKilledWhilePaused() : Fault("broker killed while partitions are paused", 30)
{
    const int QueueRecords = 20;

    public override (string Name, string Value)[] ProcessorsSettings =>
        [("Pipeline__Processors__QueueRecordsMax", $"{QueueRecords}")];

    public override IReadOnlyList<FaultSignal> Signals => [.. FaultSignal.Down(FaultSignal.Processors, "kafka")];

    public override bool MarksOwnStart => true;

    public override async Task InjectAsync(FaultRun run)
    {
        await using var locked = await run.Database.LockAsync("rev_1.events");
        await Until.DoneAsync(
            "at least one queue is full",
            () => QueuedAsync(run),
            queued => queued > FaultRun.Partitions * (QueueRecords - 1)
        );
        run.MarkFaultStarted();
        await run.Kafka.Broker.KillAsync(1);
    }

    public override Task WaitForEffectsAsync(FaultRun run) =>
        Until.DoneAsync("the queues are empty", () => QueuedAsync(run), queued => queued == 0);

    public override Task HealAsync(FaultRun run) => run.Kafka.Broker.EnsureRunningAsync(1);

    static async Task<double> QueuedAsync(FaultRun run) =>
        await HostSnapshot.ProbeAsync(run.Processors) is { Responds: true } view
            ? view.Metric("pipeline_process_queued_records", "events-postgres")
            : -1;
}
