using Confluent.Kafka;
using Pipeline.Helpers.Samples;
using Pipeline.Processors.Verification;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Verification;

public sealed class VerificationTests
{
    /// <summary>The expected value comes from a bitwise CRC-32C. Another one would make every partition differ.</summary>
    [Fact]
    public void The_checksum_of_a_record_never_changes() =>
        Assert.Equal(0x8f607009u, (uint)RecordChecksum.Compute(Record(0, "a value of 19 bytes").Message));

    [Theory]
    [InlineData(4, "last", false)]
    [InlineData(4, "other", true)]
    [InlineData(5, "last", true)]
    public void A_new_leader_must_return_the_last_record_first(long offset, string value, bool fails)
    {
        var check = new OverlapCheck(new Anchor(4, null));
        Assert.True(check.TryAccept(Record(4, "last"), 4));
        check.Advance(4, RecordChecksum.Compute(Record(4, "last").Message));
        Assert.False(check.TryAccept(Record(5, "next", epoch: 1), 5));
        Assert.True(check.NeedsRewind);
        Assert.Equal(4, check.Rewind());

        Assert.False(check.TryAccept(Record(offset, value), 5));
        Assert.Equal((fails, !fails), (check.HasFailed, check.TryAccept(Record(5, "next", epoch: 1), 5)));
    }

    [Fact]
    public async Task The_client_reports_a_connection_before_the_first_record_over_it()
    {
        await using var topic = await TestTopic.CreateAsync($"connections-{Guid.NewGuid():N}", 1);
        await topic.PublishAsync([new TopicRecord([1], [1], 0)]);
        var connections = new BrokerConnections();
        var options = new KafkaOptions { BootstrapServers = TestServers.Kafka, Client = { ["log.queue"] = "true" } };
        using var consumer = new ConsumerBuilder<byte[], byte[]>(
            BrokerConnections.WithConnectionLogging(options.CreateConsumerConfig(topic.Name))
        )
            .SetLogHandler((_, message) => connections.OnLog(message))
            .Build();
        consumer.Assign(new TopicPartitionOffset(topic.Name, 0, 0));
        Assert.NotNull(consumer.Consume(TimeSpan.FromMinutes(1)));
        Assert.True(connections.CheckForNewConnection());
    }

    static ConsumeResult<byte[], byte[]> Record(long offset, string value, int epoch = 0) =>
        new()
        {
            Offset = offset,
            LeaderEpoch = epoch,
            Message = new()
            {
                Timestamp = new Timestamp(1_767_225_600_000, TimestampType.LogAppendTime),
                Key = "key".Bytes(),
                Value = value.Bytes(),
                Headers = new Headers { { "name", "header".Bytes() } },
            },
        };
}
