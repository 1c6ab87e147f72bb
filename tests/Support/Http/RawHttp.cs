using System.Net.Sockets;
using System.Text;

namespace Pipeline.Support;

/// <summary>
/// Writes an HTTP/1.1 request directly to a socket, so that a test can stop in the middle of the body.
/// </summary>
public sealed class RawHttp : IDisposable
{
    readonly TcpClient _client = new();

    public static async Task<RawHttp> BeginAsync(Uri host, string path, string headers, ReadOnlyMemory<byte> body)
    {
        var raw = new RawHttp();
        await raw._client.ConnectAsync(host.Host, host.Port);
        await raw.SendAsync(
            Encoding.ASCII.GetBytes($"POST {path} HTTP/1.1\r\nHost: {host.Authority}\r\n{headers}\r\n\r\n")
        );
        await raw.SendAsync(body);
        return raw;
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes) => _client.GetStream().WriteAsync(bytes);

    /// <summary>Reads the response until it contains the text or the server closes the connection.</summary>
    public async Task<string> ReadAsync(string until)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var (text, buffer) = ("", new byte[4096]);
        try
        {
            for (
                int read;
                !text.Contains(until, StringComparison.Ordinal)
                    && (read = await _client.GetStream().ReadAsync(buffer, deadline.Token)) > 0;

            )
                text += Encoding.ASCII.GetString(buffer, 0, read);
        }
        catch (IOException e)
        {
            text += $"[{e.Message}]";
        }
        return text;
    }

    public void Dispose() => _client.Dispose();
}
