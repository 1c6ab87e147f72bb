using System.Net;
using System.Net.Http.Headers;
using Pipeline.Contracts.Tls;
using Pipeline.Features.People.Names;
using Pipeline.Hosting.Resilience;
using Polly;
using Polly.Retry;

namespace Pipeline.Features.Connectors.Tools;

/// <summary>Returns the header <c>Authorization</c> for the next request.</summary>
/// <param name="wasRejected">Whether the last header got a 401, so that it must be renewed.</param>
delegate ValueTask<AuthenticationHeaderValue> Authorizer(bool wasRejected, CancellationToken cancellationToken);

/// <summary>
/// Sends requests to one installation of a tool and to no other origin, so that its token can't leak. It retries
/// temporary failures, so a request must be safe to repeat.
/// </summary>
/// <param name="address">Ends with a slash.</param>
/// <param name="token">Only used to remove it from error messages.</param>
sealed class ToolHttp(ToolKind tool, Uri address, string token, TimeProvider clock)
{
    public const int JsonBytesMax = 64 << 20;

    const int FailuresMax = 5,
        RateLimitsMax = 10,
        RedirectsMax = 5;

    /// <summary>A longer <c>Retry-After</c> ends the sync, and the next one starts after that time.</summary>
    static readonly TimeSpan RetryAfterMax = TimeSpan.FromMinutes(2);

    static readonly TimeSpan JsonTimeout = TimeSpan.FromMinutes(2),
        DownloadTimeout = TimeSpan.FromMinutes(30);

    static readonly JsonSerializerOptions DeepNesting = new() { MaxDepth = 512 };

    /// <summary>It uses the system's certificate authorities, and the proxy in <c>HTTPS_PROXY</c>.</summary>
    static readonly HttpClient Client = new(
        new ConnectErrors(
            new SocketsHttpHandler
            {
                AllowAutoRedirect = false,
                UseCookies = false,
                ActivityHeadersPropagator = null,
                AutomaticDecompression = DecompressionMethods.All,
                ConnectTimeout = TimeSpan.FromSeconds(10),
                PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            }
        )
    )
    {
        Timeout = Timeout.InfiniteTimeSpan,
        DefaultRequestHeaders = { { "User-Agent", "Pipeline" } },
    };

    /// <summary>Set by the tool's client. After a 401, the request is sent once more if it returns a new object.</summary>
    public Authorizer? Authorize { get; set; }

    /// <summary>The tool's clock at the last response, to about a second. Null if it sent no <c>Date</c>.</summary>
    public DateTimeOffset? ToolTime { get; private set; }

    /// <summary>The number of requests so far, including retries.</summary>
    public int Requests { get; private set; }

    /// <inheritdoc cref="SendAsync"/>
    public Task<ToolResponse> GetAsync(string url, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, url, null, cancellationToken);

    /// <summary>
    /// For a caller that makes its request smaller after a failure. A broken connection isn't retried, and neither is a
    /// 5xx without <c>Retry-After</c>.
    /// </summary>
    public Task<ToolResponse> GetOrFailFastAsync(string url, CancellationToken cancellationToken) =>
        RetryAsync(new Call(HttpMethod.Get, Resolve(url), null, Authorize, null, FailsFast: true), cancellationToken);

    /// <param name="url">
    /// A path such as <c>api/users/</c>, or a URL from a response. Of such a URL, only the path and the query are used,
    /// because a tool behind a proxy often doesn't know its own address.
    /// </param>
    /// <param name="body">It is sent as JSON.</param>
    /// <exception cref="ToolException">No response, 429 or 5xx after all retries, or a redirect elsewhere.</exception>
    public Task<ToolResponse> SendAsync(
        HttpMethod method,
        string url,
        object? body,
        CancellationToken cancellationToken
    ) => RetryAsync(new Call(method, Resolve(url), body, Authorize, null), cancellationToken);

    /// <summary>Posts for an <see cref="Authorizer"/>. If it fails, the request that needed the token is retried.</summary>
    public async Task<ToolResponse> LogInAsync(string url, object body, CancellationToken cancellationToken)
    {
        try
        {
            return await AttemptAsync(new Call(HttpMethod.Post, Resolve(url), body, null, null), cancellationToken);
        }
        catch (ToolException e)
            when (e
                    is {
                        Code: ToolException.Unreachable or ToolException.Failed or ToolException.TimedOut,
                        RetryAfter: null
                    }
            )
        {
            // A smaller page wouldn't help, so a request that fails fast must not take this for its own failure.
            throw new ToolException(e.Code, e.Message, TimeSpan.Zero);
        }
    }

    /// <param name="read">
    /// Reads the body of a successful response and must limit its size. It is called again if the connection breaks.
    /// </param>
    public Task<ToolResponse> DownloadAsync(
        string url,
        Func<Stream, CancellationToken, Task> read,
        CancellationToken cancellationToken
    ) => RetryAsync(new Call(HttpMethod.Get, Resolve(url), null, Authorize, read), cancellationToken);

    Uri Resolve(string url) =>
        Uri.TryCreate(address, url, out var full)
        && Uri.TryCreate(address.GetLeftPart(UriPartial.Authority) + full.PathAndQuery, UriKind.Absolute, out var own)
        && IsOwnOrigin(own)
            ? own
            : throw new ToolException(ToolException.UnexpectedResponse, $"{tool.Title} returned an invalid URL.");

    bool IsOwnOrigin(Uri url) => (url.Scheme, url.IdnHost, url.Port) == (address.Scheme, address.IdnHost, address.Port);

    async Task<ToolResponse> RetryAsync(Call call, CancellationToken cancellationToken)
    {
        var (failures, rateLimits) = (0, 0);
        var retry = new RetryStrategyOptions
        {
            MaxRetryAttempts = FailuresMax + RateLimitsMax,
            ShouldHandle = attempt => new(attempt.Outcome.Exception is ToolException e && ShouldRetry(e)),
            DelayGenerator = attempt =>
                new(
                    new[]
                    {
                        Backoff.After(attempt.AttemptNumber + 2),
                        (attempt.Outcome.Exception as ToolException)?.RetryAfter,
                    }.Max()
                ),
        };
        return await new ResiliencePipelineBuilder { TimeProvider = clock }
            .AddRetry(retry)
            .Build()
            .ExecuteAsync(async token => await AttemptAsync(call, token), cancellationToken);

        bool ShouldRetry(ToolException e) =>
            e.Code switch
            {
                _ when e.RetryAfter > RetryAfterMax => false,
                ToolException.RateLimited => ++rateLimits < RateLimitsMax,
                ToolException.Unreachable or ToolException.Failed => ++failures < FailuresMax
                    && (!call.FailsFast || e.RetryAfter is not null),
                _ => false,
            };
    }

    /// <summary>Follows redirects, and renews a rejected token once.</summary>
    async Task<ToolResponse> AttemptAsync(Call call, CancellationToken cancellationToken)
    {
        var (redirects, isRenewed) = (0, false);
        while (true)
        {
            var header = call.Authorize is null ? null : await call.Authorize(false, cancellationToken);
            var (response, headers) = await SendOnceAsync(call, header, cancellationToken);
            if (response.Status is 429 or >= 500)
                throw response.ToError(
                    headers.RetryAfter?.Delta ?? headers.RetryAfter?.Date - (ToolTime ?? clock.GetUtcNow())
                );
            if (response.Status is >= 300 and < 400 && headers.Location is { } location && ++redirects <= RedirectsMax)
                call = call with { Url = Follow(call.Url, location) };
            else if (
                response.Status == 401
                && call.Authorize is not null
                && !isRenewed
                && !ReferenceEquals(await call.Authorize(true, cancellationToken), header)
            )
                isRenewed = true;
            else
                return response;
        }
    }

    Uri Follow(Uri from, Uri location)
    {
        if (Uri.TryCreate(from, location, out var target) && IsOwnOrigin(target))
            return target;
        var shown = target?.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);
        throw new ToolException(
            ToolException.Redirected,
            $"{address} redirects to {Clean(shown ?? "an invalid address")}. Pipeline doesn't send the token there. "
                + $"If that is the address of {tool.Title}, use it as the connector's URL."
        );
    }

    async Task<(ToolResponse, HttpResponseHeaders)> SendOnceAsync(
        Call call,
        AuthenticationHeaderValue? authorization,
        CancellationToken cancellationToken
    )
    {
        Requests++;
        var shown = Clean($"{call.Method} {address.GetLeftPart(UriPartial.Authority)}{call.Url.AbsolutePath}");
        var timeout = call.Read is null ? JsonTimeout : DownloadTimeout;
        using var deadline = new CancellationTokenSource(timeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        using var request = new HttpRequestMessage(call.Method, call.Url)
        {
            Headers = { Authorization = authorization },
        };
        try
        {
            if (call.Body is not null)
            {
                request.Content = JsonContent.Create(call.Body);
                // Django doesn't read a chunked body, so the length must be known.
                await request.Content.LoadIntoBufferAsync(either.Token);
            }
            using var response = await Client.SendAsync(
                request,
                HttpCompletionOption.ResponseHeadersRead,
                either.Token
            );
            ToolTime = response.Headers.Date ?? ToolTime;
            var json = default(JsonElement);
            if (call.Read is not null && response.IsSuccessStatusCode)
                await call.Read(await response.Content.ReadAsStreamAsync(either.Token), either.Token);
            else
                json = await ReadJsonAsync(response.Content, either.Token);
            var detail = response.IsSuccessStatusCode ? "" : Clean(DetailOf(json), authorization?.Parameter);
            return (new ToolResponse(tool, shown, (int)response.StatusCode, json, detail), response.Headers);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            throw new ToolException(ToolException.TooLarge, $"{shown} returned more than {JsonBytesMax >> 20} MB.");
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException or InvalidDataException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (deadline.IsCancellationRequested)
                throw new ToolException(
                    ToolException.TimedOut,
                    $"{shown} didn't finish within {timeout.TotalMinutes} minutes. Check the load on {tool.Title}."
                );
            var reason = ReasonOf(e);
            throw new ToolException(
                ToolException.Unreachable,
                $"{shown} failed: {Clean(reason, authorization?.Parameter)}. Check that Ingest can reach {tool.Title} "
                    + "at this address. In a container, localhost is the container itself."
            );
        }
    }

    /// <summary>.NET quotes the invalid part of a response, which may come from any server that Ingest can reach.</summary>
    static string ReasonOf(Exception e) =>
        ((e as HttpRequestException)?.HttpRequestError ?? (e as HttpIOException)?.HttpRequestError) switch
        {
            null when e is OperationCanceledException => "The connection timed out",
            null
            or HttpRequestError.NameResolutionError
            or HttpRequestError.ConnectionError
            or HttpRequestError.SecureConnectionError
            or HttpRequestError.ProxyTunnelError => Reason.Of(e).TrimEnd('.'),
            HttpRequestError.InvalidResponse => "The response isn't valid HTTP",
            _ => "The connection ended without a complete HTTP response",
        };

    static async Task<JsonElement> ReadJsonAsync(HttpContent content, CancellationToken cancellationToken)
    {
        await content.LoadIntoBufferAsync(JsonBytesMax, cancellationToken);
        try
        {
            var body = await content.ReadAsStreamAsync(cancellationToken);
            return await JsonSerializer.DeserializeAsync<JsonElement>(body, DeepNesting, cancellationToken);
        }
        catch (Exception e) when (e is JsonException or IndexOutOfRangeException)
        {
            // .NET 10 throws the second for some literals other than true, false and null.
            return default;
        }
    }

    /// <summary>No other part of a body is ever shown, because a body can contain passwords.</summary>
    static string DetailOf(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object
        && json.TryGetProperty("detail", out var detail)
        && detail.ValueKind == JsonValueKind.String
            ? detail.GetRawText()[1..^1]
            : "";

    string Clean(string text, string? credentials = null)
    {
        foreach (var secret in (string?[])[token, credentials])
            text = string.IsNullOrEmpty(secret) ? text : text.Replace(secret, "***", StringComparison.Ordinal);
        return DisplayName.Clean(text);
    }

    sealed record Call(
        HttpMethod Method,
        Uri Url,
        object? Body,
        Authorizer? Authorize,
        Func<Stream, CancellationToken, Task>? Read,
        bool FailsFast = false
    );
}
