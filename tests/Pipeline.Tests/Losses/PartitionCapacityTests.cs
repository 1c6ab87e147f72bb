using System.Text.Json;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>
/// More events are sent during a PostgreSQL outage than the partitions can hold, on the embedded broker and on Apache
/// Kafka with a small <c>retention.bytes</c>. Every accepted event must still be stored.
/// </summary>
[Release]
[ChildProcess("Ingest")]
public sealed class PartitionCapacityTests
{
    const int Partitions = 2;

    /// <summary>Twice as many events as two partitions of 5 MiB can hold.</summary>
    const int Events = 18_000;

    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(1, 60)]
    [InlineData(3, 60)]
    [InlineData(1, 1)]
    public async Task The_embedded_broker_loses_no_accepted_event_during_a_long_PostgreSQL_outage(
        int ingests,
        int users
    )
    {
        EmbeddedBroker? broker = null;
        await using var pipeline = await PipelineUnderTest.CreateAsync(newTopic: async name =>
        {
            broker = await EmbeddedBroker.StartAsync($"{name}:{Partitions}");
            return await TestTopic.CreateAsync(name, Partitions, broker.Servers, isEmbedded: true);
        });
        await using var _ = broker;
        await FloodAsync(pipeline, ingests, users);
    }

    /// <summary>
    /// Sending is much faster than storing. Without throttling, most events would expire before they are read.
    /// </summary>
    [Fact]
    public async Task A_simulation_to_the_topic_is_throttled_so_that_no_event_expires_unread()
    {
        EmbeddedBroker? broker = null;
        await using var pipeline = await PipelineUnderTest.CreateAsync(newTopic: async name =>
        {
            broker = await EmbeddedBroker.StartAsync($"{name}:1");
            return await TestTopic.CreateAsync(name, 1, broker.Servers, isEmbedded: true);
        });
        await using var _ = broker;
        await pipeline.StartProcessorsAsync(("Pipeline__Kafka__GroupPrefix", "pipeline."));
        string[] work = ["--users", "30", "--days", "10", "--events", "90000", "--until", "2024-06-14T20:00:00Z"];
        string[] target = ["--to", "topic", "--kafka", pipeline.Topic.Servers, "--topic", pipeline.Topic.Name];
        await using var simulator = new HostProcess("DevTool", [], ["simulate", .. work, .. target]);

        Assert.True(
            await simulator.WaitForCompletionAsync(async () => $"{await pipeline.CountStoredOffsetsAsync()}") == 0,
            simulator.Output
        );
        await pipeline.WaitUntilStoredAsync();
        var sent = (await pipeline.Topic.EndOffsetsAsync()).Values.Sum();
        Assert.InRange(sent, 80_000, 100_000);
        Assert.Equal(new Outcomes(Stored: sent), await pipeline.Database.OutcomesAsync());
        Assert.True(
            (await pipeline.Topic.StartOffsetsAsync())[0] > 0,
            "The partition never exceeded its capacity, so the test proved nothing."
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    public async Task A_small_Kafka_topic_loses_no_accepted_event_during_a_long_PostgreSQL_outage()
    {
        await using var kafka = await OwnKafka.StartAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(newTopic: name =>
            TestTopic.CreateAsync(
                name,
                Partitions,
                kafka.Servers,
                settings: [("retention.bytes", $"{5 * 1024 * 1024}"), ("segment.bytes", $"{1024 * 1024}")]
            )
        );
        await FloodAsync(pipeline, ingests: 1, users: 60);
        await Until.TrueAsync("Kafka has deleted old segments", Within, async () =>
            (await pipeline.Topic.StartOffsetsAsync()).Values.Any(start => start > 0)
        );
    }

    static async Task FloodAsync(PipelineUnderTest pipeline, int ingests, int users)
    {
        var random = CurrentTest.NewRandom();
        var events = ConcurrentSenders.Events(Events, users, random);
        var (relay, uri) = TcpProxy.InFrontOf(pipeline.Database.Uri);
        await using var _ = relay;
        (string, string)[] settings =
        [
            ("Pipeline__Postgres__ConnectionString", uri),
            PipelineUnderTest.DefaultConnectTimeout,
        ];
        await pipeline.StartProcessorsAsync(settings);
        var hosts = new List<HostProcess>();
        for (var i = 0; i < ingests; i++)
            hosts.Add(await pipeline.StartIngestAsync(settings));
        var flood = new ConcurrentSenders(events, random);
        var next = 0;
        var sending = flood.SendAsync(() => hosts[Interlocked.Increment(ref next) % hosts.Count].Url);

        // 1. Some events are stored, and then PostgreSQL stops responding.
        await pipeline.WaitForStoredOffsetsAsync(1_000);
        relay.Pause();
        // 2. The partitions that get events fill up, and Ingest closes them. An Ingest that starts now doesn't know the
        // stored offsets.
        await WaitForClosedPartitionsAsync(hosts[0], Math.Min(users, Partitions));
        await hosts[0].KillAsync();
        hosts[0] = await pipeline.StartIngestAsync(settings);
        await WaitForClosedPartitionsAsync(hosts[0], Math.Min(users, Partitions));
        Assert.False(sending.IsCompleted);
        // 3. PostgreSQL responds again. All events are accepted, and none is missing.
        relay.Resume();
        await sending.WaitAsync(Within * 2);
        CurrentTest.Log($"rejections: {string.Join(", ", flood.Rejections)}");
        Assert.True(flood.Rejections.ContainsKey("backlog_full"));
        await new Expected(events, (await pipeline.Topic.EndOffsetsAsync()).Values.Sum()).AssertStoredAsync(pipeline);
    }

    static Task WaitForClosedPartitionsAsync(HostProcess ingest, int partitions) =>
        Until.TrueAsync(
            $"{partitions} partitions of {ingest.Name} are closed",
            Within,
            async () =>
                JsonDocument
                    .Parse(await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(ingest.Url, "health")))
                    .RootElement.GetProperty("backlog"),
            backlog =>
                backlog.ValueKind == JsonValueKind.Object
                && backlog.GetProperty("closed_partitions").GetInt32() >= partitions
        );
}
