using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Pipeline.Support;

/// <summary>
/// An Apache Kafka cluster that a test owns. Brokers are numbered from 1, and each is also a controller. Kafka's unsafe
/// defaults (one replica, automatic topic creation) stay, so that tests see what the product itself requests.
/// </summary>
public sealed class OwnKafka : IAsyncDisposable
{
    const string FastRetention = """
        log.retention.check.interval.ms=500
        log.segment.delete.delay.ms=0
        log.initial.task.delay.ms=0
        """;

    const string Logging = """
        Configuration:
          Appenders: { Console: { name: out, PatternLayout: { pattern: "%d %p %m (%c)%n" } } }
          Loggers: { Root: { level: WARN, AppenderRef: { ref: out } } }
        """;

    /// <summary>The length, API key 18, version 0, correlation id 1 and an empty client id.</summary>
    static readonly byte[] ApiVersionsRequest = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0];
    static readonly TimeSpan MetadataTimeout = TimeSpan.FromMinutes(1);
    static readonly string? Libraries = Environment.GetEnvironmentVariable("PIPELINE_TEST_KAFKA_LIBS");

    // Hex digits only: a random Base64 id can start with a dash, which the storage tool reads as an option.
    readonly string _clusterId = Guid.NewGuid().ToString("N")[..22];
    readonly int _secondPort = Ports.Free();
    readonly Broker[] _brokers;
    readonly Lazy<IAdminClient> _admin;

    OwnKafka(int brokers)
    {
        SkipIfMissing();
        _brokers = [.. Enumerable.Range(1, brokers).Select(id => new Broker(id))];
        _admin = new(() =>
            new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Servers, AllowAutoCreateTopics = false })
                .SetLogHandler((_, _) => { })
                .Build()
        );
    }

    public string Servers => string.Join(',', _brokers.Select(b => b.Process.Address));

    /// <summary>The listener that requires TLS and a user from <see cref="AddUserAsync"/>.</summary>
    public string EncryptedServers => $"localhost:{_secondPort}";

    /// <summary>The listener that the proxy of <see cref="StartBehindProxyAsync"/> must forward to.</summary>
    public string ProxyTarget => $"127.0.0.1:{_secondPort}";

    public static void SkipIfMissing() =>
        Assert.SkipUnless(
            Directory.Exists(Libraries),
            "These tests start Apache Kafka. Install Java 17, and let ./dev test download Kafka or set KAFKA_HOME."
        );

    /// <summary>Starts one broker that applies retention twice a second instead of every five minutes.</summary>
    /// <param name="authority">Signs the certificate for <see cref="EncryptedServers"/>.</param>
    public static async Task<OwnKafka> StartAsync(TestCertificateAuthority? authority = null)
    {
        var kafka = new OwnKafka(brokers: 1);
        if (authority is null)
            return await kafka.LaunchAsync(FastRetention);
        var (certificate, key) = authority.IssueCertificate();
        var keystore = await kafka._brokers[0].Process.WriteAsync("server.pem", $"{key}\n{certificate}");
        return await kafka.LaunchAsync(
            $"""
            {FastRetention}
            ssl.keystore.type=PEM
            ssl.keystore.location={keystore}
            sasl.enabled.mechanisms=SCRAM-SHA-512
            listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
            """,
            new Listener("SASL_SSL", kafka.EncryptedServers)
        );
    }

    /// <summary>Starts one broker with a second listener that advertises a proxy's port.</summary>
    public static Task<OwnKafka> StartBehindProxyAsync(int proxyPort) =>
        new OwnKafka(brokers: 1).LaunchAsync("", new Listener("PROXIED", $"127.0.0.1:{proxyPort}"));

    /// <summary>Starts one broker with additional properties.</summary>
    public static Task<OwnKafka> StartWithAsync(params string[] settings) =>
        new OwnKafka(brokers: 1).LaunchAsync(string.Join('\n', settings));

    /// <summary>Starts three brokers, which detect a dead one after 4 s instead of 9 s.</summary>
    public static Task<OwnKafka> StartClusterAsync() =>
        new OwnKafka(brokers: 3).LaunchAsync("broker.session.timeout.ms=4000\nbroker.heartbeat.interval.ms=1000");

    /// <summary>Adds a user for SCRAM-SHA-512.</summary>
    public Task AddUserAsync(string name, string password) =>
        _admin.Value.AlterUserScramCredentialsAsync([
            new UserScramCredentialUpsertion
            {
                User = name,
                Password = System.Text.Encoding.UTF8.GetBytes(password),
                ScramCredentialInfo = new ScramCredentialInfo
                {
                    Mechanism = ScramMechanism.ScramSha512,
                    Iterations = 4096,
                },
            },
        ]);

    public IReadOnlyList<PartitionMetadata> PartitionsOf(string topic) =>
        _admin.Value.GetMetadata(topic, MetadataTimeout).Topics[0].Partitions;

    /// <summary>Returns a partition's leader, after waiting for any election.</summary>
    public Task<int> LeaderAsync(string topic, int partition) =>
        Until.DoneAsync(
            $"partition {partition} of {topic} has a leader",
            () => Task.FromResult(PartitionsOf(topic).FirstOrDefault(p => p.PartitionId == partition)?.Leader ?? -1),
            leader => leader > 0
        );

    /// <summary>Counts the brokers that the cluster considers alive.</summary>
    public int CountBrokers() => _admin.Value.GetMetadata(MetadataTimeout).Brokers.Count;

    public Task KillAsync(int broker) => _brokers[broker - 1].Process.StopAsync(OwnProcess.SigKill);

    /// <summary>A controlled shutdown, in which the broker first hands over its partitions.</summary>
    public Task StopAsync(int broker) => _brokers[broker - 1].Process.StopAsync(OwnProcess.SigTerm);

    /// <summary>Starts a broker with its data, unless it is running.</summary>
    public Task EnsureRunningAsync(int broker) => _brokers[broker - 1].EnsureRunningAsync();

    /// <summary>Copies the data of a stopped broker, as a snapshot of its disk would.</summary>
    public Task CopyDataAsync(int broker) =>
        OwnProcess.RunAsync(["cp", "-a", DataOf(broker), $"{DataOf(broker)}.copy"]);

    /// <summary>Replaces the data of a stopped broker with its copy.</summary>
    public async Task RestoreDataAsync(int broker)
    {
        Directory.Delete(DataOf(broker), recursive: true);
        await OwnProcess.RunAsync(["mv", $"{DataOf(broker)}.copy", DataOf(broker)]);
    }

    string DataOf(int broker) => $"{_brokers[broker - 1].Process.Folder}/data";

    public Task KillAllAsync() => Task.WhenAll(_brokers.Select(b => KillAsync(b.Id)));

    /// <summary>Starts all stopped brokers together, because none becomes ready without a quorum.</summary>
    public Task StartAllAsync() => Task.WhenAll(_brokers.Select(b => b.EnsureRunningAsync()));

    public async ValueTask DisposeAsync()
    {
        if (_admin.IsValueCreated)
            _admin.Value.Dispose();
        foreach (var broker in _brokers)
            await broker.Process.DisposeAsync();
    }

    async Task<OwnKafka> LaunchAsync(string settings, Listener? second = null)
    {
        try
        {
            await Task.WhenAll(_brokers.Select(b => b.FormatAsync(_clusterId, $"{Settings(b, second)}\n{settings}\n")));
            await StartAllAsync();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    string Settings(Broker broker, Listener? second)
    {
        var voters = string.Join(',', _brokers.Select(b => $"{b.Id}@{b.Controller}"));
        var bound = second is null ? "" : $",{second.Name}://127.0.0.1:{_secondPort}";
        var advertised = second is null ? "" : $",{second.Name}://{second.Advertised}";
        return $"""
            process.roles=broker,controller
            node.id={broker.Id}
            controller.quorum.voters={voters}
            listeners=PLAINTEXT://{broker.Process.Address},CONTROLLER://{broker.Controller}{bound}
            advertised.listeners=PLAINTEXT://{broker.Process.Address}{advertised}
            controller.listener.names=CONTROLLER
            inter.broker.listener.name=PLAINTEXT
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PROXIED:PLAINTEXT,SASL_SSL:SASL_SSL
            initial.broker.registration.timeout.ms=180000
            log.dirs={broker.Process.Folder}/data
            log.cleaner.dedupe.buffer.size=8388608
            num.partitions=6
            offsets.topic.replication.factor={_brokers.Length}
            offsets.topic.num.partitions=6
            transaction.state.log.replication.factor={_brokers.Length}
            transaction.state.log.num.partitions=6
            transaction.state.log.min.isr={Math.Min(2, _brokers.Length)}
            group.initial.rebalance.delay.ms=0
            """;
    }

    sealed record Listener(string Name, string Advertised);

    sealed class Broker(int id)
    {
        public int Id => id;

        public OwnProcess Process { get; } = OwnProcess.AsCurrentUser();

        public string Controller { get; } = $"127.0.0.1:{Ports.Free()}";

        /// <summary>In a short run, the optimizing compiler and G1 cost more CPU time than they save.</summary>
        string[] Java =>
            [
                "java",
                "-Xms256m",
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData",
                "-XX:+UseTransparentHugePages",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                $"-Dlog4j2.configurationFile={Process.Folder}/log4j2.yaml",
                "-cp",
                $"{Libraries}/*",
            ];

        public async Task FormatAsync(string clusterId, string settings)
        {
            await Process.WriteAsync("log4j2.yaml", Logging);
            var file = await Process.WriteAsync("server.properties", settings);
            await OwnProcess.RunAsync([.. Java, "kafka.tools.StorageTool", "format", "-t", clusterId, "-c", file]);
        }

        public Task EnsureRunningAsync() =>
            Process.EnsureRunningAsync(
                $"Kafka broker {id}",
                [.. Java, "kafka.Kafka", $"{Process.Folder}/server.properties"],
                () => Process.RespondsToAsync(ApiVersionsRequest)
            );
    }
}
