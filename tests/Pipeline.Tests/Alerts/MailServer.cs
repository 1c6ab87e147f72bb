using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Pipeline.Pipeline.Tests.Alerts;

/// <summary>A loopback SMTP server that accepts and records every message, with its envelope.</summary>
sealed class MailServer : IAsyncDisposable
{
    readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    readonly ConcurrentQueue<string> _messages = new();
    readonly CancellationTokenSource _stopping = new();
    readonly Task _receiving;

    public MailServer()
    {
        _listener.Start();
        _receiving = ReceiveAsync(_stopping.Token);
    }

    public string Address => $"{_listener.LocalEndpoint}";

    public string? Find(string text) => _messages.FirstOrDefault(m => m.Contains(text, StringComparison.Ordinal));

    async Task ReceiveAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync(cancellationToken);
            using var reader = new StreamReader(client.GetStream());
            var (message, isInData) = (new StringBuilder(), false);
            await ReplyAsync("220 localhost");
            while (await reader.ReadLineAsync(cancellationToken) is { } line)
            {
                message.Append(line).Append('\n');
                if (isInData && line != ".")
                    continue;
                if (isInData)
                    _messages.Enqueue($"{message}");
                isInData = line == "DATA";
                await ReplyAsync(
                    isInData ? "354 Go on"
                    : line == "QUIT" ? "221 Bye"
                    : "250 OK"
                );
            }

            ValueTask ReplyAsync(string reply) =>
                client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{reply}\r\n"), cancellationToken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopping.Dispose();
    }
}
