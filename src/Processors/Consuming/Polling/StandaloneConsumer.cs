using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Polling;

/// <summary>Creates consumers for manually assigned partitions. They join no group and commit nothing.</summary>
static class StandaloneConsumer
{
    public static IConsumer<byte[], byte[]> Create(KafkaOptions kafka, string name)
    {
        var config = kafka.CreateConsumerConfig(name);
        config.EnableAutoCommit = false;
        config.StatisticsIntervalMs = 0;
        return new ConsumerBuilder<byte[], byte[]>(config)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, _) => { })
            .Build();
    }
}
