using System.Net.Http.Headers;
using Pipeline.Contracts.Tls;

namespace Pipeline.Sinks.Influx;

/// <summary>A connection pool for InfluxDB, with the configured address, credentials, CA and timeout.</summary>
sealed class InfluxConnection : IDisposable
{
    /// <summary>The result of <see cref="PingAsync"/> for InfluxDB 3.</summary>
    public const int Version3 = 3;

    const int MaxErrorLength = 500;

    /// <summary>Lazy, because loading the client library would slow down the start of a host.</summary>
    readonly Lazy<InfluxV2Api> _v2;

    public InfluxConnection(InfluxOptions options, TimeSpan timeout, int maxConnections = int.MaxValue)
    {
        // The handler drops the Authorization header when it follows a redirect.
        var handler = new SocketsHttpHandler
        {
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            ConnectTimeout = TimeSpan.FromSeconds(5),
            MaxConnectionsPerServer = maxConnections,
            SslOptions = { RemoteCertificateValidationCallback = options.CreateCertificateValidator() },
        };
        Http = new HttpClient(new ConnectErrors(handler)) { BaseAddress = options.Url, Timeout = timeout };
        if (options.Token.Length > 0)
            Http.DefaultRequestHeaders.Authorization =
                options.Api == InfluxApi.V2
                    ? new AuthenticationHeaderValue("Token", options.Token)
                    : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(options.Token)));
        _v2 = new(() => new InfluxV2Api(options, this));
    }

    public HttpClient Http { get; }

    public InfluxV2Api V2 => _v2.Value;

    /// <returns>A successful response with its body buffered.</returns>
    /// <exception cref="InfluxUnavailableException">
    /// The request failed or timed out. If InfluxDB responded, the message starts with the status code.
    /// </exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            var response = await Http.SendAsync(request, cancellationToken);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
            {
                var body = Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(cancellationToken));
                throw new InfluxUnavailableException($"{(int)response.StatusCode} {Truncate(body)}")
                {
                    Status = response.StatusCode,
                };
            }
        }
        catch (HttpRequestException e)
        {
            throw new InfluxUnavailableException(Reason.Of(e), e);
        }
        catch (TaskCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw InfluxUnavailableException.TimedOut(e);
        }
    }

    /// <inheritdoc cref="SendAsync"/>
    /// <returns>The body of a successful response.</returns>
    public async Task<byte[]> ReadAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using (request)
        using (var response = await SendAsync(request, cancellationToken))
            return await response.Content.ReadAsByteArrayAsync(cancellationToken);
    }

    /// <returns>The major version, or null if the response doesn't name it.</returns>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public async Task<int?> PingAsync(CancellationToken cancellationToken) =>
        await ReadVersionAsync(cancellationToken) is [>= '1' and <= '9' and var major, '.', ..] ? major - '0' : null;

    /// <summary>Calls <c>/ping</c>, which InfluxDB 1, 2 and 3 all have.</summary>
    /// <returns>The version, such as 2.7.12, or null if the response doesn't include it.</returns>
    public async Task<string?> ReadVersionAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "ping");
            using var response = await SendAsync(request, cancellationToken);
            response.Headers.TryGetValues("X-Influxdb-Version", out var values);
            return values?.First().TrimStart('v') is { Length: > 0 } version ? version : null;
        }
        catch (InfluxUnavailableException e) when (e.Status is { } status)
        {
            throw new InfluxUnavailableException($"GET /ping returned status {(int)status}.", e);
        }
    }

    /// <summary>Shortens a response for an error message, without splitting a surrogate pair.</summary>
    public static ReadOnlySpan<char> Truncate(string text)
    {
        var length = Math.Min(text.Length, MaxErrorLength);
        return text.AsSpan(0, length > 0 && char.IsHighSurrogate(text[length - 1]) ? length - 1 : length);
    }

    public void Dispose()
    {
        if (_v2.IsValueCreated)
            V2.Dispose();
        Http.Dispose();
    }
}
