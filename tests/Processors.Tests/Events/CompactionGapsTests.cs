using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Events;
using Pipeline.Processors.Servers;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Events;

public sealed class CompactionGapsTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task After_the_policy_is_corrected_only_gaps_among_older_records_open_an_incident()
    {
        await using var topic = await TestTopic.CreateAsync(
            $"gaps-{Guid.NewGuid():N}",
            1,
            settings: ("cleanup.policy", "compact")
        );
        await using var store = await Store.MigratedAsync();
        using var admin = new SharedClient<IAdminClient>(
            new AdminClientBuilder(new AdminClientConfig { BootstrapServers = topic.Servers }).Build()
        );
        var clock = new FakeTimeProvider();
        var configs = new TopicConfigReader(admin, clock);
        var gaps = new CompactionGaps(
            configs,
            store.Pool,
            Breaker.NeverOpen("postgres"),
            NullLogger<CompactionGaps>.Instance
        );
        await Until.DoneAsync(
            "the policy is known",
            () => configs.ReadAsync(topic.Name, Cancellation),
            c => c.IsCompacted
        );
        RecordBatch GapBefore(long offset)
        {
            clock.Advance(TimeSpan.FromMinutes(1));
            return new(
                [
                    new()
                    {
                        Offset = offset,
                        Message = new() { Timestamp = new(clock.GetUtcNow()) },
                    },
                ],
                offset - 5,
                offset + 1
            );
        }

        var older = GapBefore(5);
        await admin.Use(client =>
            client.AlterConfigsAsync(
                new()
                {
                    [new ConfigResource { Type = ResourceType.Topic, Name = topic.Name }] =
                    [
                        new ConfigEntry { Name = "cleanup.policy", Value = "delete" },
                    ],
                }
            )
        );
        var observer = new TopicConfigReader(admin, clock);
        await Until.DoneAsync(
            "the policy has changed",
            () => observer.ReadAsync(topic.Name, Cancellation),
            c => !c.IsCompacted
        );
        await gaps.RecordAsync(new("events-postgres", topic.Name, "id", 0), older, Cancellation);
        await gaps.RecordAsync(new("events-postgres", topic.Name, "id", 0), GapBefore(11), Cancellation);

        Assert.Equal(
            "0 5",
            await store.Database.ValueAsync<string>("SELECT from_offset || ' ' || to_offset FROM control.incidents")
        );
    }
}
