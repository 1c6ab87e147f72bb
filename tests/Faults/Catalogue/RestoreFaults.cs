using Pipeline.Faults.Harness;
using Pipeline.Support;

namespace Pipeline.Faults.Catalogue;

/// <summary>A server is restored from an earlier copy of its files while the hosts keep running.</summary>
abstract class RestoreFault(string name, int usualSeconds) : Fault(name, usualSeconds)
{
    public override Need Needs => Need.Influx;

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 2, DirectPerSecond = 50 };

    public override bool MarksOwnStart => true;

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        await InfluxFault.WaitForPointsAsync(run);
        foreach (var host in (HostProcess[])[run.Ingest, run.Processors])
            await findings.ExpectAsync($"{host.Name} is healthy again", async () =>
                (await HostSnapshot.ProbeAsync(host)).Field("status") == "\"healthy\""
            );
    }

    protected static Task<long> CountIncidentsAsync(FaultRun run) =>
        run.Database.ValueAsync<long>("SELECT count(*) FROM control.incidents");

    /// <summary>Waits until Ingest has accepted new events of many users, and PostgreSQL has stored them.</summary>
    protected static async Task StoreNewEventsAsync(FaultRun run, string label)
    {
        var traffic = new Traffic(run.Random);
        var events = Enumerable.Range(0, 60).Select(i => traffic.Next(named: true, 0, $"{label}-{i}")).ToArray();
        await Until.TrueAsync($"Ingest accepts the batch '{label}'", TimeSpan.FromSeconds(30), () =>
            run.FaultLoad.Http.PostAsync(label, events)
        );
        await Until.TrueAsync($"the batch '{label}' is stored", TimeSpan.FromSeconds(30), async () =>
            await run.CountStoredOffsetsAsync() > 0
            && await run.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.events WHERE user_id LIKE $1",
                $"{label}-%"
            ) == events.Length
        );
    }
}

/// <summary>
/// The broker shuts down cleanly, which raises the leader epochs, and starts on a copy with lower ones. This can leave
/// the hosts' clients stuck.
/// </summary>
sealed class KafkaRestored() : RestoreFault("Kafka restored from an earlier copy", 100)
{
    volatile bool _isWatching,
        _isReported;

    public override IReadOnlyList<FaultSignal> Signals =>
        [.. FaultSignal.Down(FaultSignal.Processors, "kafka"), .. FaultSignal.Down(FaultSignal.Ingest, "kafka")];

    public override async Task InjectAsync(FaultRun run)
    {
        (_isWatching, _isReported) = (true, false);
        _ = WatchHealthAsync(run);
        var broker = run.Kafka.Broker;
        await broker.StopAsync(1);
        await broker.CopyDataAsync(1);
        await broker.EnsureRunningAsync(1);
        // Clients may miss the epoch of a shutdown, but not that of another start.
        await run.EndOffsetsAsync();
        await broker.StopAsync(1);
        await broker.EnsureRunningAsync(1);
        await StoreNewEventsAsync(run, "after-copy");

        // The restore destroys unread records. Without any, the checks can require every accepted event.
        await run.FaultLoad.StopAsync(TimeSpan.FromSeconds(30));
        await run.WaitUntilStoredAsync(await run.EndOffsetsAsync(), TimeSpan.FromSeconds(30));
        await InfluxFault.WaitForPointsAsync(run);
        await broker.StopAsync(1);
        run.MarkFaultStarted();
        await run.RestartLoadAsync();
        await broker.RestoreDataAsync(1);
    }

    public override async Task HealAsync(FaultRun run)
    {
        await run.Kafka.Broker.EnsureRunningAsync(1);
        run.MarkHealed();
        await StoreNewEventsAsync(run, "after-restore");
    }

    /// <summary>Any client can get stuck, after any of the restarts, so this polls until the run ends.</summary>
    async Task WatchHealthAsync(FaultRun run)
    {
        for (; _isWatching && !_isReported; await Task.Delay(250))
        {
            var view = await HostSnapshot.ProbeAsync(run.Processors);
            _isReported =
                view.Field("status") == "\"unhealthy\"" && view.Field("stuck_kafka_clients") is not (null or "[]");
        }
    }

    public override Task CleanUpAsync(Lane lane)
    {
        _isWatching = false;
        return Task.CompletedTask;
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        await base.CheckAsync(run, findings);
        var incidents = await CountIncidentsAsync(run);
        findings.Expect(incidents == FaultRun.Partitions, $"{incidents} incidents instead of one for each partition");
        // A client that happens to drop its metadata during the outage doesn't get stuck.
        var recreated = (await HostSnapshot.ProbeAsync(run.Processors)).Metric(
            "pipeline_kafka_clients_recreated_total",
            ""
        );
        CurrentTest.Log($"the processors recreated {recreated} Kafka clients");
        await findings.ExpectAsync("/health reports the stuck clients", () =>
            Task.FromResult(recreated == 0 || _isReported)
        );
    }
}

/// <summary>PostgreSQL loses its latest commits, as after a failover to a replica that was behind.</summary>
sealed class PostgresRestored() : RestoreFault("PostgreSQL restored from an earlier copy", 30)
{
    public override IReadOnlyList<FaultSignal> Signals =>
        [.. FaultSignal.Down(FaultSignal.Processors, "postgres"), .. FaultSignal.Fails("postgres")];

    public override Task InjectAsync(FaultRun run) => RestoreAsync(run, () => StoreNewEventsAsync(run, "after-copy"));

    /// <summary>Leaves the server stopped, with its files from before <paramref name="afterCopy"/>.</summary>
    public static async Task RestoreAsync(FaultRun run, Func<Task> afterCopy)
    {
        var folder = await run.Database.ValueAsync<string>("SHOW data_directory");
        await run.Postgres.StopAsync(OwnProcess.SigInt);
        await OwnProcess.RunAsync("cp", "-a", folder, $"{folder}.copy");
        await run.Postgres.EnsureRunningAsync();
        await afterCopy();
        await run.Postgres.StopAsync();
        run.MarkFaultStarted();
        Directory.Delete(folder, recursive: true);
        Directory.Move($"{folder}.copy", folder);
    }

    public override Task HealAsync(FaultRun run) => run.Postgres.EnsureRunningAsync();

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        await base.CheckAsync(run, findings);
        findings.Expect(await CountIncidentsAsync(run) == 0, "an incident was recorded although Kafka lost nothing");
    }
}
