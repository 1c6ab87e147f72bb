using System.Net.Http.Headers;
using Pipeline.Hosting.Health;
using Pipeline.Operations.Health;
using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.Servers;

/// <summary>Reads each RabbitMQ node's version and free disk space from the optional management API.</summary>
sealed class RabbitMqStateReader(RabbitMqOptions options, RabbitMqPublisher? publisher = null)
    : IServerStateReader,
        IDisposable
{
    /// <summary>The first version whose quorum queues support at-least-once dead-lettering and message TTL.</summary>
    const string MinVersion = "3.10";

    /// <summary>The smallest frame size that fits typical error messages.</summary>
    const int MinFrameBytes = 16 * 1024;

    readonly HttpClient _http = new(
        new ConnectErrors(
            new SocketsHttpHandler
            {
                SslOptions = { RemoteCertificateValidationCallback = options.CreateCertificateValidator() },
            }
        )
    );

    public string Server => Dependencies.RabbitMq;

    public async Task<IReadOnlyList<ServerState>> ReadAsync(CancellationToken cancellationToken)
    {
        if (options.ManagementUrl.Length == 0)
            return [new ServerState(Server, new Uri(options.Uri).Authority, Settings: [.. CheckSettings()])];
        var version = (string?)(await GetAsync("overview", cancellationToken))["rabbitmq_version"];
        return
        [
            .. (await GetAsync("nodes", cancellationToken))
                .AsArray()
                .Select(
                    (n, i) =>
                        new ServerState(
                            Server,
                            (string?)n!["name"],
                            version,
                            MinVersion,
                            // A node that is down reports no disk statistics.
                            FreeBytes: (long?)n["disk_free"],
                            FreeBytesMin: (long?)n["disk_free_limit"],
                            Problem: (bool?)n["running"] == false ? "the node is not running" : null,
                            Settings: i == 0 ? [.. CheckSettings()] : null
                        )
                ),
        ];
    }

    IEnumerable<SettingProblem> CheckSettings()
    {
        if (publisher?.FrameBytes is < MinFrameBytes and var frameBytes)
            yield return new(
                $"frame_max is {frameBytes}, so long error messages of jobs and notifications are shortened",
                "set frame_max = 131072",
                IsNote: true
            );
        if (publisher?.SizeLimit.Bytes is { } bytes)
            yield return new(
                $"max_message_size is {bytes}, so larger jobs can't be queued, and larger dead letters are published without a body",
                "set max_message_size above the topics' max.message.bytes",
                IsNote: true
            );
    }

    async Task<JsonNode> GetAsync(string path, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{options.ManagementUrl.TrimEnd('/')}/api/{path}");
        var credentials = Uri.UnescapeDataString(new Uri(options.Uri).UserInfo);
        request.Headers.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials.Length > 0 ? credentials : "guest:guest"))
        );
        using var response = await _http.SendAsync(request, cancellationToken);
        return response.IsSuccessStatusCode
            ? JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))!
            : throw new HttpRequestException($"the management API returned HTTP {(int)response.StatusCode}");
    }

    public void Dispose() => _http.Dispose();
}
