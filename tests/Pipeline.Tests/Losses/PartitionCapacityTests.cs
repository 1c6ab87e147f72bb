using System.Text.Json;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>
/// Logs that hold less than is sent while PostgreSQL does not answer: the embedded broker's, and Apache Kafka's with
/// a small
/// <c>retention.bytes</c>. Accepted means kept there too.
/// </summary>
[Slow]
[ChildProcess("Ingest")]
public sealed class PartitionCapacityTests
{
    const int Partitions = 2;

    /// <summary>Twice of what two partitions of 5 MiB hold.</summary>
    const int Events = 18_000;

    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(1, 60)]
    [InlineData(3, 60)]
    [InlineData(1, 1)]
    public async Task On_the_embedded_broker_every_accepted_event_is_stored_however_long_PostgreSQL_was_away(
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

    /// <summary>Sent in a second or two, and stored in many: without a pace most of it would be gone unread.</summary>
    [Fact]
    public async Task Simulated_work_to_the_topic_keeps_pace_with_what_is_stored()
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

        Assert.True(await simulator.EndedAsync(async () => $"{await pipeline.PassedAsync()}") == 0, simulator.Output);
        await pipeline.StoredToTheEndAsync();
        var sent = (await pipeline.Topic.EndsAsync()).Values.Sum();
        Assert.InRange(sent, 80_000, 100_000);
        Assert.Equal(new Outcomes(Stored: sent), await pipeline.Database.OutcomesAsync());
        Assert.True(
            (await pipeline.Topic.StartsAsync())[0] > 0,
            "the log never held more than it keeps: nothing was proved"
        );
        await pipeline.Watch.AssertAlwaysZeroAsync();
    }

    [Fact]
    public async Task On_a_Kafka_topic_with_a_small_size_every_accepted_event_is_stored_however_long_PostgreSQL_was_away()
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
        await Until.TrueAsync("Kafka has deleted what it need not keep", Within, async () =>
            (await pipeline.Topic.StartsAsync()).Values.Any(start => start > 0)
        );
    }

    static async Task FloodAsync(PipelineUnderTest pipeline, int ingests, int users)
    {
        var random = Seeds.Next();
        var events = ManySenders.Events(Events, users, random);
        var (relay, uri) = Relay.Before(pipeline.Database.Uri);
        await using var _ = relay;
        (string, string)[] settings =
        [
            ("Pipeline__Postgres__ConnectionString", uri),
            PipelineUnderTest.UsualConnectTimeout,
        ];
        await pipeline.StartProcessorsAsync(settings);
        var hosts = new List<HostProcess>();
        for (var i = 0; i < ingests; i++)
            hosts.Add(await pipeline.StartIngestAsync(settings));
        var flood = new ManySenders(events, random);
        var next = 0;
        var sending = flood.SendAsync(() => hosts[Interlocked.Increment(ref next) % hosts.Count].Url);

        // 1. Something is stored, and PostgreSQL falls silent.
        await pipeline.PassedAtLeastAsync(1_000);
        relay.Hold();
        // 2. The log fills, and no partition with events takes more. An Ingest that starts now knows nothing of what
        // is stored.
        await ClosedAsync(hosts[0], Math.Min(users, Partitions));
        await hosts[0].KillAsync();
        hosts[0] = await pipeline.StartIngestAsync(settings);
        await ClosedAsync(hosts[0], Math.Min(users, Partitions));
        Assert.False(sending.IsCompleted);
        // 3. It answers again: everything is taken, and nothing is missing.
        relay.Release();
        await sending.WaitAsync(Within * 2);
        Seeds.Say($"refusals: {string.Join(", ", flood.Refusals)}");
        Assert.True(flood.Refusals.ContainsKey("backlog_full"));
        await new Expected(events, (await pipeline.Topic.EndsAsync()).Values.Sum()).AssertStoredAsync(pipeline);
    }

    static Task ClosedAsync(HostProcess ingest, int partitions) =>
        Until.TrueAsync(
            $"{partitions} partitions of {ingest.Name} are closed",
            Within,
            async () =>
                JsonDocument
                    .Parse(await PipelineUnderTest.Http.GetStringAnyAsync(new Uri(ingest.Url, "health")))
                    .RootElement.GetProperty("backlog"),
            backlog =>
                backlog.ValueKind == JsonValueKind.Object
                && backlog.GetProperty("closed_partitions").GetInt32() >= partitions
        );
}
