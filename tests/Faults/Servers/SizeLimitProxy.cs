using System.Net;

namespace Pipeline.Faults.Servers;

/// <summary>
/// A proxy in front of InfluxDB that returns 413 for writes above a size, like a load balancer with a body limit.
/// </summary>
sealed class SizeLimitProxy : IAsyncDisposable
{
    readonly HttpListener _listener = new();
    readonly HttpClient _http;
    readonly int _bytesMax;
    readonly Task _serving;
    int _rejected;

    public SizeLimitProxy(Uri upstream, int bytesMax)
    {
        (_http, _bytesMax) = (new HttpClient { BaseAddress = upstream }, bytesMax);
        Url = new Uri($"http://127.0.0.1:{Ports.Free()}/");
        _listener.Prefixes.Add(Url.ToString());
        _listener.Start();
        _serving = Task.Run(ServeAsync);
    }

    public Uri Url { get; }

    /// <summary>Whether the limit is enforced.</summary>
    public bool IsOn { get; set; }

    public int Rejected => _rejected;

    async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            try
            {
                var context = await _listener.GetContextAsync();
                _ = HandleAsync(context);
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    async Task HandleAsync(HttpListenerContext context)
    {
        try
        {
            using var body = new MemoryStream();
            await context.Request.InputStream.CopyToAsync(body);
            var status = 413;
            if (!IsOn || body.Length <= _bytesMax)
                status = await ForwardAsync(context.Request, body.ToArray());
            else
                Interlocked.Increment(ref _rejected);
            context.Response.StatusCode = status;
            context.Response.Close();
        }
        catch (Exception e)
            when (e is HttpListenerException or HttpRequestException or ObjectDisposedException or IOException)
        {
            context.Response.Abort();
        }
    }

    async Task<int> ForwardAsync(HttpListenerRequest request, byte[] body)
    {
        using var forwarded = new HttpRequestMessage(new HttpMethod(request.HttpMethod), request.RawUrl)
        {
            Content = body.Length > 0 ? new ByteArrayContent(body) : null,
        };
        if (request.Headers["Authorization"] is { } authorization)
            forwarded.Headers.TryAddWithoutValidation("Authorization", authorization);
        using var response = await _http.SendAsync(forwarded);
        return (int)response.StatusCode;
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        await _serving;
        _http.Dispose();
    }
}
