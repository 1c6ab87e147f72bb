using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Crashes;

/// <summary>
/// On SIGTERM under load, a host shuts down gracefully within its stop budget, and the next host continues.
/// </summary>
[Release]
[ChildProcess]
public sealed class GracefulStopTests
{
    /// <summary>The default stop budget of both hosts is 15 s. They exit much sooner unless something hangs.</summary>
    static readonly TimeSpan Budget = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Processors_release_their_partitions_and_the_next_ones_take_them_over()
    {
        const int copies = 2;
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        var events = RealEvents.Sample(12_000);
        var loading = pipeline.Topic.PublishOverAsync(
            Load.Records(events, copies, pipeline.Topic.Partitions, random),
            TimeSpan.FromSeconds(12)
        );
        for (var i = 0; i < 3; i++)
        {
            var before = await pipeline.CountStoredOffsetsAsync();
            var processor = await pipeline.StartProcessorsAsync(("Pipeline__Processors__BatchEventsMax", "200"));
            await pipeline.WaitForStoredOffsetsAsync(before + random.Next(1, 500));
            Assert.Equal(0, await processor.StopAsync(Budget));
            Assert.Null(processor.Find("was not released cleanly"));
            Assert.Equal(
                0,
                await pipeline.Database.ValueAsync<long>(
                    "SELECT count(*) FROM rev_1.offsets WHERE owner IS NOT NULL OR tries > 0"
                )
            );
        }
        await pipeline.StartProcessorsAsync();
        await loading;
        await new Expected(events, (long)events.Count * copies).AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task Ingest_loses_no_accepted_batch_when_it_is_stopped_under_load()
    {
        const int batchEvents = 50;
        await using var pipeline = await PipelineUnderTest.CreateAsync(4);
        await pipeline.StartProcessorsAsync();
        var events = RealEvents.Sample(10_000);
        var batches = new ConcurrentQueue<(int Number, byte[] Body)>(
            events.Chunk(batchEvents).Select((e, i) => (i, Body(i, e)))
        );
        var first = await pipeline.StartIngestAsync();
        ConcurrentBag<int> accepted = [],
            unacknowledged = [];
        var sending = Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(_ =>
                    Task.Run(async () =>
                    {
                        while (batches.TryDequeue(out var batch))
                            (await TryPostAsync(first, batch.Body) ? accepted : unacknowledged).Add(batch.Number);
                    })
                )
        );
        await Until.TrueAsync("some batches were accepted", TimeSpan.FromSeconds(30), () => accepted.Count > 20);
        Assert.Equal(0, await first.StopAsync(Budget));
        await sending;
        CurrentTest.Log($"{accepted.Count} batches accepted, {unacknowledged.Count} not, when Ingest had stopped");

        await pipeline.WaitUntilStoredAsync();
        var stored = (
            await pipeline.Database.RowsAsync("SELECT event_id FROM rev_1.events", r => r.GetGuid(0))
        ).ToHashSet();
        Assert.All(accepted.SelectMany(i => events.Skip(i * batchEvents).Take(batchEvents)), e =>
            Assert.Contains(Guid.Parse(e.Id!), stored)
        );

        // The client resends the unacknowledged batches. Events that did get through are recognized as duplicates.
        var second = await pipeline.StartIngestAsync();
        foreach (var number in unacknowledged)
            Assert.True(
                await TryPostAsync(second, Body(number, [.. events.Skip(number * batchEvents).Take(batchEvents)]))
            );
        await pipeline.WaitUntilStoredAsync();
        var records = (await pipeline.Topic.EndOffsetsAsync()).Values.Sum();
        await new Expected(events, records).AssertStoredAsync(pipeline);
    }

    static byte[] Body(int number, RawEvent[] events) =>
        Encoding.UTF8.GetBytes(
            $$"""{"batch_id":"stop-{{number}}","events":[{{string.Join(',', events.Select(e => Encoding.UTF8.GetString(e.Bytes)))}}]}"""
        );

    static async Task<bool> TryPostAsync(HostProcess ingest, byte[] body)
    {
        try
        {
            using var content = new ByteArrayContent(body);
            content.Headers.ContentType = new("application/json");
            using var response = await PipelineUnderTest.Http.PostAsync(
                new Uri(ingest.Url, "api/v1/events/batch"),
                content
            );
            if (!response.IsSuccessStatusCode)
                return false;
            using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
            return json.RootElement.GetProperty("status").GetString() == "success";
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
