using Pipeline.Faults.Harness;
using Pipeline.Faults.Servers;
using Pipeline.Support.Oracle;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// InfluxDB holds derived data. Whatever happens to it, PostgreSQL continues without delay, and InfluxDB eventually has
/// every point.
/// </summary>
abstract class InfluxFault(string name, int usualSeconds) : Fault(name, usualSeconds)
{
    static readonly TimeSpan UsualTime = TimeSpan.FromSeconds(60);

    public override Need Needs => Need.Influx;

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 6, DirectPerSecond = 150 };

    /// <summary>The number of points that this fault permanently rejects. Each has a dead letter.</summary>
    protected virtual int RejectedPoints => 0;

    /// <summary>Whether Kafka deleted records before they were written to InfluxDB.</summary>
    protected virtual bool LosesPoints => false;

    public override Task WaitForEffectsAsync(FaultRun run) => FenceLog.WaitForNewEventsAsync(run);

    /// <summary>Waits until InfluxDB has exactly as many points as the stored events should have.</summary>
    public static async Task WaitForPointsAsync(FaultRun run, int rejected = 0)
    {
        var rows = await run.Database.RowsAsync("SELECT event_id, value FROM rev_1.unpacked_events", r =>
            RawEvent.Read(r.GetFieldValue<byte[]>(1)) with
            {
                Id = r.GetGuid(0).ToString(),
            }
        );
        var expected = Points.Of(rows) - rejected;
        await Until.TrueAsync($"InfluxDB holds {expected} points", UsualTime, run.Influx!.PointsAsync, points =>
            points == expected
        );
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        await FenceLog.CheckNotBlockedAsync(run, findings, run.HealingAtUtc);
        if (!LosesPoints)
            await WaitForPointsAsync(run, RejectedPoints);
        var deadLetters = await run.Database.ValueAsync<long>(
            "SELECT count(*) FROM control.dead_letters WHERE consumer = 'events-influx' AND reason = 'influx_refused'"
        );
        findings.Expect(
            deadLetters == RejectedPoints,
            $"{deadLetters} dead letters of events-influx, not {RejectedPoints}"
        );
    }
}

sealed class InfluxDown() : InfluxFault("InfluxDB killed and restarted", 25)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(5);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            .. FaultSignal.Down(FaultSignal.Processors, "influxdb"),
            .. FaultSignal.Fails("influxdb", FaultSignal.EventsInflux),
        ];

    public override Task InjectAsync(FaultRun run) => run.InfluxServer!.KillAsync();

    public override Task HealAsync(FaultRun run) => run.InfluxServer!.EnsureRunningAsync();
}

/// <summary>Every response takes longer than the write timeout.</summary>
sealed class InfluxSlow() : InfluxFault("InfluxDB slow", 28)
{
    public override (string, string)[] ProcessorsSettings => [("Pipeline__Influx__Timeout", "00:00:02")];

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(8);

    /// <summary>
    /// The backoff after the first failure is only 100 ms, and the next failure takes seconds. So these signals use the
    /// failure count, which persists, and not the partition's state.
    /// </summary>
    public override IReadOnlyList<FaultSignal> Signals =>
        [
            .. FaultSignal.Down(FaultSignal.Processors, "influxdb"),
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_process_failures_total", "kind=\"influxdb\""),
            FaultSignal.Failures(FaultSignal.EventsInflux),
        ];

    public override Task InjectAsync(FaultRun run) => run.InfluxLink!.DelayAsync(10_000);

    public override Task HealAsync(FaultRun run) => run.InfluxLink!.ClearAsync();
}

/// <summary>
/// Another writer's point gave a contract field a different type. InfluxDB rejects only the events that have that
/// field.
/// </summary>
sealed class InfluxTypeConflict() : InfluxFault("InfluxDB type conflict", 22)
{
    const int Conflicts = 5;

    protected override int RejectedPoints => Conflicts;

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_write_refused_points_total"),
            FaultSignal.DeadLetters(FaultSignal.EventsInflux),
        ];

    public override async Task InjectAsync(FaultRun run)
    {
        var traffic = new Traffic(run.Random);
        await run.Influx!.WriteAsync(
            $"efficiency_events,event_type=backend_computation,project_id=other,user_id={Traffic.Machine} render_time=\"slow\" {((DateTimeOffset)Traffic.FirstTime).ToUnixTimeSeconds()}000000000"
        );
        run.MarkFaultStarted();
        for (var i = 0; i < Conflicts; i++)
        {
            run.FaultLoad.Direct.Send(traffic.Computation($"\"render_time\":{i}"));
            run.FaultLoad.Direct.Send(traffic.Computation($"\"x\":{i + 2}"));
        }
    }

    public override bool MarksOwnStart => true;
}

/// <summary>A proxy returns 413 for large writes, so batches are halved until they fit.</summary>
sealed class InfluxTooLarge() : InfluxFault("InfluxDB returns 413", 22)
{
    const int BytesMax = 1500;

    SizeLimitProxy? _limit;

    public override (string, string)[] ProcessorsSettings => [("Pipeline__Influx__Url", _limit!.Url.ToString())];

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(4);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_write_halved_batches_total"),
            FaultSignal.Counted(FaultSignal.EventsInflux, "halved_writes"),
        ];

    public override Task PrepareAsync(FaultRun run)
    {
        _limit = new SizeLimitProxy(new Uri($"http://127.0.0.1:{run.InfluxLink!.Port}"), BytesMax);
        return Task.CompletedTask;
    }

    public override Task InjectAsync(FaultRun run)
    {
        _limit!.IsOn = true;
        return Task.CompletedTask;
    }

    public override Task HealAsync(FaultRun run)
    {
        _limit!.IsOn = false;
        return Task.CompletedTask;
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(_limit!.Rejected > 0, "no write was too large");
        await base.CheckAsync(run, findings);
    }

    public override async Task CleanUpAsync(Lane lane)
    {
        if (_limit is not null)
            await _limit.DisposeAsync();
    }
}

/// <summary>
/// While InfluxDB is down, Kafka deletes records that weren't written to it yet. The loss is logged and counted, and
/// PostgreSQL has all events.
/// </summary>
sealed class InfluxOffsetsLost() : InfluxFault("Kafka deletes records before InfluxDB has them", 28)
{
    protected override bool LosesPoints => true;

    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_write_lost_offsets_total"),
            FaultSignal.Counted(FaultSignal.EventsInflux, "lost_offsets"),
        ];

    public override async Task InjectAsync(FaultRun run)
    {
        await run.InfluxServer!.KillAsync();
        var before = await run.CountStoredOffsetsAsync();
        await run.WaitForStoredOffsetsAsync(before + 1500);
        await run.Topic.DeleteRecordsBeforeAsync(await run.Database.NextOffsetsAsync());
        await run.InfluxServer.EnsureRunningAsync();
        run.MarkFaultStarted();
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(
            run.Processors.Find("The consumer continues from the earliest offset") is not null,
            "the processors didn't log the lost offsets"
        );
        await base.CheckAsync(run, findings);
    }
}
