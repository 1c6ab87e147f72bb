using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.DeadLetters;

/// <summary>A client whose events all become dead letters is reported, but not blocked.</summary>
[Slow]
public sealed class FloodTests
{
    const int BatchEvents = 100,
        Batches = 5;
    static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Ingest_reports_a_flood_of_dead_letters_and_keeps_accepting_events()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync(
            ("Pipeline__DeadLetterQuota__Window", $"{Window}"),
            ("Pipeline__DeadLetterQuota__DeadLettersMin", "150")
        );
        var ingest = await pipeline.StartIngestAsync();
        // Every event has the same id but different content, so only the first one is stored.
        for (var batch = 0; batch < Batches; batch++)
            Assert.Equal(HttpStatusCode.OK, (await PostAsync(ingest, batch)).StatusCode);
        await Until.TrueAsync("health reports the flood", TimeSpan.FromSeconds(60), async () =>
        {
            using var health = JsonDocument.Parse(
                await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(ingest.Url, "health"))
            );
            return health.RootElement.GetProperty("floods").GetArrayLength() == 1;
        });
        Assert.Equal(HttpStatusCode.OK, (await PostAsync(ingest, Batches)).StatusCode);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            new Outcomes(Stored: 1, DeadLettered: ((Batches + 1) * BatchEvents) - 1),
            await pipeline.Database.OutcomesAsync()
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    static async Task<HttpResponseMessage> PostAsync(HostProcess ingest, int batch)
    {
        var events = Enumerable
            .Range(0, BatchEvents)
            .Select(i =>
                $$$"""{"event_id":"00000000-0000-8000-8000-000000000001","event_type":"annotation","timestamp":"2024-05-01T00:00:00Z","user_id":"u","project_id":"p","data":{"type":"create","annotationType":"box","duration":{{{(batch * BatchEvents) + i}}},"success":true}}"""
            );
        using var content = new StringContent(
            $$"""{"batch_id":"flood-{{batch}}","events":[{{string.Join(',', events)}}]}""",
            Encoding.UTF8,
            "application/json"
        );
        return await PipelineUnderTest.Http.PostAsync(new Uri(ingest.Url, "api/v1/events/batch"), content);
    }
}
