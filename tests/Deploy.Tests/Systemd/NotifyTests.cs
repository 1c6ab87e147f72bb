using System.Net;
using System.Net.Sockets;
using System.Text;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Systemd;

/// <summary>The hosts' side of <c>Type=notify</c>, with a socket like the one that systemd offers.</summary>
[Release]
public sealed class NotifyTests : IDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("notify");
    readonly Socket _systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    public NotifyTests() => _systemd.Bind(new UnixDomainSocketEndPoint(SocketPath));

    string SocketPath => Path.Combine(_folder.FullName, "socket");

    [Theory]
    [InlineData("ingest")]
    [InlineData("process", "--roles=events-postgres")]
    [InlineData("all", "--roles=events-postgres", "--processors-urls=http://127.0.0.1:0")]
    public async Task A_process_reports_once_that_it_is_ready_and_once_that_it_stops(params string[] arguments)
    {
        await using var host = Start(SocketPath, arguments);

        Assert.Equal("READY=1", await ReceiveAsync());
        Assert.Equal(0, await host.StopAsync(Timeout));

        Assert.Equal(["STOPPING=1"], await RemainingAsync());
        // The default log format is unchanged.
        Assert.Contains("info: Microsoft.Hosting.Lifetime", host.Output);
    }

    [Fact]
    public async Task A_process_is_not_ready_if_one_of_its_hosts_cannot_listen()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        await using var host = Start(
            SocketPath,
            ["all", "--roles=events-postgres", $"--processors-urls=http://{taken.LocalEndpoint}"]
        );

        Assert.NotEqual(0, await host.WaitForExitAsync(Timeout));

        Assert.Equal(["STOPPING=1"], await RemainingAsync());
    }

    [Fact]
    public async Task A_missing_socket_is_only_a_warning()
    {
        await using var host = Start(SocketPath + "-missing", ["ingest"]);

        await host.WaitForLogAsync("cannot send READY=1", Timeout);

        Assert.Equal(0, await host.StopAsync(Timeout));
    }

    /// <summary>The hosts listen even though their servers are unavailable.</summary>
    static HostProcess Start(string socket, string[] arguments) =>
        new(
            "Cli",
            new Dictionary<string, string>
            {
                ["NOTIFY_SOCKET"] = socket,
                ["Pipeline__Kafka__BootstrapServers"] = "127.0.0.1:1",
                ["Pipeline__Postgres__ConnectionString"] = "Host=127.0.0.1;Port=1",
            },
            arguments
        );

    async Task<string> ReceiveAsync()
    {
        var buffer = new byte[256];
        using var deadline = new CancellationTokenSource(Timeout);
        return Encoding.UTF8.GetString(buffer, 0, await _systemd.ReceiveAsync(buffer, deadline.Token));
    }

    async Task<List<string>> RemainingAsync()
    {
        List<string> messages = [];
        while (_systemd.Available > 0)
            messages.Add(await ReceiveAsync());
        return messages;
    }

    public void Dispose()
    {
        _systemd.Dispose();
        _folder.Delete(recursive: true);
    }
}
