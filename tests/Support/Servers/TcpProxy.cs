using System.Net;
using System.Net.Sockets;

namespace Pipeline.Support;

/// <summary>
/// A TCP proxy between a host and a server. While it is paused, it accepts connections but forwards nothing, which
/// simulates a server that hangs.
/// </summary>
public sealed class TcpProxy : IAsyncDisposable
{
    readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    readonly CancellationTokenSource _stopping = new();
    readonly string _host;
    volatile int _port;
    readonly Task _accepting;
    volatile TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously),
        _responsesOpen = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TcpProxy(string host, int port)
    {
        (_host, _port) = (host, port);
        _open.SetResult();
        _responsesOpen.SetResult();
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Starts a proxy in front of the server, and returns it with its URI.</summary>
    public static (TcpProxy Relay, string Uri) InFrontOf(string uri)
    {
        var given = new Uri(uri);
        var relay = new TcpProxy(given.Host, given.Port > 0 ? given.Port : 5432);
        return (relay, $"{given.Scheme}://{given.UserInfo}@127.0.0.1:{relay.Port}{given.PathAndQuery}");
    }

    /// <summary>Inspects the bytes that the client sends, and can change them.</summary>
    public Action<Memory<byte>>? OnRequest { get; init; }

    /// <summary>Inspects the bytes that the server sends, and can change them.</summary>
    public Action<Memory<byte>>? OnResponse { get; init; }

    /// <summary>Sends new connections to another port, as after a failover. Open connections are unaffected.</summary>
    public void RedirectTo(int port) => _port = port;

    /// <summary>Resumes forwarding, starting with the data that was held back.</summary>
    public void Resume()
    {
        _open.TrySetResult();
        _responsesOpen.TrySetResult();
    }

    public void Pause() => _open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Holds back responses. Requests still reach the server.</summary>
    public void PauseResponses() =>
        _responsesOpen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    async Task AcceptAsync()
    {
        while (!_stopping.IsCancellationRequested)
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(_stopping.Token));
    }

    async Task ForwardAsync(TcpClient accepted)
    {
        using var from = accepted;
        using var to = new TcpClient();
        try
        {
            await _open.Task.WaitAsync(_stopping.Token);
            await to.ConnectAsync(_host, _port, _stopping.Token);
            var (client, server) = (from.GetStream(), to.GetStream());
            await Task.WhenAny(
                CopyAsync(client, server, OnRequest),
                CopyAsync(server, client, OnResponse, isResponse: true)
            );
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // Either side can close the connection at any time.
        }
    }

    async Task CopyAsync(NetworkStream from, NetworkStream to, Action<Memory<byte>>? change, bool isResponse = false)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReadAsync(buffer, _stopping.Token) is > 0 and var read)
        {
            await _open.Task.WaitAsync(_stopping.Token);
            if (isResponse)
                await _responsesOpen.Task.WaitAsync(_stopping.Token);
            change?.Invoke(buffer.AsMemory(0, read));
            await to.WriteAsync(buffer.AsMemory(0, read), _stopping.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _listener.Stop();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopping.Dispose();
    }
}
