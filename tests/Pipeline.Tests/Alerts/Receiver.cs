using System.Collections.Concurrent;
using System.Net;

namespace Pipeline.Pipeline.Tests.Alerts;

/// <summary>A loopback web server that accepts and records every request.</summary>
sealed class Receiver : IAsyncDisposable
{
    readonly HttpListener _listener = new();
    readonly ConcurrentQueue<(string Path, string Body)> _received = new();
    readonly Task _receiving;

    public Receiver()
    {
        Url = $"http://127.0.0.1:{Ports.Free()}/";
        _listener.Prefixes.Add(Url);
        _listener.Start();
        _receiving = ReceiveAsync();
    }

    public string Url { get; }

    public bool Has(string path, string text) => Find(path, text) is not null;

    /// <summary>Returns the first body that was sent to the path and contains the text.</summary>
    public string? Find(string path, string text) =>
        _received.FirstOrDefault(r => r.Path == path && r.Body.Contains(text, StringComparison.Ordinal)).Body;

    async Task ReceiveAsync()
    {
        while (true)
        {
            HttpListenerContext context;
            try
            {
                context = await _listener.GetContextAsync();
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }
            using var body = new StreamReader(context.Request.InputStream);
            _received.Enqueue((context.Request.Url!.AbsolutePath, await body.ReadToEndAsync()));
            context.Response.Close("ok"u8.ToArray(), willBlock: false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        await _receiving;
    }
}
