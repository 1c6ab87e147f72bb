using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Contracts;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Tests.Host;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Backlog;

/// <summary>An Ingest that has just started does not know yet whether the log is full.</summary>
public sealed class FirstLookTests
{
    [Fact]
    public async Task Before_it_every_valid_event_is_to_be_sent_again_and_none_is_in_the_log()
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
        Assert.Equal(0, (await topic.EndsAsync()).Values.Sum());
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
