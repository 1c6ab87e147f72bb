using Confluent.Kafka;
using Pipeline.Faults.Harness;
using Pipeline.Faults.Servers;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// Every record of the topic is published again, with the same bytes and headers, while the load continues.
/// </summary>
sealed class WholeTopicTwice() : Fault("duplicate delivery of the whole topic", 22)
{
    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_process_offsets_total", "outcome=\"duplicate\""),
            FaultSignal.Counted(FaultSignal.EventsPostgres, "duplicates"),
        ];

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(3);

    public override async Task InjectAsync(FaultRun run)
    {
        var ends = (await run.Topic.EndOffsetsAsync()).Where(e => e.Value > 0).ToDictionary();
        using var consumer = new ConsumerBuilder<byte[], byte[]>(
            new ConsumerConfig
            {
                BootstrapServers = run.Brokers,
                GroupId = $"{run.Topic.Name}-twice",
                EnableAutoCommit = false,
            }
        ).SetLogHandler((_, _) => { }).Build();
        using var producer = new ProducerBuilder<byte[], byte[]>(
            new ProducerConfig
            {
                BootstrapServers = run.Brokers,
                Acks = Acks.All,
                EnableIdempotence = true,
                LingerMs = 5,
            }
        ).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(ends.Keys.Select(p => new TopicPartitionOffset(run.Topic.Name, p, Offset.Beginning)));
        var left = ends.Values.Sum();
        while (left > 0 && consumer.Consume(FaultRun.Deadline) is { } record)
        {
            if (record.Offset >= ends[record.Partition])
                continue;
            left--;
            producer.Produce(
                record.TopicPartition,
                new Message<byte[], byte[]>
                {
                    Key = record.Message.Key,
                    Value = record.Message.Value,
                    Headers = record.Message.Headers,
                }
            );
        }
        if (left > 0)
            throw new TimeoutException($"{left} records of the topic could not be read");
        producer.Flush(FaultRun.Deadline);
        consumer.Close();
    }
}

/// <summary>
/// Ingest's responses are lost, so clients resend batches that were accepted. In addition, half of the batches are sent
/// twice concurrently.
/// </summary>
sealed class ClientRetries() : Fault("client retries after lost responses", 25)
{
    ProxyLink? _link;

    public override LoadShape FaultLoad =>
        new()
        {
            ResendShare = 1,
            DuplicateShare = 0.5,
            DirectPerSecond = 100,
        };

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(5);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_process_offsets_total", "outcome=\"duplicate\""),
            FaultSignal.Counted(FaultSignal.EventsPostgres, "duplicates"),
        ];

    public override async Task InjectAsync(FaultRun run)
    {
        _link = await (await run.Lane.Proxy).OpenAsync($"ingest-{run.Topic.Name}", $"127.0.0.1:{run.Ingest.Url.Port}");
        await _link.DropTrafficAsync(300);
        run.IngestAddress = () => new Uri($"http://127.0.0.1:{_link.Port}");
    }

    public override Task HealAsync(FaultRun run) => _link!.ClearAsync();
}
