using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Faults.Harness;
using Pipeline.Support;

namespace Pipeline.Faults.Catalogue;

/// <summary>The only broker is killed with SIGKILL, and restarts with its data.</summary>
sealed class BrokerKilled() : Fault("broker killed and restarted", 25)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(4);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            .. FaultSignal.Down(FaultSignal.Processors, "kafka"),
            .. FaultSignal.Down(FaultSignal.Ingest, "kafka"),
            FaultSignal.Increases(FaultSignal.Ingest, "pipeline_ingest_client_errors_total"),
        ];

    public override Task InjectAsync(FaultRun run) => run.Kafka.Broker.KillAsync(1);

    public override async Task HealAsync(FaultRun run)
    {
        await run.Kafka.Broker.EnsureRunningAsync(1);
        run.MarkHealed();
        // This forces every partition to be reacquired, by Kafka clients that were connected before the restart.
        await run.Database.TerminateSessionsAsync();
    }
}

/// <summary>
/// One of three brokers stops while it leads a partition. The others elect new leaders, and two replicas are enough to
/// accept events.
/// </summary>
/// <param name="isGraceful">Whether the broker gets SIGTERM and hands over its partitions, instead of being
/// killed.</param>
sealed class LeaderLost(string name, bool isGraceful) : Fault(name, 40)
{
    /// <summary>
    /// The broker that is down while the processors create the topic. It restarts before the leader stops.
    /// </summary>
    const int LateBroker = 3;

    readonly Findings _findingsDuringFault = new();
    int _lost;

    /// <summary>Whether the processors create the topic while only two of the three brokers are up.</summary>
    public bool IsCreatedWithTwoBrokers { get; init; }

    public override bool MarksOwnStart => true;

    public override int UsualSeconds => IsCreatedWithTwoBrokers ? 65 : base.UsualSeconds;

    public override Need Needs => Need.Cluster;

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(6);

    public override IReadOnlyList<FaultSignal> Signals =>
        isGraceful
            ?
            [
                FaultSignal.Increases(FaultSignal.Ingest, "pipeline_ingest_under_replicated_partitions"),
                new(FaultSignal.Ingest, "/health under_replicated_partitions", (_, now) =>
                    now.Field("under_replicated_partitions") is { } n && n != "0"
                ),
            ]
            :
            [
                FaultSignal.Increases(FaultSignal.Ingest, "pipeline_ingest_client_errors_total"),
                FaultSignal.KafkaClientError,
            ];

    public override async Task PrepareAsync(FaultRun run)
    {
        if (!IsCreatedWithTwoBrokers)
            return;
        await run.Cluster!.KillAsync(LateBroker);
        await Until.TrueAsync("the cluster shows two brokers", TimeSpan.FromSeconds(30), () =>
            run.Cluster.CountBrokers() == 2
        );
    }

    public override async Task InjectAsync(FaultRun run)
    {
        if (IsCreatedWithTwoBrokers)
        {
            await run.Cluster!.EnsureRunningAsync(LateBroker);
            await Until.TrueAsync("every replica is in sync", TimeSpan.FromSeconds(60), () =>
                run.Cluster!.PartitionsOf(run.Topic.Name).All(p => p.InSyncReplicas.Length == p.Replicas.Length)
            );
        }
        _lost = await run.Cluster!.LeaderAsync(run.Topic.Name, run.Random.Next(FaultRun.Partitions));
        run.MarkFaultStarted();
        await (isGraceful ? run.Cluster!.StopAsync(_lost) : run.Cluster!.KillAsync(_lost));
    }

    public override async Task HealAsync(FaultRun run)
    {
        await _findingsDuringFault.ExpectAsync("the processors reach the remaining brokers", async () =>
            (await HostSnapshot.ProbeAsync(run.Processors)).Field("dependencies.kafka.healthy") == "true"
        );
        await run.Cluster!.EnsureRunningAsync(_lost);
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.AddRange(_findingsDuringFault.List);
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = run.Brokers })
            .SetLogHandler((_, _) => { })
            .Build();
        findings.Expect(
            run.Cluster!.PartitionsOf(run.Topic.Name).All(p => p.Replicas.Length == 3),
            "the topic was not created with three replicas"
        );
        var settings = await admin.DescribeConfigsAsync([
            new ConfigResource { Type = ResourceType.Topic, Name = run.Topic.Name },
        ]);
        findings.Expect(
            settings[0].Entries["min.insync.replicas"].Value == "2",
            "the topic was not created with min.insync.replicas = 2"
        );
    }
}

/// <summary>
/// Each partition has one replica, and the broker that holds some of them is killed. Those partitions wait and the
/// others continue, even in hosts that start during the outage.
/// </summary>
sealed class OnlyReplicaLost() : Fault("the only replica of some partitions lost, three brokers", 65)
{
    readonly Findings _findingsDuringFault = new();
    int _lost;

    public override Need Needs => Need.Cluster;

    public override (string, string)[] ProcessorsSettings => [("Pipeline__Kafka__ReplicationFactor", "1")];

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Partition("waiting"),
            FaultSignal.Increases(FaultSignal.Ingest, "pipeline_ingest_under_replicated_partitions"),
            new(FaultSignal.Ingest, "/health under_replicated_partitions", (_, now) =>
                now.Field("under_replicated_partitions") is { } n && n != "0"
            ),
        ];

    public override bool MarksOwnStart => true;

    public override async Task InjectAsync(FaultRun run)
    {
        _lost = await run.Cluster!.LeaderAsync(run.Topic.Name, run.Random.Next(FaultRun.Partitions));
        await run.Cluster!.KillAsync(_lost);
        await Until.TrueAsync("partitions have no replica in sync", TimeSpan.FromSeconds(30), () =>
            run.Cluster!.PartitionsOf(run.Topic.Name).Any(p => p.InSyncReplicas.Length == 0)
        );
        var left = run.Cluster!.PartitionsOf(run.Topic.Name)
            .Where(p => p.InSyncReplicas.Length > 0)
            .Select(p => p.PartitionId)
            .ToHashSet();

        var (processors, ingest) = (run.Processors, run.Ingest);
        await run.StartProcessorsAsync();
        await run.StartIngestAsync();
        processors.Signal(HostProcess.SigTerm);
        ingest.Signal(HostProcess.SigTerm);
        run.MarkFaultStarted();
        await _findingsDuringFault.ExpectAsync("new processors run every partition that has its replica", async () =>
            left.IsSubsetOf(
                (await HostSnapshot.ProbeAsync(run.Processors)).PartitionsIn("running", FaultSignal.EventsPostgres)
            )
        );
        await _findingsDuringFault.ExpectAsync("a new Ingest is ready", async () =>
            (await HostSnapshot.ProbeAsync(run.Ingest)).Field("dependencies.kafka.healthy") == "true"
        );
    }

    public override Task HealAsync(FaultRun run) => run.Cluster!.EnsureRunningAsync(_lost);

    public override Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.AddRange(_findingsDuringFault.List);
        return Task.CompletedTask;
    }
}

/// <summary>
/// All three brokers are down for a minute. Ingest reports the outage, the producers buffer what they can, and the
/// processors wait.
/// </summary>
sealed class AllBrokersDown() : Fault("all brokers down for 60 s", 120)
{
    public override Need Needs => Need.Cluster;

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 4, DirectPerSecond = 100 };

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(60);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            .. FaultSignal.Down(FaultSignal.Processors, "kafka"),
            .. FaultSignal.Down(FaultSignal.Ingest, "kafka"),
            FaultSignal.Health(FaultSignal.Ingest, "status", "\"unhealthy\""),
        ];

    public override Task InjectAsync(FaultRun run) => run.Cluster!.KillAllAsync();

    public override Task HealAsync(FaultRun run) => run.Cluster!.StartAllAsync();
}

/// <summary>
/// Every broker response is delayed by a second while a new processor acquires its partitions and seeks.
/// </summary>
sealed class SlowBroker() : Fault("broker slow while partitions are acquired", 30)
{
    const int LatencyMs = 1000;

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(8);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            new(FaultSignal.Ingest, "/health dependencies.kafka.latency_ms > 800", (_, now) =>
                double.TryParse(
                    now.Field("dependencies.kafka.latency_ms"),
                    System.Globalization.CultureInfo.InvariantCulture,
                    out var ms
                )
                && ms > 800
            ),
            new(FaultSignal.Ingest, "pipeline_dependency_latency_seconds{dependency=\"kafka\"} > 0.8", (_, now) =>
                now.Metric("pipeline_dependency_latency_seconds", "dependency=\"kafka\"") > 0.8
            ),
        ];

    public override async Task InjectAsync(FaultRun run)
    {
        await run.Kafka.Link.DelayAsync(LatencyMs);
        var first = run.Processors;
        await run.StartProcessorsAsync();
        first.Signal(HostProcess.SigTerm);
    }

    public override Task HealAsync(FaultRun run) => run.Kafka.Link.ClearAsync();

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        var outcomes = await run.Database.OutcomesAsync();
        findings.Expect(
            outcomes.Absent == 0,
            $"{outcomes.Absent} offsets count as absent, though every offset holds a record"
        );
    }
}

/// <summary>
/// The topic rejects every batch as too large. The producer is configured to treat that as fatal, because it leaves a
/// gap. Ingest replaces the producer as often as necessary.
/// </summary>
sealed class FatalProducer() : Fault("Ingest's producer has a fatal error", 25)
{
    const string Replaced = "had a fatal error and is being replaced",
        Limit = "max.message.bytes",
        Usual = "1048588",
        TooSmall = "200";

    public override (string, string)[] IngestSettings =>
        [("Pipeline__Kafka__Client__enable.gapless.guarantee", "true")];

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(3);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Ingest, "pipeline_ingest_events_total", "verdict=\"retry\""),
            FaultSignal.Increases(FaultSignal.Ingest, "pipeline_ingest_client_errors_total"),
            FaultSignal.KafkaClientError,
        ];

    public override Task InjectAsync(FaultRun run) => LimitAsync(run, TooSmall);

    public override Task HealAsync(FaultRun run) => LimitAsync(run, Usual);

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(run.Ingest.Find(Replaced) is not null, "no producer was replaced");
        await findings.ExpectAsync("Ingest is healthy with its new producer", async () =>
            (await HostSnapshot.ProbeAsync(run.Ingest)).Field("status") == "\"healthy\""
        );
    }

    static async Task LimitAsync(FaultRun run, string bytes)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = run.Brokers })
            .SetLogHandler((_, _) => { })
            .Build();
        await admin.IncrementalAlterConfigsAsync(
            new()
            {
                [new ConfigResource { Type = ResourceType.Topic, Name = run.Topic.Name }] =
                [
                    new ConfigEntry
                    {
                        Name = Limit,
                        Value = bytes,
                        IncrementalOperation = AlterConfigOpType.Set,
                    },
                ],
            }
        );
    }
}
