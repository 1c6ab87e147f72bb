using System.Collections.Concurrent;
using Pipeline.Faults.Harness;
using Pipeline.Faults.Servers;
using Pipeline.Support;

[assembly: System.Runtime.Versioning.SupportedOSPlatform("linux")]

namespace Pipeline.Faults;

/// <summary>
/// A set of servers that the suite owns. Each starts when a fault first needs it, and later faults reuse it. Two lanes
/// run in parallel.
/// </summary>
public sealed class Lane : IAsyncDisposable
{
    const string Template = "pipeline_template";

    readonly string _folder = IsRoot
        ? Directory.CreateDirectory($"/var/tmp/pipeline-faults-{Guid.NewGuid():N}").FullName
        : Directory.CreateTempSubdirectory("pipeline-faults-").FullName;
    readonly Lazy<Task<OwnPostgres>> _postgres;
    readonly Lazy<Task<ToxiproxyServer>> _proxy;
    readonly Lazy<Task<(OwnKafka Broker, ProxyLink Link)>> _kafka;
    readonly Lazy<Task<(OwnInflux Server, ProxyLink Link)>> _influx;
    readonly Lazy<Task<ProxyLink>> _postgresLink;
    readonly Lazy<Task<(OwnRabbit Server, ProxyLink Link)>> _rabbit;
    readonly ConcurrentStack<IAsyncDisposable> _started = new();
    OwnKafka? _cluster;

    public Lane()
    {
        // The folder is private, but when the tests run as root, PostgreSQL's user must be able to traverse it.
        File.SetUnixFileMode(_folder, (UnixFileMode)Convert.ToInt32(IsRoot ? "711" : "700", 8));
        _postgres = new(StartPostgresAsync);
        _proxy = new(() => TrackAsync(ToxiproxyServer.StartAsync()));
        _postgresLink = new(async () =>
            await (await _proxy.Value).OpenAsync("postgres", (await _postgres.Value).Address)
        );
        _kafka = new(StartKafkaAsync);
        _rabbit = new(async () =>
        {
            var server = await TrackAsync(OwnRabbit.StartAsync());
            return (server, await (await _proxy.Value).OpenAsync("rabbitmq", server.Address));
        });
        _influx = new(async () =>
        {
            var server = await TrackAsync(OwnInflux.StartAsync());
            return (server, await (await _proxy.Value).OpenAsync("influx", server.Url.Authority));
        });
    }

    /// <summary>RabbitMQ, and the hosts' link to it.</summary>
    internal Task<(OwnRabbit Server, ProxyLink Link)> Rabbit => _rabbit.Value;

    public static bool IsRoot => Environment.UserName == "root";

    internal string Folder => _folder;

    internal Task<OwnPostgres> Postgres => _postgres.Value;

    /// <summary>The hosts' link to PostgreSQL. The tests connect directly.</summary>
    internal Task<ProxyLink> PostgresLink => _postgresLink.Value;

    /// <summary>A single broker, and the hosts' link to it.</summary>
    internal Task<(OwnKafka Broker, ProxyLink Link)> Kafka => _kafka.Value;

    /// <summary>Three brokers, without a proxy.</summary>
    internal async Task<OwnKafka> ClusterAsync() => _cluster ??= await OwnKafka.StartClusterAsync();

    /// <summary>Removes the three brokers, which use CPU time even when idle.</summary>
    internal async Task RemoveClusterAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _cluster = null;
    }

    internal Task<(OwnInflux Server, ProxyLink Link)> Influx => _influx.Value;

    internal Task<ToxiproxyServer> Proxy => _proxy.Value;

    /// <summary>A database with the product's schema and the test's own triggers.</summary>
    internal async Task<TestDatabase> NewDatabaseAsync(string name, string? tablespace = null)
    {
        var postgres = await Postgres;
        return await TestDatabase.CreateAsync(
            name,
            postgres.Uri(),
            $"TEMPLATE {Template}{(tablespace is null ? "" : $" TABLESPACE {tablespace}")}"
        );
    }

    async Task<OwnPostgres> StartPostgresAsync()
    {
        var postgres = await TrackAsync(OwnPostgres.StartAsync("max_connections=60", "fsync=on"));
        await postgres.ExecuteAsync($"CREATE DATABASE {Template}");
        await using var migrating = new HostProcess(
            "Processors",
            [
                new("Pipeline__Postgres__ConnectionString", postgres.Uri(Template)),
                new("Pipeline__Kafka__BootstrapServers", "127.0.0.1:1"),
                new("Pipeline__Processors__Roles", "events-postgres"),
            ],
            "--migrate"
        );
        if (await migrating.WaitForCompletionAsync() != 0)
            throw new InvalidOperationException($"--migrate failed:\n{migrating.Output}");
        await postgres.ExecuteAsync(FenceLog.Install, Template);
        return postgres;
    }

    async Task<(OwnKafka, ProxyLink)> StartKafkaAsync()
    {
        var port = Ports.Free();
        var broker = await TrackAsync(OwnKafka.StartBehindProxyAsync(port));
        return (broker, await (await Proxy).OpenAsync("kafka", broker.ProxyTarget, port));
    }

    async Task<T> TrackAsync<T>(Task<T> starting)
        where T : IAsyncDisposable
    {
        var server = await starting;
        _started.Push(server);
        return server;
    }

    /// <summary>
    /// Undoes whatever an aborted run did to the servers, so that the next fault starts with healthy ones.
    /// </summary>
    internal async Task ResetAsync()
    {
        if (_postgres.IsValueCreated)
            await (await Postgres).EnsureRunningAsync();
        if (_kafka.IsValueCreated)
            await ResetAsync((await Kafka).Link, (await Kafka).Broker.StartAllAsync);
        if (_cluster is not null)
            await _cluster.StartAllAsync();
        if (_influx.IsValueCreated)
            await ResetAsync((await Influx).Link, (await Influx).Server.EnsureRunningAsync);
        if (_rabbit.IsValueCreated)
        {
            var (server, link) = await Rabbit;
            // A restart also clears alarms.
            await server.KillAsync();
            await ResetAsync(link, server.EnsureRunningAsync);
        }
        if (_postgresLink.IsValueCreated)
            await ResetAsync(await PostgresLink, () => Task.CompletedTask);
    }

    static async Task ResetAsync(ProxyLink link, Func<Task> server)
    {
        await server();
        await link.ClearAsync();
        await link.ReconnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(server => server.DisposeAsync().AsTask()).Append(RemoveClusterAsync()));
        Directory.Delete(_folder, recursive: true);
    }
}
