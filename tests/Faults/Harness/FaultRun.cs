using System.Diagnostics;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Npgsql;
using Pipeline.Faults.Servers;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Support;

namespace Pipeline.Faults.Harness;

/// <summary>
/// The pipeline that one fault is injected into. It has its own topic, database, bucket, consumer group and hosts, on
/// the lane's servers.
/// </summary>
sealed class FaultRun : IAsyncDisposable
{
    public const int Partitions = 6;

    /// <summary>The limit for steps that usually take seconds. It only ends a test that hangs.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    const int LinesShown = 60;
    static readonly TimeSpan DefaultUsualTime = TimeSpan.FromSeconds(60);

    readonly Dictionary<string, HostProcess> _current = [];
    readonly List<HostProcess> _hosts = [];
    readonly string _id = $"f{Guid.NewGuid():N}"[..16];

    FaultRun(Lane lane, Fault fault, Random random) =>
        (Lane, Fault, Random, IngestAddress) = (lane, fault, random, () =>
            HostSnapshot.UrlOf(HostOf(FaultSignal.Ingest))
        );

    public Lane Lane { get; }
    public Fault Fault { get; }
    public Random Random { get; }
    public TestTopic Topic { get; private set; } = null!;

    /// <summary>The topics of analysis jobs, if the fault sends any.</summary>
    public TestTopic? Requests { get; private set; }

    /// <inheritdoc cref="Requests"/>
    public TestTopic? Results { get; private set; }

    public TestDatabase Database { get; private set; } = null!;
    public InfluxStore? Influx { get; private set; }
    public ConservationPoller Conservation { get; private set; } = null!;
    public Ledger Ledger { get; } = new();
    public FaultLoad FaultLoad { get; private set; } = null!;
    public OwnRabbit? Rabbit { get; private set; }
    public ProxyLink? RabbitLink { get; private set; }

    /// <summary>The prefix of every queue name in this run.</summary>
    public string RabbitPrefix => $"{_id}.";

    public string DatabaseName => _id;
    public string Brokers { get; private set; } = "";

    /// <summary>The targets of single-broker faults: the broker, and the hosts' link to it.</summary>
    public (OwnKafka Broker, ProxyLink Link) Kafka { get; private set; }

    public OwnKafka? Cluster { get; private set; }
    public ProxyLink PostgresLink { get; private set; } = null!;
    public OwnPostgres Postgres { get; private set; } = null!;
    public OwnInflux? InfluxServer { get; private set; }
    public ProxyLink? InfluxLink { get; private set; }

    /// <summary>When the fault took effect, or 0 if it hasn't yet.</summary>
    public long FaultStartedAt { get; private set; }

    public DateTime FaultStartedAtUtc { get; private set; }

    /// <summary>When the pipeline began to work normally, before the fault.</summary>
    public DateTime WarmedUpAtUtc { get; private set; }

    public void MarkWarmedUp() => WarmedUpAtUtc = DateTime.UtcNow;

    public void MarkFaultStarted() => (FaultStartedAt, FaultStartedAtUtc) = (Stopwatch.GetTimestamp(), DateTime.UtcNow);

    /// <summary>
    /// When healing began. The fault was certainly active until then, and healing itself can load the machine heavily.
    /// </summary>
    public DateTime HealingAtUtc { get; private set; }

    public void MarkHealing() => HealingAtUtc = DateTime.UtcNow;

    /// <summary>When the fault was healed, or 0 if it hasn't been yet.</summary>
    public long HealedAt { get; private set; }

    public void MarkHealed() => HealedAt = Stopwatch.GetTimestamp();

    /// <summary>The address at which HTTP clients reach Ingest. A fault can replace it with a proxy's.</summary>
    public Func<Uri?> IngestAddress { get; set; }

    public IReadOnlyList<HostProcess> Hosts
    {
        get
        {
            lock (_hosts)
                return [.. _hosts.Where(h => !h.HasExited)];
        }
    }

    public HostProcess Processors => _current[FaultSignal.Processors];

    public HostProcess Ingest => _current[FaultSignal.Ingest];

    public HostProcess? HostOf(string name) => _current.GetValueOrDefault(name);

    public static async Task<FaultRun> CreateAsync(Lane lane, Fault fault, Random random)
    {
        var run = new FaultRun(lane, fault, random);
        await Task.WhenAll(run.CreateTopicsAsync(), run.CreateDatabaseAsync(), run.StartOptionalServersAsync());
        run.FaultLoad = new FaultLoad(run);
        return run;
    }

    async Task CreateTopicsAsync()
    {
        if (Fault.Needs.HasFlag(Need.Cluster))
        {
            Cluster = await Lane.ClusterAsync();
            Brokers = Cluster.Servers;
            Topic = TestTopic.Expect(_id, Brokers);
            return;
        }
        await Lane.RemoveClusterAsync();
        Kafka = await Lane.Kafka;
        Brokers = Kafka.Broker.Servers;
        Topic = await TestTopic.CreateAsync(_id, Partitions, Brokers);
        if (Fault.Requests is null)
            return;
        Requests = await TestTopic.CreateAsync(_id + ".requests", Partitions, Brokers);
        Results = await TestTopic.CreateAsync(_id + ".results", Partitions, Brokers);
    }

    async Task CreateDatabaseAsync()
    {
        (Postgres, PostgresLink) = (await Lane.Postgres, await Lane.PostgresLink);
        Database = await Lane.NewDatabaseAsync(_id, await Fault.TablespaceAsync(Lane));
        Conservation = new ConservationPoller(Database);
    }

    async Task StartOptionalServersAsync()
    {
        if (Fault.Needs.HasFlag(Need.Rabbit))
            (Rabbit, RabbitLink) = await Lane.Rabbit;
        if (Fault.Needs.HasFlag(Need.Influx))
        {
            (InfluxServer, InfluxLink) = await Lane.Influx;
            Influx = await InfluxServer.NewStoreAsync();
        }
    }

    /// <summary>Starts the initial hosts. A fault can start more later.</summary>
    public async Task StartHostsAsync()
    {
        // On three brokers, the processors must create the topic. These brokers auto-create a topic unless the client
        // opts out, so Ingest starts first, to show that it doesn't cause that.
        if (Cluster is not null)
        {
            await StartIngestAsync();
            await Until.TrueAsync("ingest has requested the topic's metadata", DefaultUsualTime, async () =>
                (await HostSnapshot.ProbeAsync(Ingest)).Field("dependencies.kafka.healthy") == "false"
            );
            await StartProcessorsAsync();
            await Topic.WaitUntilCreatedAsync(Partitions);
        }
        else
        {
            await Task.WhenAll(StartIngestAsync(), StartProcessorsAsync());
        }
        await Until.TrueAsync("ingest is ready", DefaultUsualTime, async () =>
            (await HostSnapshot.ProbeAsync(Ingest)).Field("status") is "\"healthy\"" or "\"degraded\""
        );
    }

    /// <summary>Continues the load with new clients.</summary>
    public async Task RestartLoadAsync()
    {
        await FaultLoad.DisposeAsync();
        FaultLoad = new FaultLoad(this);
        FaultLoad.Start();
    }

    /// <summary>Waits for all partitions and consumers, which can start far apart on a busy machine.</summary>
    public Task WaitForConsumersAsync() =>
        Until.TrueAsync("the consumers are processing all partitions", DefaultUsualTime, async () =>
        {
            var view = await HostSnapshot.ProbeAsync(Processors);
            bool IsRunning(string consumer) => view.PartitionsIn("running", consumer).Count() >= Partitions;
            return IsRunning(FaultSignal.EventsPostgres)
                && (Influx is null || IsRunning(FaultSignal.EventsInflux))
                && (Fault.FaultLoad.FailShare == 0 || view.Count("failing", "handed_over") > 0);
        });

    /// <summary>
    /// Sends SIGTERM and returns the exit code. The host's shutdown watchdog makes it 1 if the shutdown takes too long.
    /// </summary>
    public async Task<int> StopAsync(string host)
    {
        var started = Stopwatch.GetTimestamp();
        // The shutdown watchdog ends a host after 22 seconds.
        var exitCode = await _current[host].StopAsync(TimeSpan.FromSeconds(40));
        CurrentTest.Log($"{host} exited {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s after SIGTERM");
        return exitCode;
    }

    public Task<HostProcess> StartIngestAsync(params (string, string)[] settings) =>
        StartAsync(FaultSignal.Ingest, "Ingest", [.. IngestSettings(), .. Fault.IngestSettings, .. settings]);

    public Task<HostProcess> StartProcessorsAsync(params (string, string)[] settings) =>
        StartAsync(
            FaultSignal.Processors,
            Fault.ProcessorsHost,
            [.. ProcessorsSettings(), .. Fault.ProcessorsSettings, .. settings]
        );

    /// <summary>Starts a processor that may crash before it listens. It becomes the current one.</summary>
    public HostProcess LaunchProcessors(params (string, string)[] settings) =>
        Launch(
            FaultSignal.Processors,
            Fault.ProcessorsHost,
            [.. ProcessorsSettings(), .. Fault.ProcessorsSettings, .. settings]
        );

    /// <summary>Starts an additional processor, without changing the current one.</summary>
    public HostProcess LaunchMoreProcessors()
    {
        var current = Processors;
        var more = LaunchProcessors();
        _current[FaultSignal.Processors] = current;
        return more;
    }

    async Task<HostProcess> StartAsync(string name, string host, (string, string)[] settings)
    {
        var process = Launch(name, host, settings);
        await process.WaitUntilListeningAsync();
        return process;
    }

    HostProcess Launch(string name, string host, (string Name, string Value)[] settings)
    {
        var merged = new Dictionary<string, string>();
        foreach (var (key, value) in settings)
            merged[key] = value;
        var process = new HostProcess(host, merged);
        lock (_hosts)
            _hosts.Add(process);
        _current[name] = process;
        return process;
    }

    (string, string)[] IngestSettings() =>
        [
            .. CommonSettings(),
            ("Pipeline__Kafka__EventsTopic", Topic.Name),
            .. Requests is null
                ? []
                : (ReadOnlySpan<(string, string)>)[("Pipeline__Kafka__RequestsTopic", Requests.Name)],
        ];

    (string, string)[] ProcessorsSettings() =>
        [
            .. CommonSettings(),
            ("Pipeline__Kafka__EventTopics__0__Name", Topic.Name),
            ("Pipeline__Kafka__GroupPrefix", _id + "."),
            ("Pipeline__Kafka__SessionTimeout", "00:00:06"),
            ("Pipeline__Kafka__Partitions", $"{Partitions}"),
            ("Pipeline__Processors__Roles", Roles()),
            .. Rabbit is null
                ? []
                : (ReadOnlySpan<(string, string)>)
                    [
                        ("Pipeline__RabbitMq__Uri", OwnRabbit.UriAt(RabbitLink!.Port)),
                        ("Pipeline__RabbitMq__Prefix", RabbitPrefix),
                    ],
            .. Requests is null
                ? []
                : (ReadOnlySpan<(string, string)>)
                    [
                        ("Pipeline__Kafka__RequestTopics__0__Name", Requests.Name),
                        ("Pipeline__Kafka__ResultsTopic", Results!.Name),
                        ("Pipeline__Analysis__Python", "off"),
                        ("Pipeline__Analysis__Lease", "00:00:03"),
                    ],
            .. Influx is null
                ? []
                : Influx
                    .Settings.Select(s => (s.Key, s.Value))
                    .Append(("Pipeline__Influx__Url", $"http://127.0.0.1:{InfluxLink!.Port}")),
        ];

    string Roles() =>
        string.Join(
            ',',
            (
                (string?[])
                    [
                        "events-postgres",
                        Influx is null ? null : "events-influx",
                        Rabbit is null ? null : "failures",
                        Requests is null ? null : "analysis,results-postgres",
                    ]
            ).OfType<string>()
        );

    (string, string)[] CommonSettings() =>
        [
            ("Pipeline__Kafka__BootstrapServers", Kafka.Link is null ? Brokers : $"127.0.0.1:{Kafka.Link.Port}"),
            ("Pipeline__Postgres__ConnectionString", OwnPostgres.UriAt(PostgresLink.Port, _id)),
        ];

    /// <summary>Counts the stored offsets. Returns -1 if the query fails.</summary>
    public async Task<long> CountStoredOffsetsAsync()
    {
        try
        {
            return await Database.ValueAsync<long>(
                "SELECT coalesce(sum(next_offset - first_offset), 0)::bigint FROM rev_1.offsets"
            );
        }
        catch (NpgsqlException)
        {
            return -1;
        }
    }

    public Task<Dictionary<int, long>> EndOffsetsAsync() => EndOffsetsAsync(Topic);

    /// <summary>Returns the topic's end offsets, and retries while a broker is still recovering.</summary>
    public async Task<Dictionary<int, long>> EndOffsetsAsync(TestTopic topic)
    {
        var ends = new Dictionary<int, long>();
        await Until.TrueAsync(
            "the broker returns the end offsets",
            DefaultUsualTime,
            async () =>
            {
                try
                {
                    ends = await ReadEndsAsync(topic);
                    return "";
                }
                catch (KafkaException e)
                {
                    return e is ListOffsetsException failed
                        ? string.Join(
                            ", ",
                            failed.Result.ResultInfos.Select(r => r.TopicPartitionOffsetError.Error.Reason).Distinct()
                        )
                        : e.Error.Reason;
                }
            },
            error => error.Length == 0
        );
        return ends;
    }

    /// <summary>Uses a new client, because an older one may have cached leaders from before the fault.</summary>
    async Task<Dictionary<int, long>> ReadEndsAsync(TestTopic topic)
    {
        using var admin = ClusterProbe.CreateAdmin(new() { BootstrapServers = Brokers, AllowAutoCreateTopics = false });
        var ends = await admin.ListOffsetsAsync(
            Enumerable
                .Range(0, topic.Partitions)
                .Select(p => new TopicPartitionOffsetSpec
                {
                    TopicPartition = new(topic.Name, p),
                    OffsetSpec = OffsetSpec.Latest(),
                }),
            new ListOffsetsOptions { RequestTimeout = TimeSpan.FromSeconds(10) }
        );
        return ends
            .ResultInfos.Select(r => r.TopicPartitionOffsetError)
            .ToDictionary(r => r.Partition.Value, r => r.Offset.Value);
    }

    public Task WaitForStoredOffsetsAsync(long offsets, TimeSpan? usualTime = null) =>
        Until.TrueAsync(
            $"{offsets} offsets are stored",
            usualTime ?? DefaultUsualTime,
            CountStoredOffsetsAsync,
            passed => passed >= offsets
        );

    /// <summary>Waits until every partition is stored up to these end offsets.</summary>
    public Task WaitUntilStoredAsync(Dictionary<int, long> ends, TimeSpan usualTime, string? topic = null) =>
        Until.TrueAsync(
            "every partition is stored up to its end",
            usualTime,
            async () =>
            {
                try
                {
                    var next = (
                        await Database.RowsAsync(
                            "SELECT partition, next_offset FROM rev_1.offsets WHERE topic = $1 AND closed_at IS NULL",
                            r => (r.GetInt32(0), r.GetInt64(1)),
                            topic ?? Topic.Name
                        )
                    ).ToDictionary();
                    return string.Join(
                        ", ",
                        ends.Where(e => next.GetValueOrDefault(e.Key) < e.Value)
                            .Select(e => $"[{e.Key}] {next.GetValueOrDefault(e.Key)} of {e.Value}")
                    );
                }
                catch (NpgsqlException e)
                {
                    return e.Message;
                }
            },
            missing => missing.Length == 0
        );

    public async ValueTask DisposeAsync()
    {
        await FaultLoad.DisposeAsync();
        foreach (var host in _hosts)
        {
            await host.DisposeAsync();
            CurrentTest.Log($"--- the last lines of {host.Name}\n{host.Tail(LinesShown)}");
        }
        await Conservation.DisposeAsync();
        await Database.DisposeAsync();
        await Topic.DisposeAsync();
        if (Requests is not null)
            await Requests.DisposeAsync();
        if (Results is not null)
            await Results.DisposeAsync();
        if (Influx is not null)
            await Influx.DisposeAsync();
    }
}
