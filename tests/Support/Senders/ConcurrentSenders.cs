using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.Support.Oracle;

namespace Pipeline.Support;

/// <summary>
/// HTTP clients that send events as fast as Ingest accepts them, and resend those that must be retried.
/// </summary>
public sealed class ConcurrentSenders(IReadOnlyList<RawEvent> events, Random random)
{
    const int Clients = 16,
        BatchEvents = 200,
        NoiseBytes = 750;

    /// <summary>The number of rejections by reason (for an event) or by error code (for a whole batch).</summary>
    public ConcurrentDictionary<string, int> Rejections { get; } = new();

    /// <summary>Generates incompressible events of about one kilobyte each.</summary>
    /// <param name="users">The number of distinct users.</param>
    public static List<RawEvent> Events(int count, int users, Random random)
    {
        var noise = new byte[NoiseBytes];
        return
        [
            .. Enumerable
                .Range(0, count)
                .Select(i =>
                {
                    random.NextBytes(noise);
                    return RawEvent.Read(
                        $$$"""
                        {"event_id":"{{{Guid.NewGuid()}}}","event_type":"annotation","timestamp":"2024-05-01T10:00:{{{i
                            % 60:00}}}Z","user_id":"u{{{i % users}}}","project_id":"p",
                         "data":{"type":"create","annotationType":"box","duration":12,"success":true},"metadata":{"noise":"{{{Convert.ToBase64String(
                            noise
                        )}}}"}}
                        """
                    );
                }),
        ];
    }

    /// <summary>Completes when every event has been accepted.</summary>
    /// <param name="ingest">Returns the current address of Ingest. It is called for each batch.</param>
    public Task SendAsync(Func<Uri> ingest) =>
        Task.WhenAll(
            events
                .Chunk((events.Count / Clients) + 1)
                .Select(async share =>
                {
                    var pending = new Queue<RawEvent>(share);
                    while (pending.Count > 0)
                    {
                        var batch = Enumerable
                            .Range(0, Math.Min(BatchEvents, pending.Count))
                            .Select(_ => pending.Dequeue())
                            .ToList();
                        foreach (var toRetry in await PostAsync(ingest(), batch))
                            pending.Enqueue(toRetry);
                    }
                })
        );

    async Task<IEnumerable<RawEvent>> PostAsync(Uri ingest, List<RawEvent> batch)
    {
        var body =
            $$"""{"batch_id":"{{Guid.NewGuid()}}","events":[{{string.Join(',', batch.Select(e => Encoding.UTF8.GetString(e.Bytes)))}}]}""";
        try
        {
            using var response = await PipelineUnderTest.Http.PostAsync(
                new Uri(ingest, "api/v1/events/batch"),
                new StringContent(body, Encoding.UTF8, "application/json")
            );
            using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
            {
                Rejections.AddOrUpdate(json.RootElement.GetProperty("code").GetString()!, 1, (_, n) => n + 1);
                Assert.True(
                    int.Parse(response.Headers.GetValues("Retry-After").Single(), CultureInfo.InvariantCulture) >= 1
                );
                await PauseAsync();
                return batch;
            }
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            var toRetry = json.RootElement.GetProperty("results").EnumerateArray().ToList();
            foreach (var result in toRetry)
            {
                Assert.Equal("retry", result.GetProperty("verdict").GetString());
                Rejections.AddOrUpdate(result.GetProperty("reason").GetString()!, 1, (_, n) => n + 1);
            }
            if (toRetry.Count > 0)
                await PauseAsync();
            return [.. toRetry.Select(r => batch[r.GetProperty("index").GetInt32()])];
        }
        catch (HttpRequestException)
        {
            // This Ingest instance was killed. The batch is resent to the next one, even if it was accepted.
            await PauseAsync();
            return batch;
        }
    }

    /// <summary>
    /// Shorter than <c>Retry-After</c>, so that many batches are in flight when Ingest has capacity again.
    /// </summary>
    Task PauseAsync() => Task.Delay(random.Next(50, 300));
}
