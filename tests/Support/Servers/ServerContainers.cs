using System.Security.Cryptography;
using Docker.DotNet.Models;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Containers;
using Testcontainers.Kafka;
using Testcontainers.PostgreSql;
using Testcontainers.RabbitMq;

namespace Pipeline.Support;

/// <summary>
/// The servers for a test process that runs without <c>./dev</c>, for example in an IDE. Each starts on first use and
/// is removed when the process exits. The images match <c>compose/compose.yaml</c>, and the settings match those of
/// <c>./dev test</c>.
/// </summary>
public sealed class ServerContainers : IAsyncDisposable
{
    /// <summary>The name of every user, database and organization.</summary>
    public const string Name = "pipeline";

    const int KafkaPort = KafkaBuilder.KafkaPort,
        PostgresPort = PostgreSqlBuilder.PostgreSqlPort,
        RabbitMqPort = RabbitMqBuilder.RabbitMqPort,
        InfluxPort = 8086;

    /// <summary>Every password and token.</summary>
    public static string Secret { get; } = RandomNumberGenerator.GetHexString(32, lowercase: true);

    internal static readonly ServerContainer Kafka = new(
        () =>
            new KafkaBuilder("apache/kafka:4.2.2")
                .WithEnvironment(KafkaSettings)
                .WithCreateParameterModifier(OnLoopback)
                .Build(),
        c => $"{c.Hostname}:{c.GetMappedPublicPort(KafkaPort)}"
    );

    /// <summary>
    /// The image's user is a superuser, which tests need to create databases and inspect other sessions.
    /// </summary>
    internal static readonly ServerContainer Postgres = new(
        () =>
            new PostgreSqlBuilder("postgres:15")
                .WithUsername(Name)
                .WithPassword(Secret)
                .WithDatabase(Name)
                .WithEnvironment("POSTGRES_INITDB_ARGS", "--encoding=UTF8 --locale=C.UTF-8")
                .WithCommand(new OverwriteEnumerable<string>(PostgresSettings.SelectMany(s => new[] { "-c", s })))
                .WithCreateParameterModifier(OnLoopback)
                // Parallel queries use shared memory, and a container gets only 64 MB by default.
                .WithCreateParameterModifier(p => p.HostConfig!.ShmSize = 512 * 1024 * 1024)
                .Build(),
        c => $"postgres://{Name}:{Secret}@{c.Hostname}:{c.GetMappedPublicPort(PostgresPort)}/{Name}"
    );

    internal static readonly ServerContainer RabbitMq = new(
        () =>
            new RabbitMqBuilder("rabbitmq:4.4")
                .WithUsername(Name)
                .WithPassword(Secret)
                .WithResourceMapping(
                    RabbitMqFile("rabbitmq.conf"),
                    new FileInfo("/etc/rabbitmq/conf.d/20-pipeline.conf")
                )
                .WithResourceMapping(RabbitMqFile("advanced.config"), new FileInfo("/etc/rabbitmq/advanced.config"))
                // Our settings suppress the log line that Testcontainers would wait for. The port opens last.
                .WithWaitStrategy(Wait.ForUnixContainer().UntilInternalTcpPortIsAvailable(RabbitMqPort))
                .WithCreateParameterModifier(OnLoopback)
                .Build(),
        c => $"amqp://{Name}:{Secret}@{c.Hostname}:{c.GetMappedPublicPort(RabbitMqPort)}/%2F"
    );

    internal static readonly ServerContainer Influx = new(
        () =>
            new ContainerBuilder("influxdb:2.10")
                .WithPortBinding(InfluxPort, assignRandomHostPort: true)
                .WithEnvironment(InfluxSettings)
                // During its initial setup, InfluxDB listens on another port.
                .WithWaitStrategy(
                    Wait.ForUnixContainer().UntilHttpRequestIsSucceeded(r => r.ForPort(InfluxPort).ForPath("/health"))
                )
                .WithCreateParameterModifier(OnLoopback)
                .Build(),
        c => $"http://{c.Hostname}:{c.GetMappedPublicPort(InfluxPort)}"
    );

    static Dictionary<string, string> KafkaSettings =>
        new()
        {
            ["KAFKA_HEAP_OPTS"] = "-Xmx512m",
            ["KAFKA_NUM_PARTITIONS"] = "12",
            ["KAFKA_DEFAULT_REPLICATION_FACTOR"] = "1",
            ["KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR"] = "1",
            ["KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS"] = "6",
            ["KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR"] = "1",
            ["KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS"] = "6",
            ["KAFKA_TRANSACTION_STATE_LOG_MIN_ISR"] = "1",
            ["KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR"] = "1",
            ["KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR"] = "1",
            ["KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS"] = "0",
            ["KAFKA_LOG_MESSAGE_TIMESTAMP_TYPE"] = "LogAppendTime",
            ["KAFKA_AUTO_CREATE_TOPICS_ENABLE"] = "false",
        };

    static string[] PostgresSettings =>
        [
            "max_connections=200",
            "shared_buffers=256MB",
            "min_wal_size=1GB",
            "max_wal_size=4GB",
            "fsync=on",
            "synchronous_commit=on",
            "timezone=UTC",
            "log_timezone=UTC",
        ];

    static Dictionary<string, string> InfluxSettings =>
        new()
        {
            ["DOCKER_INFLUXDB_INIT_MODE"] = "setup",
            ["DOCKER_INFLUXDB_INIT_USERNAME"] = Name,
            ["DOCKER_INFLUXDB_INIT_PASSWORD"] = Secret,
            ["DOCKER_INFLUXDB_INIT_ORG"] = Name,
            ["DOCKER_INFLUXDB_INIT_BUCKET"] = "efficiency_events",
            ["DOCKER_INFLUXDB_INIT_ADMIN_TOKEN"] = Secret,
            ["INFLUXD_REPORTING_DISABLED"] = "true",
        };

    static FileInfo RabbitMqFile(string name) => new(Path.Combine(Repository.Root, "compose", "rabbitmq", name));

    /// <summary>A container engine publishes ports on all interfaces unless an address is specified.</summary>
    static void OnLoopback(CreateContainerParameters container)
    {
        foreach (var binding in container.HostConfig!.PortBindings!.Values.SelectMany(b => b))
            binding.HostIP = "127.0.0.1";
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in (ServerContainer[])[Kafka, Postgres, RabbitMq, Influx])
            await server.DisposeAsync();
    }
}
