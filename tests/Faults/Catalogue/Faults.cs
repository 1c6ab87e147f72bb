using Pipeline.Faults.Harness;
using Pipeline.Support;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// All faults. tests/Faults/README.md describes each one. The list is recreated on each access, because faults have
/// state.
/// </summary>
static class Faults
{
    public static IReadOnlyList<Fault> All =>
        [
            new KilledAtPoint("processor killed inside COPY", "InsideCopy"),
            new KilledAtPoint("processor killed after COPY", "AfterCopy"),
            new KilledAtPoint("processor killed before COMMIT", "BeforeCommit"),
            new KilledAtPoint("processor killed after COMMIT", "AfterCommit"),
            new KilledAtRandom(),
            new Zombie("SIGSTOP between batches", null),
            new Zombie("SIGSTOP inside COPY", "InsideCopy"),
            new Zombie("SIGSTOP before COMMIT", "BeforeCommit"),
            new RebalanceStorm(),
            new SlowerThanThePollInterval(),
            new BrokerKilled(),
            new BrokerKilledWhilePaused(),
            new LeaderLost("leader killed, three brokers", isGraceful: false),
            new LeaderLost("leader stopped gracefully, three brokers", isGraceful: true),
            new LeaderLost("leader killed, topic created while one of three brokers was down", isGraceful: false)
            {
                IsCreatedWithTwoBrokers = true,
            },
            new OnlyReplicaLost(),
            new AllBrokersDown(),
            new SlowBroker(),
            new FatalProducer(),
            new KafkaRestored(),
            new PostgresStops("PostgreSQL restarted, fast", OwnProcess.SigInt),
            new PostgresStops("PostgreSQL restarted, immediate", OwnProcess.SigQuit),
            new PostgresStops("PostgreSQL killed", OwnProcess.SigKill),
            new CutInsideCommit(),
            new DiskFull(),
            new LongLock(),
            new TooManyConnections(),
            new Deadlock(),
            new EveryCommitFails(),
            new PostgresRestored(),
            new KilledAtHandOver("processor killed before RabbitMQ's confirm", "BeforeConfirm"),
            new KilledAtHandOver("processor killed after RabbitMQ's confirm", "AfterConfirm"),
            new RabbitStops("RabbitMQ restarted", OwnProcess.SigTerm),
            new RabbitStops("RabbitMQ killed", OwnProcess.SigKill),
            new RabbitMemoryAlarm(),
            new RabbitQueueDeleted(),
            new RabbitTargetMissing(),
            new EveryRecordFails(),
            new InfluxDown(),
            new InfluxSlow(),
            new InfluxTypeConflict(),
            new InfluxTooLarge(),
            new InfluxOffsetsLost(),
            new RecordThrows(),
            new RecordCrashesProcess(
                "a record that hangs",
                90,
                "HANG",
                ("Pipeline__Processors__ProcessingDeadline", "00:00:02")
            ),
            new RecordCrashesProcess("a record that kills the process", 75, "KILL"),
            new RecordCrashesProcess(
                "a record that exhausts memory",
                90,
                "MEMORY",
                ("DOTNET_GCHeapHardLimit", "0x14000000")
            ),
            new Flood(),
            new WholeTopicTwice(),
            new ClientRetries(),
            new ClockJumps("clock of Ingest one hour ahead", FaultSignal.Ingest, "+3600"),
            new ClockJumps("clock of Ingest one hour behind", FaultSignal.Ingest, "-3600"),
            new ClockJumps("clock of the processors one hour ahead", FaultSignal.Processors, "+3600"),
            new ClockJumps("clock of the processors one hour behind", FaultSignal.Processors, "-3600"),
            new Terminated("SIGTERM under load, processors", FaultSignal.Processors),
            new Terminated("SIGTERM under load, Ingest", FaultSignal.Ingest),
            new TerminatedInOutage(
                "SIGTERM of the processors while PostgreSQL does not answer",
                FaultSignal.Processors,
                "postgres"
            ),
            new TerminatedInOutage(
                "SIGTERM of the processors while Kafka does not answer",
                FaultSignal.Processors,
                "kafka"
            ),
            new TerminatedInOutage("SIGTERM of Ingest while Kafka does not answer", FaultSignal.Ingest, "kafka"),
            new MemoryPressure(),
            new BrokerKilledWithJobs(),
            new BrokerAcksLostWithJobs(),
            new PostgresStopsWithJobs("PostgreSQL restarted, fast", OwnProcess.SigInt),
            new PostgresStopsWithJobs("PostgreSQL restarted, immediate", OwnProcess.SigQuit),
            new PostgresStopsWithJobs("PostgreSQL killed", OwnProcess.SigKill),
            new CutInsideJobCommit(),
            new RabbitKilledWithJobs(),
            new KilledAtRandomWithJobs(),
            new IngestKilledWithJobs(),
            new PythonKilledWithJobs(),
            new KilledAtRandomWithMapping(),
            new PythonKilledWithMapping(),
            new BrokerKilledWithMapping(),
            new PostgresRestoredWithMapping(),
        ];

    public static Fault Named(string name) => All.Single(f => f.Name == name);
}
