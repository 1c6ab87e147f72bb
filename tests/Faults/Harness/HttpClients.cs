using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Pipeline.Contracts;

namespace Pipeline.Faults.Harness;

/// <summary>
/// Clients that post batches at a steady rate, without waiting for earlier ones. Most resend a batch until it is
/// accepted, as the SDK does. The others don't retry, so that some outcomes stay unknown.
/// </summary>
sealed class HttpClients(Func<Uri?> ingest, Ledger ledger, LoadShape shape, Random random) : IDisposable
{
    const int InFlightMax = 200;
    static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(15),
        ResendPause = TimeSpan.FromMilliseconds(400);

    readonly HttpClient _http = new(new ConnectErrors(new SocketsHttpHandler())) { Timeout = ResponseTimeout };
    readonly Traffic _traffic = new(random, shape);
    readonly string _run = $"{random.Next():x8}";
    readonly List<Task> _inFlight = [];
    readonly CancellationTokenSource _giveUp = new();
    int _batches;

    /// <summary>Runs until it is cancelled. Batches in flight can still complete afterward.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / shape.BatchesPerSecond));
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                _inFlight.RemoveAll(t => t.IsCompletedSuccessfully);
                if (_inFlight.Count < InFlightMax)
                    _inFlight.Add(
                        SendAsync(
                            NextBatch(),
                            random.NextDouble() < shape.ResendShare,
                            random.NextDouble() < shape.DuplicateShare
                        )
                    );
            }
        }
        catch (OperationCanceledException)
        {
            // The load was stopped.
        }
    }

    /// <summary>
    /// Waits for the batches in flight. Retries stop after the timeout, and those outcomes stay unknown.
    /// </summary>
    public async Task SettleAsync(TimeSpan timeout)
    {
        _giveUp.CancelAfter(timeout);
        await Task.WhenAll(_inFlight);
    }

    /// <summary>Posts one extra batch, and returns whether every event has its final result.</summary>
    public Task<bool> PostAsync(string batchId, SentEvent[] events) => PostAsync(Body(batchId, events), events);

    (string Id, SentEvent[] Events) NextBatch() =>
        (
            $"{_run}-{_batches++}",
            [
                .. Enumerable
                    .Range(0, shape.BatchEvents)
                    .Select(_ => _traffic.Next(random.Next(5) > 0, shape.InvalidShare)),
            ]
        );

    async Task SendAsync((string Id, SentEvent[] Events) batch, bool resends, bool twice)
    {
        var body = Body(batch.Id, batch.Events);
        if (twice)
            await Task.WhenAll(PostAsync(body, batch.Events), PostAsync(body, batch.Events));
        while (!await PostAsync(body, batch.Events) && resends && !_giveUp.IsCancellationRequested)
            await Task.Delay(ResendPause);
    }

    static byte[] Body(string id, SentEvent[] events) =>
        Encoding.UTF8.GetBytes(
            $$"""{"batch_id":"{{id}}","events":[{{string.Join(',', events.Select(e => Encoding.UTF8.GetString(e.Bytes)))}}]}"""
        );

    /// <returns>Whether every event has its final result.</returns>
    async Task<bool> PostAsync(byte[] body, SentEvent[] events)
    {
        try
        {
            using var content = new ByteArrayContent(body)
            {
                Headers = { ContentType = new MediaTypeHeaderValue("application/json") },
            };
            using var response = await _http.PostAsync(
                new Uri(ingest() ?? throw new HttpRequestException("no host"), "api/v1/events/batch"),
                content
            );
            return Read(response.StatusCode, await response.Content.ReadAsStringAsync(), events);
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException or IOException or JsonException)
        {
            ledger.Write(events.Select(s => s.Mark), SendOutcome.Unknown);
            return false;
        }
    }

    bool Read(HttpStatusCode status, string text, SentEvent[] events)
    {
        var outcomes = Enumerable
            .Repeat(status == HttpStatusCode.OK ? SendOutcome.Accepted : SendOutcome.Unknown, events.Length)
            .ToArray();
        using var json = JsonDocument.Parse(text);
        if (json.RootElement.TryGetProperty("results", out var results) && results.ValueKind == JsonValueKind.Array)
            foreach (var result in results.EnumerateArray())
                outcomes[result.GetProperty("index").GetInt32()] =
                    result.GetProperty("verdict").GetString() == "rejected"
                        ? SendOutcome.Rejected
                        : SendOutcome.Unknown;
        for (var i = 0; i < events.Length; i++)
            ledger.Write(events[i].Mark, outcomes[i]);
        return !outcomes.Contains(SendOutcome.Unknown);
    }

    public void Dispose()
    {
        _http.Dispose();
        _giveUp.Dispose();
    }
}
