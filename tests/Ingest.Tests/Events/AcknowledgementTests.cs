using Pipeline.Ingest.Tests.Host;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Events;

/// <summary>
/// The broker rejects a producer's first batch and accepts its second. The Kafka client then reports both as delivered.
/// </summary>
public sealed class AcknowledgementTests
{
    const string Events = "/api/v1/events/batch",
        Compute = "/api/v1/compute",
        Request = """{"request_id":"refused","algorithm":"sum","input":{"values":[1,1]}}""";

    /// <summary>Longer than the test, so that no response is caused by a timeout.</summary>
    static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2),
        Within = TimeSpan.FromSeconds(30);

    [Fact]
    public Task An_event_that_the_broker_rejected_gets_retry_although_a_later_one_is_in_the_topic() =>
        RejectFirstBatchAsync(Events, Batch(Event("a")), response =>
            Assert.Equal(["0 retry not_acknowledged"], response.Results)
        );

    [Fact]
    public Task A_job_that_the_broker_rejected_gets_503_although_a_later_record_is_in_the_topic() =>
        RejectFirstBatchAsync(Compute, Request, response => response.AssertProblem(503, "broker_unavailable"));

    static async Task RejectFirstBatchAsync(string path, string body, Action<TestResponse> assertNotAccepted)
    {
        TestServers.NeedsRealKafka("a broker that validates batches");
        var name = $"refused-{Guid.NewGuid():N}";
        await using var topic = await TestTopic.CreateAsync(name, 1);
        await using var database = await TestDatabase.CreateAsync(name.Replace('-', '_'));
        await using var relay = new CorruptingRelay(TestServers.Kafka);
        await using var host = await IngestInProcess.StartAsync(relay.Servers, topic.Name, database, DeliveryTimeout);

        // 1. The second record reaches the topic before the client learns that the first one was rejected.
        var first = host.PostAsync(path, body);
        await Until.TrueAsync("the first batch is sent", Within, () => relay.IsSent);
        var second = host.PostAsync(Events, Batch(Event("b")));
        await Until.TrueAsync("the second is in the topic", Within, async () => await CountAsync(topic) == 1);
        relay.ReleaseResponses();

        // 2. The first record is not in the topic, and is not reported as accepted.
        assertNotAccepted(await first.WaitAsync(Within));
        Assert.Empty((await second.WaitAsync(Within)).Results);
        Assert.Equal(1, await CountAsync(topic));

        // 3. A retry is accepted.
        Assert.InRange((await host.PostAsync(path, body).WaitAsync(Within)).Status, 200, 202);
        Assert.Equal(2, await CountAsync(topic));
    }

    static async Task<long> CountAsync(TestTopic topic) => (await topic.EndOffsetsAsync()).Values.Sum();
}
