using Confluent.Kafka;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Reports the topic id and offset range of the generation that a replay is reading. That is either an earlier
/// generation, which exists only in PostgreSQL, or the current one, whose stored rows may start before Kafka's first
/// offset.
/// </summary>
sealed class ReplayedLogs(ITopicCatalog kafka) : ITopicLogs
{
    StoredPartition? _earlier;
    long? _startsAt;
    string _generationId = "";

    public ITopicCatalog Kafka => kafka;

    public void ReadEarlier(StoredPartition log) => _earlier = log;

    /// <param name="startsAt">The replay's first offset in this generation.</param>
    public void ReadKafkas(string generationId, long startsAt) =>
        (_earlier, _generationId, _startsAt) = (null, generationId, startsAt);

    public async Task<string> ReadIdAsync(string topic)
    {
        if (_earlier is { } log)
            return log.TopicId;
        var id = await kafka.ReadIdAsync(topic);
        return id == PartitionHistory.KafkaIdOf(_generationId) ? _generationId : id;
    }

    public Task<int> CountPartitionsAsync(string topic) => kafka.CountPartitionsAsync(topic);

    public async Task<PartitionExtent> ReadExtentAsync(TopicPartition partition)
    {
        if (_earlier is { } log)
            return new PartitionExtent(log.FirstOffset, log.NextOffset);
        var extent = await kafka.ReadExtentAsync(partition.Topic, partition.Partition);
        return extent with { Start = _startsAt ?? extent.Start };
    }
}
