using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Options;
using Pipeline.Analysis.Gateway;
using Pipeline.Operations.Discovery;

namespace Pipeline.Unit.Tests.Analysis.Gateway;

/// <summary>Which engines get a request after failures. Each engine is a listener that counts its requests.</summary>
public sealed class EnginePoolTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("")]
    [InlineData("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")]
    public async Task A_request_that_crashes_an_engine_is_retried_only_once(string response)
    {
        using var engines = new Listeners(4, response);
        using var pool = engines.Pool();
        using var last = await pool.SendAsync("analysis/analyze", "{}"u8.ToArray(), "default", Cancellation);
        Assert.Equal(response.Length == 0 ? null : HttpStatusCode.ServiceUnavailable, last?.StatusCode);
        Assert.Equal(2, engines.Requests);
        Assert.All(pool.States, s => Assert.Equal(0, s.Pending));
    }

    [Fact]
    public async Task A_request_tries_every_engine_while_they_are_full()
    {
        using var engines = new Listeners(
            4,
            "HTTP/1.1 429 Too Many Requests\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
        );
        using var pool = engines.Pool();
        using var last = await pool.SendAsync("analysis/analyze", "{}"u8.ToArray(), "default", Cancellation);
        Assert.Equal((HttpStatusCode.TooManyRequests, 4), (last!.StatusCode, engines.Requests));
    }

    [Fact]
    public async Task Unreachable_engines_are_skipped()
    {
        using var unreachable = new Listeners(3, "");
        using var reachable = new Listeners(1, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}");
        unreachable.Close();
        using var pool = Listeners.Pool([.. unreachable.Addresses, .. reachable.Addresses]);
        for (var i = 0; i < 4; i++)
            using (var response = await pool.SendAsync("analysis/analyze", "{}"u8.ToArray(), "default", Cancellation))
                Assert.Equal(HttpStatusCode.OK, response!.StatusCode);
        Assert.Equal(4, reachable.Requests);
        Assert.Null(pool.States[^1].LastError);
    }

    /// <summary>Each listener reads a request and sends a fixed response, or just closes the connection.</summary>
    sealed class Listeners : IDisposable
    {
        readonly List<TcpListener> _listeners;
        int _requests;

        public Listeners(int count, string response)
        {
            _listeners = [.. Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
            foreach (var listener in _listeners)
            {
                listener.Start();
                _ = AcceptAsync(listener, System.Text.Encoding.ASCII.GetBytes(response));
            }
            Addresses = [.. _listeners.Select(l => $"http://{l.LocalEndpoint}")];
        }

        public string[] Addresses { get; }

        public int Requests => Volatile.Read(ref _requests);

        public EnginePool Pool() => Pool(Addresses);

        public static EnginePool Pool(string[] addresses) =>
            new(
                Options.Create(new EngineOptions { Engines = [.. addresses] }),
                new EngineDirectory(addresses, new(), TimeProvider.System)
            );

        async Task AcceptAsync(TcpListener listener, byte[] response)
        {
            try
            {
                while (true)
                {
                    using var client = await listener.AcceptTcpClientAsync();
                    Interlocked.Increment(ref _requests);
                    var buffer = new byte[4096];
                    // The headers and the two bytes of the body may arrive separately.
                    for (var text = ""; !text.EndsWith("{}", StringComparison.Ordinal); )
                        text += System.Text.Encoding.ASCII.GetString(
                            buffer,
                            0,
                            await client.GetStream().ReadAsync(buffer)
                        );
                    await client.GetStream().WriteAsync(response);
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException or IOException)
            {
                // The listener was closed.
            }
        }

        public void Close() => _listeners.ForEach(l => l.Stop());

        public void Dispose() => Close();
    }
}
