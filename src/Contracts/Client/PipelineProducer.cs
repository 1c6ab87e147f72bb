using System.Net.Sockets;
using PendingEvent = (Pipeline.Contracts.Client.PipelineEvent Event, byte[] Line);

namespace Pipeline.Contracts.Client;

/// <summary>
/// Sends events to Pipeline over HTTP, in batches and with retries. It is thread-safe, and keeps no events between
/// calls.
/// </summary>
public sealed class PipelineProducer
{
    /// <summary>Below Ingest's default limit of 4 MiB, and below nginx's default of 1 MiB.</summary>
    const int MaxBatchBytes = 1_000_000;

    static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(200),
        MaxRetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>The default client. It doesn't follow redirects, which could leak the API key.</summary>
    static readonly HttpClient SharedClient = new(
        new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        }
    )
    {
        Timeout = TimeSpan.FromSeconds(60),
    };

    static readonly TimeProvider Clock = TimeProvider.System;

    readonly HttpClient _http;
    readonly Uri _endpoint;
    readonly string? _apiKey;

    /// <summary>Creates a producer whose requests time out after 60 seconds.</summary>
    /// <param name="address">Ingest's address, such as <c>http://localhost:8080</c>.</param>
    /// <param name="apiKey">A key with the role <c>producer</c>, if Ingest requires keys.</param>
    /// <exception cref="ArgumentException">The address or the key is malformed.</exception>
    public PipelineProducer(Uri address, string? apiKey = null)
        : this(SharedClient, address, apiKey) { }

    /// <summary>Creates a producer that uses your client. It doesn't change or dispose the client.</summary>
    /// <param name="http">A client whose <see cref="HttpClient.BaseAddress"/> is Ingest's address.</param>
    /// <param name="apiKey">A key with the role <c>producer</c>, if Ingest requires keys.</param>
    /// <exception cref="ArgumentException">The address or the key is malformed.</exception>
    public PipelineProducer(HttpClient http, string? apiKey = null)
        : this(http, http?.BaseAddress, apiKey) { }

    PipelineProducer(HttpClient? http, Uri? address, string? apiKey)
    {
        ArgumentNullException.ThrowIfNull(http);
        if (address is not { IsAbsoluteUri: true, Scheme: "http" or "https" })
            throw new ArgumentException(
                "Expected Ingest's address, such as http://localhost:8080. An HttpClient needs it as its BaseAddress."
            );
        (_http, _apiKey) = (http, apiKey?.Trim());
        if (_apiKey.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw new ArgumentException("An API key has no spaces and only ASCII characters.", nameof(apiKey));
        _endpoint = new Uri(address.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/api/v1/events/batch");
    }

    /// <summary>
    /// How long to keep retrying without progress. The default is two minutes, and zero disables retries. The timeout
    /// doesn't interrupt a running request.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public TimeSpan RetryTimeout
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, TimeSpan.Zero);
            field = value;
        }
    } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Sends any number of events. Invalid events and failed requests don't throw, so check
    /// <see cref="SendResult.Rejected"/> and <see cref="SendResult.Unsent"/>.
    /// </summary>
    /// <param name="events">The events. They are all read into memory before the first request.</param>
    /// <param name="cancellationToken">Stops the call. It is safe to send the same objects again afterwards.</param>
    /// <exception cref="OperationCanceledException">The token was canceled.</exception>
    public async Task<SendResult> SendAsync(
        IEnumerable<PipelineEvent> events,
        CancellationToken cancellationToken = default
    )
    {
        var result = new SendResult();
        var pending = Serialize(events, result);
        var (maxBytes, delay, lastProgressAt) = (MaxBatchBytes, InitialRetryDelay, Clock.GetTimestamp());
        while (pending.Count > 0)
        {
            var batch = TakeBatch(pending, maxBytes);
            var response = await PostAsync(batch, cancellationToken).ConfigureAwait(false);
            var retries = ApplyResponse(batch, response, result);
            for (var i = retries.Count - 1; i >= 0; i--)
                pending.Push(retries[i]);
            if (retries.Count < batch.Count)
                (delay, lastProgressAt) = (InitialRetryDelay, Clock.GetTimestamp());
            if (retries.Count == 0)
                continue;
            if (response.Status == 413)
            {
                // Ingest or a proxy has a lower size limit, so halve the batch.
                maxBytes = batch.Sum(e => e.Line.Length) / 2;
                continue;
            }
            // Jitter keeps producers from all retrying at once after an outage.
            var wait = delay * (0.5 + (Random.Shared.NextDouble() / 2));
            wait += response.RetryAfter > TimeSpan.Zero ? response.RetryAfter : TimeSpan.Zero;
            if (!response.IsTransient || Clock.GetElapsedTime(lastProgressAt) + wait > RetryTimeout)
            {
                (result.Unsent, result.Error) = ([.. pending.Select(e => e.Event)], response.Message);
                break;
            }
            await Task.Delay(wait, Clock, cancellationToken).ConfigureAwait(false);
            delay = delay * 2 < MaxRetryDelay ? delay * 2 : MaxRetryDelay;
        }
        return result;
    }

    /// <returns>A stack with the first event on top.</returns>
    static Stack<PendingEvent> Serialize(IEnumerable<PipelineEvent> events, SendResult result)
    {
        var lines = new List<PendingEvent>();
        foreach (var e in events)
            try
            {
                var line = e.ToNdjsonLine();
                // Check the size here. Ingest may disconnect during a huge upload, which would look like an outage.
                if (line.Length - 1 > EventLimits.EventBytesMax)
                    result.RejectedList.Add(
                        new(e, "too_large", $"The event is larger than {EventLimits.EventBytesMax} bytes.")
                    );
                else
                    lines.Add((e, line));
            }
            catch (Exception error) when (error is ArgumentException or InvalidOperationException)
            {
                result.RejectedList.Add(
                    new(e, "invalid_value", $"The event can't be written as JSON: {error.Message}")
                );
            }
        lines.Reverse();
        return new(lines);
    }

    static List<PendingEvent> TakeBatch(Stack<PendingEvent> pending, int maxBytes)
    {
        List<PendingEvent> batch = [pending.Pop()];
        var bytes = batch[0].Line.Length;
        while (
            batch.Count < EventLimits.BatchEventsMax
            && pending.TryPeek(out var next)
            && (bytes += next.Line.Length) <= maxBytes
        )
            batch.Add(pending.Pop());
        return batch;
    }

    /// <summary>Adds the accepted and rejected events to the result, and returns the events to retry.</summary>
    static List<PendingEvent> ApplyResponse(List<PendingEvent> batch, BatchResponse response, SendResult result)
    {
        if (response.Status == 413 && batch is [var onlyEvent])
        {
            result.RejectedList.Add(new(onlyEvent.Event, "too_large", response.Message));
            return [];
        }
        if (response.Results is null)
            return batch;
        var retries = new List<PendingEvent>();
        for (var i = 0; i < batch.Count; i++)
            if (!response.Results.TryGetValue(i, out var eventResult))
                result.Accepted++;
            else if (eventResult.IsRejected)
                result.RejectedList.Add(new(batch[i].Event, eventResult.Reason, eventResult.Detail));
            else
                retries.Add(batch[i]);
        return retries;
    }

    async Task<BatchResponse> PostAsync(List<PendingEvent> batch, CancellationToken cancellationToken)
    {
        using var body = new MemoryStream();
        batch.ForEach(e => body.Write(e.Line));
        using var request = new HttpRequestMessage(HttpMethod.Post, _endpoint);
        request.Content = new ByteArrayContent(body.ToArray())
        {
            Headers = { ContentType = new("application/x-ndjson") },
        };
        // Ingest corrects the events' times if this machine's clock is wrong.
        request.Headers.Add("X-Sent-At", Clock.GetUtcNow().ToString("O"));
        // Without this, a 413 can be lost when the server closes the connection during the upload.
        request.Headers.ExpectContinue = body.Length > 64 * 1024;
        if (!string.IsNullOrEmpty(_apiKey))
            request.Headers.Add("X-API-Key", _apiKey);
        try
        {
            using var response = await _http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            return await BatchResponse.ReadAsync(response, batch.Count, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException or SocketException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var cause = e is OperationCanceledException ? e : e.GetBaseException();
            return new BatchResponse(0, $"No response from {_endpoint.Authority}: {cause.Message}");
        }
    }
}
