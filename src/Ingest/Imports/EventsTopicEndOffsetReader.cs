using Confluent.Kafka;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Ingest.Imports;

/// <summary>Reads the events topic's end offsets, so that connectors can check when their events are stored.</summary>
sealed class EventsTopicEndOffsetReader(KafkaOptions options, TimeProvider clock) : IEventsTopic
{
    const int MaxAttempts = 3;

    public async Task<(string TopicId, IReadOnlyDictionary<int, long> Ends)?> ReadEndsAsync()
    {
        using var topic = new TopicInspector(options, clock);
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
            try
            {
                var description = await topic.DescribeAsync();
                var ranges = await topic.GetOffsetRangesAsync(description.Partitions);
                if (ranges.Count == description.Partitions)
                    return (
                        description.Id,
                        ranges.Where(r => r.Value.Start < r.Value.End).ToDictionary(r => r.Key, r => r.Value.End)
                    );
            }
            catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
            {
                topic.Recover(e);
            }
        return null;
    }
}
