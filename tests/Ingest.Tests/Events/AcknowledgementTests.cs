using Pipeline.Ingest.Tests.Host;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Events;

/// <summary>
/// The broker refuses a producer's first batch and takes its second. The client of Kafka then calls both delivered.
/// </summary>
public sealed class AcknowledgementTests
{
    const string Events = "/api/v1/events/batch",
        Compute = "/api/v1/compute",
        Request = """{"request_id":"refused","algorithm":"sum","input":{"values":[1,1]}}""";

    /// <summary>Longer than the test: no answer in it is that of a time that ran out.</summary>
    static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2),
        Within = TimeSpan.FromSeconds(30);

    [Fact]
    public Task An_event_that_the_broker_refused_is_answered_retry_though_a_later_one_is_in_the_topic() =>
        RefuseAsync(Events, Batch(Event("a")), answer => Assert.Equal(["0 retry not_acknowledged"], answer.Results));

    [Fact]
    public Task A_request_that_the_broker_refused_is_answered_503_though_a_later_record_is_in_the_topic() =>
        RefuseAsync(Compute, Request, answer => answer.IsProblem(503, "broker_unavailable"));

    static async Task RefuseAsync(string path, string body, Action<Answer> isNotAccepted)
    {
        TestServers.NeedsRealKafka("a broker that checks what it is sent");
        var name = $"refused-{Guid.NewGuid():N}";
        await using var topic = await TestTopic.CreateAsync(name, 1);
        await using var database = await TestDatabase.CreateAsync(name.Replace('-', '_'));
        await using var refused = new RefusedBatch(TestServers.Kafka);
        await using var host = await IngestInProcess.StartAsync(refused.Servers, topic.Name, database, DeliveryTimeout);

        // 1. The second record is in the topic before the client hears that the first one is not.
        var first = host.PostAsync(path, body);
        await Until.TrueAsync("the first batch is on its way", Within, () => refused.IsSent);
        var second = host.PostAsync(Events, Batch(Event("b")));
        await Until.TrueAsync("the second is in the topic", Within, async () => await CountAsync(topic) == 1);
        refused.Tell();

        // 2. The first one is in no log, and nobody is told that it was accepted.
        isNotAccepted(await first.WaitAsync(Within));
        Assert.Empty((await second.WaitAsync(Within)).Results);
        Assert.Equal(1, await CountAsync(topic));

        // 3. Sent again it is taken.
        Assert.InRange((await host.PostAsync(path, body).WaitAsync(Within)).Status, 200, 202);
        Assert.Equal(2, await CountAsync(topic));
    }

    static async Task<long> CountAsync(TestTopic topic) => (await topic.EndsAsync()).Values.Sum();
}
