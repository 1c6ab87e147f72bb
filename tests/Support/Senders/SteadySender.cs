using System.Net;
using System.Text;
using System.Text.Json;

namespace Pipeline.Support;

/// <summary>
/// A client that sends small batches continuously. It resends each batch unchanged until Ingest accepts all its events.
/// </summary>
public sealed class SteadySender : IAsyncDisposable
{
    public const string Project = "steady";

    const int BatchEvents = 20;

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    readonly CancellationTokenSource _stopping = new();
    readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(10) };
    readonly Task<int> _sending;

    int _accepted,
        _retries;

    public SteadySender(Uri ingest, string? apiKey = null)
    {
        if (apiKey is not null)
            _http.DefaultRequestHeaders.Add("X-API-Key", apiKey);
        _sending = Task.Run(() => SendAsync(new Uri(ingest, "api/v1/events/batch")));
    }

    /// <summary>The number of events that were accepted so far.</summary>
    public int Accepted => Volatile.Read(ref _accepted);

    /// <summary>How often a batch had to be sent again.</summary>
    public int Retries => Volatile.Read(ref _retries);

    /// <summary>Waits until another batch is accepted.</summary>
    public async Task WaitForProgressAsync()
    {
        var before = Accepted;
        await Until.TrueAsync("Ingest accepts events", TimeSpan.FromMinutes(1), () =>
            _sending.IsCompleted || Accepted > before
        );
        if (_sending.IsFaulted)
            await _sending;
    }

    /// <summary>Stops after the batch that is in flight.</summary>
    /// <returns>The number of accepted events.</returns>
    public async Task<int> StopAsync()
    {
        await _stopping.CancelAsync();
        return await _sending;
    }

    async Task<int> SendAsync(Uri address)
    {
        while (!_stopping.IsCancellationRequested)
        {
            var batch = Batch(_accepted);
            while (!await IsAcceptedAsync(address, batch))
            {
                Interlocked.Increment(ref _retries);
                await Task.Delay(Pause);
            }
            Interlocked.Add(ref _accepted, BatchEvents);
            await Task.Delay(Pause);
        }
        return _accepted;
    }

    static string Batch(int first) =>
        JsonSerializer.Serialize(
            new
            {
                batch_id = $"{Project}-{first}",
                events = Enumerable
                    .Range(first, BatchEvents)
                    .Select(i => new
                    {
                        event_type = "user_interaction",
                        timestamp = DateTimeOffset.UnixEpoch.AddYears(54).AddSeconds(i),
                        user_id = $"user-{i % 50}",
                        project_id = Project,
                        data = new { action = "click", count = i },
                    }),
            }
        );

    async Task<bool> IsAcceptedAsync(Uri address, string batch)
    {
        try
        {
            using var body = new StringContent(batch, Encoding.UTF8, "application/json");
            using var response = await _http.PostAsync(address, body);
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
                return false;
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, text);
            using var json = JsonDocument.Parse(text);
            return json.RootElement.GetProperty("results").GetArrayLength() == 0;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            // Ingest is down or was killed meanwhile.
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _http.Dispose();
    }
}
