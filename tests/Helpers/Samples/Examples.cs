using System.Text.Json;
using Pipeline.Operations.Advisor.Rules;
using Pipeline.Operations.Advisor.Snapshots;

namespace Pipeline.Helpers.Samples;

/// <summary>Snapshots of one minute, which tests change with <c>with</c>.</summary>
static class Examples
{
    public static readonly DateTime Now = new(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc);

    /// <summary>100 records per second, without a backlog.</summary>
    public static readonly ConsumerLoad Calm = new(
        ConsumerLoad.EventsPostgres,
        Records: 6000,
        Batches: 600,
        Failures: 0,
        Workers: 3,
        BusyS: 6,
        TopBusyS: 1,
        WaitS: new Dictionary<string, double> { ["postgres"] = 5 },
        Partitions: new Dictionary<string, int> { ["running"] = 12 },
        Lag: 10,
        LagBefore: 10,
        TopPartition: "events-0",
        TopLag: 5,
        LaggingPartitions: 2
    );

    /// <summary>10,000 records per second in full batches, with three busy workers that mostly wait for PostgreSQL.</summary>
    public static readonly ConsumerLoad Behind = Calm with
    {
        Records = 600_000,
        Batches = 120,
        BusyS = 180,
        WaitS = new Dictionary<string, double> { ["postgres"] = 150 },
        Lag = 12_000_000,
        LagBefore = 12_000_000,
        TopLag = 1_000_000,
        LaggingPartitions = 12,
    };

    public static readonly Snapshot Processor = new(
        "node-1:7",
        "1.0",
        "events-postgres",
        Seconds: 60,
        UptimeS: 6000,
        new Resources(CpuS: 12, Cores: 2, MachineCpuUse: 0.1, MemoryBytes: 200 << 20, MemoryUse: 0.2, GcPauseS: 0.1),
        new Dictionary<string, double?> { ["kafka"] = 1, ["postgres"] = 1 },
        [Calm],
        [],
        new BatchSettings(5000, 50, 3),
        new StoredEvents(6000, 600, 0, 0)
    )
    {
        At = Now,
    };

    public static readonly IngestLoad Accepting = new(6000, 0, 600, ResponseS: 6, 0, 0, 10, OldestUnstoredS: 0.1);

    public static readonly Snapshot IngestProcess = Processor with
    {
        Roles = "ingest",
        Consumers = [],
        Settings = null,
        Stored = null,
        Ingest = Accepting,
    };

    public static Snapshot With(ConsumerLoad load) => Processor with { Consumers = [load] };

    public static Snapshot MinutesAgo(this Snapshot snapshot, double minutes) =>
        snapshot with
        {
            At = Now.AddMinutes(-minutes),
            UptimeS = snapshot.UptimeS - minutes * 60,
        };

    public static SnapshotHistory History(params IEnumerable<Snapshot> snapshots)
    {
        var all = snapshots.OrderByDescending(s => s.At).ToList();
        return new SnapshotHistory(Now, all.FindAll(s => s.At > Now.AddHours(-1)), all);
    }

    public static Diagnosis Diagnose(params IEnumerable<Snapshot> snapshots) => Diagnosis.Of(History(snapshots));

    /// <summary>What a real processor stored during <c>./dev bench bottlenecks</c>, oldest first.</summary>
    public static List<Snapshot> Recorded(string scenario)
    {
        var lines = File.ReadAllLines(
            Path.Combine(Repository.Root, "tests", "Fixtures", "snapshots", $"{scenario}.ndjson")
        );
        Assert.InRange(lines.Length, 4, 20);
        return [.. lines.Select(line => JsonSerializer.Deserialize<Snapshot>(line, Snapshot.Json)! with { At = Now })];
    }
}
