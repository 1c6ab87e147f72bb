using System.Globalization;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Tests.Host;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Events;

/// <summary>After a fatal error, an idempotent producer rejects everything permanently.</summary>
public sealed class EventProducerTests
{
    const string Request = """{"request_id":"broken","algorithm":"sum","input":{"values":[1,1]}}""";

    /// <summary>Longer than the test, so that no response is caused by a timeout.</summary>
    static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2),
        Within = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task After_a_fatal_error_unsent_records_get_retry_and_a_new_producer_accepts_them()
    {
        TestServers.NeedsRealKafka("how many records a topic has");
        var name = $"broken-{Guid.NewGuid():N}";
        await using var topic = await TestTopic.CreateAsync(name, 1);
        await using var database = await TestDatabase.CreateAsync(name.Replace('-', '_'));
        var broker = TestServers.Kafka.Split(',')[0].Split(':');
        await using var relay = new TcpProxy(broker[0], int.Parse(broker[1], CultureInfo.InvariantCulture));
        relay.Pause();
        await using var host = await IngestInProcess.StartAsync(
            $"127.0.0.1:{relay.Port}",
            topic.Name,
            database,
            DeliveryTimeout
        );
        using var producer = host.Services.GetRequiredService<EventProducer>().RentClient();
        var batch = Batch(Event("a"), Event("b"), "{}");

        // 1. Two events and a job are queued in the client, because the broker doesn't respond.
        var (posting, submitting) = (
            host.PostAsync("/api/v1/events/batch", batch),
            host.PostAsync("/api/v1/compute", Request)
        );
        await Until.TrueAsync("the job has a row", Within, async () =>
            await database.ValueAsync<long>("SELECT count(*) FROM control.tasks") == 1
        );
        using (var client = new DependentProducerBuilder<Null, Null>(producer.Client.Handle).Build())
            await Until.TrueAsync("all three records are queued in the client", Within, () =>
                client.Flush(TimeSpan.Zero) == 3
            );
        Assert.False(posting.IsCompleted || submitting.IsCompleted);

        // 2. The client has a fatal error. Both requests return at once, and nothing is reported as accepted.
        FatalError.Raise(producer.Client.Handle);
        Assert.Equal(
            ["0 retry not_acknowledged", "1 retry not_acknowledged", "2 rejected missing_field"],
            (await posting.WaitAsync(Within)).Results
        );
        (await submitting.WaitAsync(Within)).AssertProblem(503, "broker_unavailable");
        Assert.Equal(0, await database.ValueAsync<long>("SELECT count(*) FROM control.tasks"));

        // 3. The broker responds again, and a new client accepts the retries.
        relay.Resume();
        Assert.Equal(
            ["2 rejected missing_field"],
            (await host.PostAsync("/api/v1/events/batch", batch).WaitAsync(Within)).Results
        );
        Assert.Equal(202, (await host.PostAsync("/api/v1/compute", Request).WaitAsync(Within)).Status);
        Assert.Equal(
            (1, 3),
            (
                await database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state = 1"),
                (await topic.EndOffsetsAsync()).Values.Sum()
            )
        );
    }
}
