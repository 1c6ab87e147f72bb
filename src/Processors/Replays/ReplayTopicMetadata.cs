using Confluent.Kafka;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming.Cluster;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Reports the topic id and offset range of the generation that a replay is reading. That is either an earlier
/// generation, which exists only in PostgreSQL, or the current one, whose stored rows may start before Kafka's first
/// offset.
/// </summary>
sealed class ReplayTopicMetadata(ITopicCatalog kafka) : ITopicMetadata
{
    StoredPartition? _earlierGeneration;
    long? _startOffset;
    string _generationId = "";

    public ITopicCatalog Kafka => kafka;

    public void UseEarlierGeneration(StoredPartition generation) => _earlierGeneration = generation;

    /// <param name="startOffset">The replay's first offset in this generation.</param>
    public void UseCurrentGeneration(string generationId, long startOffset) =>
        (_earlierGeneration, _generationId, _startOffset) = (null, generationId, startOffset);

    public async Task<string> ReadIdAsync(string topic)
    {
        if (_earlierGeneration is { } generation)
            return generation.TopicId;
        var id = await kafka.ReadIdAsync(topic);
        return id == PartitionHistory.GetKafkaId(_generationId) ? _generationId : id;
    }

    public Task<int> CountPartitionsAsync(string topic) => kafka.CountPartitionsAsync(topic);

    public async Task<PartitionExtent> ReadExtentAsync(TopicPartition partition)
    {
        if (_earlierGeneration is { } generation)
            return new PartitionExtent(generation.FirstOffset, generation.NextOffset);
        var extent = await kafka.ReadExtentAsync(partition.Topic, partition.Partition);
        return extent with { Start = _startOffset ?? extent.Start };
    }
}
