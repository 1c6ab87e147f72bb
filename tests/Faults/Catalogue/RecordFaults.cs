using Pipeline.Faults.Harness;
using Pipeline.Support;

namespace Pipeline.Faults.Catalogue;

/// <summary>One record makes parsing fail. Only that record becomes a dead letter.</summary>
abstract class PoisonRecordFault(string name, int usualSeconds, string action, string reason)
    : Fault(name, usualSeconds)
{
    protected const string Marker = "poison-user";

    public override (string, string)[] ProcessorsSettings => [("PIPELINE_ARMED_RECORD", $"{action}:{Marker}")];

    protected SentEvent? Sent { get; private set; }

    protected void Send(FaultRun run)
    {
        Sent = new Traffic(run.Random).Next(named: true, invalidShare: 0, user: Marker);
        run.FaultLoad.Direct.Send(Sent);
    }

    protected static Task<List<string>> ReasonsAsync(FaultRun run) =>
        run.Database.RowsAsync("SELECT reason FROM rev_1.dead_letters WHERE kind = 'fatal'", r => r.GetString(0));

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        var reasons = await ReasonsAsync(run);
        findings.Expect(
            reasons.SequenceEqual([reason]),
            $"expected one dead letter of reason {reason}, there are: {string.Join(", ", reasons)}"
        );
    }
}

sealed class RecordThrows() : PoisonRecordFault("a record that throws", 15, "THROW", "processor_failed")
{
    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(
                FaultSignal.Processors,
                "pipeline_process_dead_letters_total",
                "reason=\"processor_failed\""
            ),
            FaultSignal.DeadLetters(FaultSignal.EventsPostgres),
        ];

    public override Task InjectAsync(FaultRun run)
    {
        Send(run);
        return Task.CompletedTask;
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        await base.CheckAsync(run, findings);
        await FenceLog.CheckNotBlockedAsync(run, findings, DateTime.UtcNow);
    }
}

/// <summary>
/// Every process that parses the record crashes and is restarted. After six crashes, the record becomes a dead letter
/// without being parsed.
/// </summary>
sealed class RecordCrashesProcess(string name, int usualSeconds, string action, (string, string)? setting = null)
    : PoisonRecordFault(name, usualSeconds, action, "killed_processor")
{
    const int CrashesMin = 6,
        CrashesMax = 8;

    int _crashes;

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 3, DirectPerSecond = 60 };

    public override (string, string)[] ProcessorsSettings =>
        setting is { } one ? [.. base.ProcessorsSettings, one] : base.ProcessorsSettings;

    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Unresponsive(FaultSignal.Processors)];

    public override async Task InjectAsync(FaultRun run)
    {
        Send(run);
        await Until.DoneAsync(
            "the record becomes a dead letter",
            async () =>
            {
                if (run.Processors.HasExited)
                {
                    if (_crashes++ == 0)
                        run.MarkFaultStarted();
                    // The record can crash this process before it listens.
                    run.LaunchProcessors();
                }
                return await ReasonsAsync(run);
            },
            reasons => reasons.Contains("killed_processor"),
            () => Task.FromResult($"; at least {Math.Min(_crashes, CrashesMax)} processes crashed")
        );
        await run.Processors.WaitUntilListeningAsync();
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        CurrentTest.Log($"{_crashes} processes crashed");
        findings.Expect(
            _crashes is >= CrashesMin and <= CrashesMax,
            $"{_crashes} processes crashed, not {CrashesMin} to {CrashesMax}"
        );
        findings.Expect(
            await run.Database.ValueAsync<long>(
                "SELECT count(*) FROM rev_1.offsets WHERE tries > 0 OR trying IS NOT NULL"
            ) == 0,
            "a partition is still suspected of having a poison record"
        );
        await base.CheckAsync(run, findings);
    }
}

/// <summary>
/// A tenant floods its own topic with invalid events. They all become dead letters of that tenant, and other tenants
/// aren't delayed.
/// </summary>
sealed class Flood() : Fault("flood of invalid events from one tenant", 25)
{
    const string Tenant = "noisy";
    const int PerSecond = 2000,
        EventsMin = 10_000,
        EventsMax = 60_000;

    string _topicName = "";
    TestTopic? _topic;
    int _sent;
    DateTime _endedAt;

    public override (string, string)[] ProcessorsSettings =>
        [
            ("Pipeline__Kafka__EventTopics__1__Name", _topicName),
            ("Pipeline__Kafka__EventTopics__1__Tenant", Tenant),
            ("Pipeline__Kafka__EventTopics__1__TrustHeaders", "false"),
        ];

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(
                FaultSignal.Processors,
                "pipeline_process_dead_letters_total",
                "reason=\"missing_field\""
            ),
            FaultSignal.DeadLetters(FaultSignal.EventsPostgres),
        ];

    public override async Task PrepareAsync(FaultRun run)
    {
        _topicName = $"{run.Topic.Name}-noisy";
        _topic = await TestTopic.CreateAsync(_topicName, FaultRun.Partitions, run.Brokers);
    }

    public override async Task InjectAsync(FaultRun run)
    {
        var traffic = new Traffic(run.Random);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (_sent < EventsMin || (_sent < EventsMax && !await FenceLog.StoredNewEventsAsync(run, DateTime.UtcNow)))
        {
            for (var i = 0; i < PerSecond / 20; i++, _sent++)
                run.FaultLoad.Direct.Send(traffic.Next(named: true, invalidShare: 1), _topicName);
            await timer.WaitForNextTickAsync();
        }
        _endedAt = DateTime.UtcNow;
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        await run.WaitUntilStoredAsync(await _topic!.EndOffsetsAsync(), TimeSpan.FromSeconds(60), _topicName);
        var dead = await run.Database.ValueAsync<long>(
            "SELECT count(*) FROM rev_1.dead_letters WHERE tenant = $1 AND reason = 'missing_field'",
            Tenant
        );
        findings.Expect(dead == _sent, $"{dead} dead letters for {_sent} invalid events");
        await FenceLog.CheckNotBlockedAsync(run, findings, _endedAt);
    }

    public override async Task CleanUpAsync(Lane lane)
    {
        if (_topic is not null)
            await _topic.DisposeAsync();
    }
}
