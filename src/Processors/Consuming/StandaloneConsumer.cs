using Confluent.Kafka;

namespace Pipeline.Processors.Consuming;

/// <summary>A consumer for assigned partitions. It joins no group and commits nothing.</summary>
static class StandaloneConsumer
{
    public static IConsumer<byte[], byte[]> Create(KafkaOptions kafka, string name)
    {
        var config = kafka.Consumer(name, TimeSpan.Zero);
        config.EnableAutoCommit = false;
        config.StatisticsIntervalMs = 0;
        return new ConsumerBuilder<byte[], byte[]>(config)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, _) => { })
            .Build();
    }
}
