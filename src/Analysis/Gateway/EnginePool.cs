using System.Net;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Engines;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Gateway;

/// <summary>An engine as <c>/health</c> shows it.</summary>
/// <param name="Pending">The number of requests that are waiting for its response.</param>
/// <param name="LastError">Why the engine is being avoided, or null if it isn't.</param>
sealed record EngineState(Uri Address, int Pending, string? LastError);

/// <param name="State">Null if the engine did not respond. <paramref name="Error"/> then says why.</param>
sealed record EngineResponse(Uri Address, int Pending, JsonElement? State, string? Error);

/// <summary>
/// Sends each request to the engine that the directory chooses. If that engine is unreachable, full or hung, the next
/// one is tried. If an engine fails in the middle of a request, the request is retried once. Retrying is safe because
/// an analysis has no side effects.
/// </summary>
sealed class EnginePool : IDisposable
{
    /// <summary>How many times a request may fail over from a hung engine.</summary>
    const int MaxFailovers = 2;

    static readonly TimeSpan StateTimeout = TimeSpan.FromSeconds(3);

    readonly IEngineDirectory _directory;
    readonly TimeSpan _avoidFor;
    readonly HttpClient _http;

    /// <param name="contextAccessor">Set if callers authenticate with keys.</param>
    public EnginePool(
        IOptions<EngineOptions> options,
        IEngineDirectory directory,
        IHttpContextAccessor? contextAccessor = null
    )
    {
        (_directory, _avoidFor) = (directory, options.Value.AvoidFor);
        Budget = new InFlightBytes(options.Value.InFlightBytesMax);
        // The engine enforces the request's own timeout. HttpClient's timeout only guards against a hung engine.
        var connections = new ConnectErrors(
            new SocketsHttpHandler
            {
                ConnectTimeout = options.Value.ConnectTimeout,
                AutomaticDecompression = DecompressionMethods.None,
                // After this time, a streamed body is sent anyway and can no longer go to another engine.
                Expect100ContinueTimeout = directory.HangDetectionTime + TimeSpan.FromSeconds(2),
                // A redirect would send the caller's key to an address that isn't a known engine.
                AllowAutoRedirect = false,
                Proxy = directory.Proxy,
                // Tenant names aren't limited to ASCII.
                RequestHeaderEncodingSelector = (_, _) => System.Text.Encoding.UTF8,
            }
        );
        _http = new HttpClient(
            contextAccessor is null ? connections : new CredentialForwarder(contextAccessor, connections)
        )
        {
            Timeout = options.Value.AnswerTimeout,
        };
    }

    public IReadOnlyList<EngineState> States =>
        [.. _directory.Engines.Select(e => new EngineState(e.Address, e.Pending, e.LastError))];

    /// <summary>The memory budget for analysis bodies. It is separate so that analyses can't delay events.</summary>
    public InFlightBytes Budget { get; }

    /// <inheritdoc cref="IEngineDirectory.IsConfiguredAsync"/>
    public Task<bool> IsConfiguredAsync(CancellationToken cancellationToken) =>
        _directory.IsConfiguredAsync(cancellationToken);

    /// <param name="path">Relative to the engine's address.</param>
    /// <param name="body">Null for GET.</param>
    /// <returns>The buffered response, or null if no engine responded. <see cref="States"/> then says why.</returns>
    public async Task<HttpResponseMessage?> SendAsync(
        string path,
        ReadOnlyMemory<byte>? body,
        string tenant,
        CancellationToken cancellationToken
    )
    {
        var (failures, failovers, rejection, tried) = (0, 0, (HttpResponseMessage?)null, new List<Engine>());
        var key = body is { } json ? new Lazy<ulong>(() => RequestKey.Compute(tenant, json.Span)) : null;
        while (ChooseNextEngine(tried, rejection, key) is { } engine)
        {
            var abandoned = engine.Abandoned;
            try
            {
                using var request = engine.NewRequest(body is null ? HttpMethod.Get : HttpMethod.Post, path);
                if (body is { } bytes)
                    request.Content = new ReadOnlyMemoryContent(bytes)
                    {
                        Headers = { ContentType = new("application/json") },
                    };
                var response = await AttemptAsync(engine, request, abandoned, cancellationToken);
                rejection?.Dispose();
                rejection = response;
                // After 429, another engine may have capacity. After 503, it may have the missing dependency or a
                // working Python worker, so the request is retried once.
                if (
                    response.StatusCode is not (HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable)
                    || (response.StatusCode == HttpStatusCode.ServiceUnavailable && ++failures > 1)
                )
                    return response;
            }
            catch (Exception e) when (IsEngineFailure(e, cancellationToken))
            {
                if (abandoned.IsCancellationRequested)
                {
                    // Limit failovers, because this request may be causing the hangs.
                    if (++failovers > MaxFailovers)
                        break;
                    // Engines that failed earlier may have recovered, so they can be tried again.
                    tried.RemoveAll(other => other != engine);
                    continue;
                }
                engine.RecordFailure(e.Message, _avoidFor);
                // A request that crashed one engine may crash the next, so retry only once after the body was sent.
                if (
                    e is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError }
                    && ++failures > 1
                )
                    break;
            }
        }
        return rejection;
    }

    /// <summary>
    /// Streams a body to the first engine that accepts it (Expect: 100-continue). Once part of it has been sent, no
    /// other engine can be tried.
    /// </summary>
    /// <returns>
    /// The buffered response, or null if no engine responded or the body could not be read. In the second case,
    /// <paramref name="body"/> has the error.
    /// </returns>
    public async Task<HttpResponseMessage?> StreamAsync(
        string path,
        StreamedBody body,
        CancellationToken cancellationToken
    )
    {
        var (rejection, tried) = ((HttpResponseMessage?)null, new List<Engine>());
        while (ChooseNextEngine(tried, rejection, key: null) is { } engine)
        {
            try
            {
                using var request = engine.NewRequest(HttpMethod.Post, path);
                (request.Content, request.Headers.ExpectContinue) = (body.Content, true);
                var response = await AttemptAsync(engine, request, engine.Abandoned, cancellationToken);
                rejection?.Dispose();
                rejection = response;
                if (
                    body.HasStarted
                    || response.StatusCode is not (HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable)
                )
                    return response;
            }
            catch (Exception e) when (IsEngineFailure(e, cancellationToken))
            {
                var isClientFailure = body.ClientFailure is not null || body.Rejection is not null;
                if (!isClientFailure)
                    engine.RecordFailure(e.Message, _avoidFor);
                if (isClientFailure || body.HasStarted)
                {
                    rejection?.Dispose();
                    return null;
                }
            }
        }
        return rejection;
    }

    /// <summary>
    /// Chooses an engine that hasn't been tried. After a rejection, hung engines are skipped, because returning the
    /// rejection is better than waiting for them.
    /// </summary>
    Engine? ChooseNextEngine(List<Engine> tried, HttpResponseMessage? rejection, Lazy<ulong>? key)
    {
        var next = _directory.Choose(
            e => !tried.Contains(e) && (rejection is null || e.Health != EngineHealth.Hung),
            key
        );
        if (next is not null)
            tried.Add(next);
        return next;
    }

    /// <summary>Buffers the whole response, so that the request can be retried if the engine crashes midway.</summary>
    async Task<HttpResponseMessage> AttemptAsync(
        Engine engine,
        HttpRequestMessage request,
        CancellationToken abandoned,
        CancellationToken cancellationToken
    )
    {
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(abandoned, cancellationToken);
        engine.BeginRequest();
        try
        {
            var response = await _http.SendAsync(request, HttpCompletionOption.ResponseContentRead, attempt.Token);
            engine.RecordResponse();
            return response;
        }
        finally
        {
            engine.EndRequest();
        }
    }

    static bool IsEngineFailure(Exception e, CancellationToken cancellationToken) =>
        e is HttpRequestException or IOException
        || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested);

    /// <summary>Returns the response of every engine, healthy or not, or its error.</summary>
    public async Task<EngineResponse[]> SendToAllAsync(
        HttpMethod method,
        string path,
        CancellationToken cancellationToken
    ) =>
        await IsConfiguredAsync(cancellationToken)
            ? await Task.WhenAll(_directory.Engines.Select(e => SendAsync(e, method, path, cancellationToken)))
            : [];

    async Task<EngineResponse> SendAsync(
        Engine engine,
        HttpMethod method,
        string path,
        CancellationToken cancellationToken
    )
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(StateTimeout);
        try
        {
            using var request = engine.NewRequest(method, path);
            using var response = await _http.SendAsync(request, deadline.Token);
            return new EngineResponse(
                engine.Address,
                engine.Pending,
                await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(deadline.Token),
                null
            );
        }
        catch (Exception e)
            when (!cancellationToken.IsCancellationRequested
                && e is HttpRequestException or IOException or JsonException or OperationCanceledException
            )
        {
            return new EngineResponse(engine.Address, engine.Pending, null, e.Message);
        }
    }

    public void Dispose() => _http.Dispose();
}
