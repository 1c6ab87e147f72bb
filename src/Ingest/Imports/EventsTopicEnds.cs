using Confluent.Kafka;
using Pipeline.Importers.Connectors.Syncing;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Ingest.Imports;

/// <summary>Reads the events topic's end offsets, so that connectors can check when their events are stored.</summary>
sealed class EventsTopicEnds(KafkaOptions options, TimeProvider clock) : IEventsTopic
{
    const int AttemptsMax = 3;

    public async Task<(string TopicId, IReadOnlyDictionary<int, long> Ends)?> ReadEndsAsync()
    {
        using var topic = new TopicLog(options, clock);
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
            try
            {
                var described = await topic.DescribeAsync();
                var held = await topic.HeldAsync(described.Partitions);
                if (held.Count == described.Partitions)
                    return (
                        described.Id,
                        held.Where(h => h.Value.Start < h.Value.End).ToDictionary(h => h.Key, h => h.Value.End)
                    );
            }
            catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
            {
                topic.Recover(e);
            }
        return null;
    }
}
