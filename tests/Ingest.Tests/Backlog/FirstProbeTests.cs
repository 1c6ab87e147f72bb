using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Contracts;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Tests.Host;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Backlog;

/// <summary>Until its first backlog probe, Ingest doesn't know whether the topic is full.</summary>
public sealed class FirstProbeTests
{
    [Fact]
    public async Task Before_the_first_probe_valid_events_get_retry_and_are_not_produced()
    {
        var name = $"unseen-{Guid.NewGuid():N}";
        await using var topic = await TestTopic.CreateAsync(name, 1);
        await using var database = await TestDatabase.CreateAsync(name.Replace('-', '_'));
        await using var host = await IngestInProcess.StartAsync(
            TestServers.Kafka,
            name,
            database,
            TimeSpan.FromSeconds(20)
        );
        var backlog = new TopicBacklog(host.Services.GetRequiredService<IMeterFactory>(), TimeProvider.System);
        using var producer = ActivatorUtilities.CreateInstance<EventProducer>(host.Services, backlog);

        Assert.Equal([Verdict.Retry, Verdict.Rejected], await ProduceAsync(producer));
        Assert.Equal(0, (await topic.EndOffsetsAsync()).Values.Sum());
        backlog.MarkProbed();
        Assert.Equal([Verdict.Accepted, Verdict.Rejected], await ProduceAsync(producer));
    }

    static async Task<Verdict[]> ProduceAsync(EventProducer producer)
    {
        using var body = new RequestBody(new InFlightBytes(1 << 20), 1 << 16);
        using var batch = new EventBatch(body);
        var request = new DefaultHttpContext
        {
            Request = { Body = new MemoryStream(Batch(Event("a"), "{}").Bytes()) },
        }.Request;
        Assert.Null(
            await body.ReadTextAsync(request, TestContext.Current.CancellationToken) ?? BatchReader.Read(batch)
        );
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        batch.ValidateTimestamps(now * 1000);
        await producer.ProduceAsync(batch, batch.CreateHeaders(now, Topics.DefaultTenant));
        return [batch[0].Verdict, batch[1].Verdict];
    }
}
