using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.Support.Oracle;

namespace Pipeline.Support;

/// <summary>
/// Clients that send events by HTTP as fast as they are taken, and again whatever is to be sent again.
/// </summary>
public sealed class ManySenders(IReadOnlyList<RawEvent> events, Random random)
{
    const int Clients = 16,
        BatchEvents = 200,
        NoiseBytes = 750;

    /// <summary>How often which reason was heard for an event, or which code for a whole batch.</summary>
    public ConcurrentDictionary<string, int> Refusals { get; } = new();

    /// <summary>Events of about a kilobyte that no compression makes smaller.</summary>
    /// <param name="users">How many users they are of.</param>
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

    /// <summary>Ends when every event was accepted.</summary>
    /// <param name="ingest">Where to send to now; asked for each batch.</param>
    public Task SendAsync(Func<Uri> ingest) =>
        Task.WhenAll(
            events
                .Chunk((events.Count / Clients) + 1)
                .Select(async share =>
                {
                    var open = new Queue<RawEvent>(share);
                    while (open.Count > 0)
                    {
                        var batch = Enumerable
                            .Range(0, Math.Min(BatchEvents, open.Count))
                            .Select(_ => open.Dequeue())
                            .ToList();
                        foreach (var again in await PostAsync(ingest(), batch))
                            open.Enqueue(again);
                    }
                })
        );

    async Task<IEnumerable<RawEvent>> PostAsync(Uri ingest, List<RawEvent> batch)
    {
        var body =
            $$"""{"batch_id":"{{Guid.NewGuid()}}","events":[{{string.Join(',', batch.Select(e => Encoding.UTF8.GetString(e.Bytes)))}}]}""";
        try
        {
            using var answer = await PipelineUnderTest.Http.PostAsync(
                new Uri(ingest, "api/v1/events/batch"),
                new StringContent(body, Encoding.UTF8, "application/json")
            );
            using var json = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
            if (answer.StatusCode == HttpStatusCode.ServiceUnavailable)
            {
                Refusals.AddOrUpdate(json.RootElement.GetProperty("code").GetString()!, 1, (_, n) => n + 1);
                Assert.True(
                    int.Parse(answer.Headers.GetValues("Retry-After").Single(), CultureInfo.InvariantCulture) >= 1
                );
                await PauseAsync();
                return batch;
            }
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            var again = json.RootElement.GetProperty("results").EnumerateArray().ToList();
            foreach (var result in again)
            {
                Assert.Equal("retry", result.GetProperty("verdict").GetString());
                Refusals.AddOrUpdate(result.GetProperty("reason").GetString()!, 1, (_, n) => n + 1);
            }
            if (again.Count > 0)
                await PauseAsync();
            return [.. again.Select(r => batch[r.GetProperty("index").GetInt32()])];
        }
        catch (HttpRequestException)
        {
            // This Ingest was killed: what it had taken is sent again to the next.
            await PauseAsync();
            return batch;
        }
    }

    /// <summary>Less than they are told: the more are under way when there is room again.</summary>
    Task PauseAsync() => Task.Delay(random.Next(50, 300));
}
