using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Consuming;

public sealed class RecordTimeTests
{
    [Fact]
    public async Task A_record_with_a_timestamp_in_microseconds_can_be_looked_up()
    {
        await using var topic = await TestTopic.CreateAsync(
            $"times-{Guid.NewGuid():N}",
            1,
            settings: [("message.timestamp.type", "CreateTime"), ("message.timestamp.after.max.ms", $"{long.MaxValue}")]
        );
        var now = TimeProvider.System.GetUtcNow();
        using var producer = new ProducerBuilder<Null, string>(TestTopic.ProducerSettings()).Build();
        await producer.ProduceAsync(
            topic.Name,
            new() { Value = "{}", Timestamp = new(now.ToUnixTimeMilliseconds() * 1000, TimestampType.CreateTime) },
            TestContext.Current.CancellationToken
        );
        var kafka = new KafkaOptions { BootstrapServers = topic.Servers };
        using var admin = new SharedClient<IAdminClient>(new AdminClientBuilder(kafka.CreateAdminConfig()).Build());

        var found = await new TimestampLookup(admin, kafka).FindAsync(new(topic.Name, 0), now.UtcDateTime);

        Assert.Equal(new TimedOffset(0, new DateTime(9000, 1, 1, 0, 0, 0, DateTimeKind.Utc)), found);
    }
}
