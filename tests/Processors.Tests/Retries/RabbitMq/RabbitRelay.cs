using System.Net;
using System.Net.Sockets;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

/// <summary>
/// A TCP proxy between a client and a server. After <see cref="Hold"/>, it discards all bytes, like a hanging network.
/// </summary>
sealed class RabbitRelay : IAsyncDisposable
{
    readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    readonly CancellationTokenSource _end = new();
    readonly Uri _target;
    readonly System.Collections.Concurrent.ConcurrentBag<TcpClient> _open = [];
    volatile bool _held;

    public RabbitRelay(Uri target)
    {
        _target = target;
        _listener.Start();
        Uri = new UriBuilder(target)
        {
            Host = "127.0.0.1",
            Port = ((IPEndPoint)_listener.LocalEndpoint).Port,
        }.Uri.ToString();
        _ = AcceptAsync();
    }

    public string Uri { get; }

    /// <summary>The number of connections accepted so far.</summary>
    public int Connections { get; private set; }

    public void Hold() => _held = true;

    /// <summary>Forwards bytes again. Discarded bytes stay lost.</summary>
    public void Resume() => _held = false;

    /// <summary>Closes all open connections. New ones are still accepted.</summary>
    public void Cut()
    {
        while (_open.TryTake(out var client))
            client.Dispose();
    }

    async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var client = await _listener.AcceptTcpClientAsync(_end.Token);
                Connections++;
                var server = new TcpClient();
                await server.ConnectAsync(_target.Host, _target.Port, _end.Token);
                _open.Add(client);
                _open.Add(server);
                _ = ForwardAsync(client, server);
                _ = ForwardAsync(server, client);
            }
        }
        catch (Exception) when (_end.IsCancellationRequested)
        {
            // The test is over.
        }
    }

    async Task ForwardAsync(TcpClient from, TcpClient to)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.GetStream().ReadAsync(buffer, _end.Token) is > 0 and var read)
                if (!_held)
                    await to.GetStream().WriteAsync(buffer.AsMemory(0, read), _end.Token);
        }
        catch (Exception)
        {
            // One side closed the connection, so close the other side too.
        }
        from.Dispose();
        to.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        _listener.Dispose();
        _end.Dispose();
    }
}
