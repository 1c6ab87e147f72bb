using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Pipeline.Support;

/// <summary>A RabbitMQ node that a test can kill and restart. As in ./dev, it has its own port mapper (epmd).</summary>
public sealed class OwnRabbit : IAsyncDisposable
{
    public const string Password = "secret-of-rabbitmq";
    const string Programs = "/usr/lib/rabbitmq/bin";

    /// <summary>One scheduler that doesn't busy-wait, to save CPU time.</summary>
    const string Schedulers = "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none";

    readonly OwnProcess _server = OwnProcess.AsCurrentUser(),
        _epmd = OwnProcess.AsCurrentUser();
    readonly int _distribution = Ports.Free(),
        _management = Ports.Free(),
        _encrypted = Ports.Free();

    OwnRabbit() { }

    public string Address => _server.Address;

    public string Uri => UriAt(_server.Port);

    /// <summary>Available if the node was started with a certificate authority.</summary>
    public string EncryptedUri => $"amqps://pipeline:{Password}@localhost:{_encrypted}/%2F";

    /// <summary>Available if the node was started with the management plugin.</summary>
    public string ManagementUrl => $"http://127.0.0.1:{_management}";

    static string SharedSettings => Path.Combine(Repository.Root, "compose", "rabbitmq");

    /// <summary>The URI for a port that leads to the node, such as a proxy's.</summary>
    public static string UriAt(int port) =>
        new UriBuilder("amqp", "127.0.0.1", port) { UserName = "pipeline", Password = Password } + "%2F";

    public static void SkipIfMissing() =>
        Assert.SkipUnless(
            File.Exists($"{Programs}/rabbitmq-server"),
            "These tests start RabbitMQ: apt-get install rabbitmq-server"
        );

    /// <param name="authority">Signs the certificate for <see cref="EncryptedUri"/>.</param>
    public static async Task<OwnRabbit> StartAsync(
        bool withManagement = false,
        TestCertificateAuthority? authority = null,
        string settings = ""
    )
    {
        SkipIfMissing();
        var rabbit = new OwnRabbit();
        try
        {
            await rabbit.ConfigureAsync(withManagement, authority, settings);
            await rabbit.EnsureRunningAsync();
            return rabbit;
        }
        catch
        {
            await rabbit.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the node with its data, unless it is running, and waits until a client can connect.</summary>
    public async Task EnsureRunningAsync()
    {
        // If epmd isn't listening yet, Erlang starts one that outlives the test.
        await _epmd.EnsureRunningAsync(
            "epmd",
            ["epmd", "-address", "127.0.0.1", "-port", $"{_epmd.Port}"],
            _epmd.IsListeningAsync
        );
        await _server.EnsureRunningAsync("RabbitMQ", Command("rabbitmq-server"), async () =>
        {
            try
            {
                await using var connection = await ConnectAsync();
                return true;
            }
            catch (BrokerUnreachableException)
            {
                return false;
            }
        });
    }

    public Task<IConnection> ConnectAsync() =>
        new ConnectionFactory { Uri = new Uri(Uri), AutomaticRecoveryEnabled = false }.CreateConnectionAsync();

    /// <summary>Runs rabbitmqctl. It starts an Erlang VM, so use it only for what AMQP can't do.</summary>
    public Task ControlAsync(params string[] arguments) =>
        OwnProcess.RunAsync([.. Command("rabbitmqctl"), .. arguments]);

    public Task KillAsync() => StopAsync(OwnProcess.SigKill);

    public Task StopAsync(int signal = OwnProcess.SigTerm) => _server.StopAsync(signal);

    /// <summary>SIGSTOP and SIGCONT.</summary>
    public void Signal(int signal) => _server.Signal(signal);

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _epmd.DisposeAsync();
    }

    async Task ConfigureAsync(bool withManagement, TestCertificateAuthority? authority, string extraSettings)
    {
        var settings = await File.ReadAllTextAsync($"{SharedSettings}/rabbitmq.conf");
        settings += $"\ndefault_user = pipeline\ndefault_pass = {Password}\n{extraSettings}\n";
        if (withManagement)
            settings += $"management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = {_management}\n";
        if (authority is not null)
        {
            var (certificate, key) = authority.IssueCertificate();
            settings += $"""
                listeners.ssl.1 = 127.0.0.1:{_encrypted}
                ssl_options.certfile = {await _server.WriteAsync("server.pem", certificate)}
                ssl_options.keyfile = {await _server.WriteAsync("server.key", key)}

                """;
        }
        await _server.WriteAsync("rabbitmq.conf", settings);
        await _server.WriteAsync("enabled_plugins", withManagement ? "[rabbitmq_management].\n" : "[].\n");
    }

    string[] Command(string program) =>
        [
            "env",
            $"HOME={_server.Folder}",
            $"ERL_EPMD_PORT={_epmd.Port}",
            "ERL_EPMD_ADDRESS=127.0.0.1",
            // Makes the script replace itself with the server, so that signals reach the server.
            "RUNNING_UNDER_SYSTEMD=true",
            $"RABBITMQ_NODENAME=t{_server.Port}@localhost",
            "RABBITMQ_NODE_IP_ADDRESS=127.0.0.1",
            $"RABBITMQ_NODE_PORT={_server.Port}",
            $"RABBITMQ_DIST_PORT={_distribution}",
            $"RABBITMQ_MNESIA_BASE={_server.Folder}/mnesia",
            $"RABBITMQ_LOG_BASE={_server.Folder}/log",
            "RABBITMQ_LOGS=-",
            $"RABBITMQ_PID_FILE={_server.Folder}/pid",
            $"RABBITMQ_CONFIG_FILE={_server.Folder}/rabbitmq.conf",
            $"RABBITMQ_ADVANCED_CONFIG_FILE={SharedSettings}/advanced.config",
            $"RABBITMQ_ENABLED_PLUGINS_FILE={_server.Folder}/enabled_plugins",
            "RABBITMQ_CONF_ENV_FILE=/dev/null",
            $"RABBITMQ_FEATURE_FLAGS_FILE={_server.Folder}/feature_flags",
            $"RABBITMQ_GENERATED_CONFIG_DIR={_server.Folder}/generated",
            // Replaces the default arguments, which pin the schedulers to cores.
            $"RABBITMQ_SERVER_ERL_ARGS={Schedulers}",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=-kernel inet_dist_use_interface {127,0,0,1}",
            $"RABBITMQ_CTL_ERL_ARGS={Schedulers}",
            $"{Programs}/{program}",
        ];
}
