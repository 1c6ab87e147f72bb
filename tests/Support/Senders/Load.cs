using Pipeline.Support.Oracle;

namespace Pipeline.Support;

/// <summary>
/// Generates what retrying producers would publish: several copies of each event in random order, some serialized
/// differently and some in other partitions.
/// </summary>
public static class Load
{
    /// <summary>
    /// Returns the given number of copies of each event, shuffled. One copy has the original bytes. A third of the
    /// others are serialized differently.
    /// </summary>
    public static byte[][] Copies(IReadOnlyList<RawEvent> events, int copies, Random random)
    {
        var bodies = new byte[events.Count * copies][];
        for (var i = 0; i < bodies.Length; i++)
            bodies[i] =
                i >= events.Count && random.Next(3) == 0
                    ? EquivalentJson.Of(events[i % events.Count].Bytes, random)
                    : events[i % events.Count].Bytes;
        random.Shuffle(bodies);
        return bodies;
    }

    /// <summary>
    /// Like <see cref="Copies"/>, but returns Kafka records. A quarter of them go to a random partition, so that copies
    /// of one id are written by different transactions.
    /// </summary>
    public static TopicRecord[] Records(IReadOnlyList<RawEvent> events, int copies, int partitions, Random random)
    {
        var records = new TopicRecord[events.Count * copies];
        for (var i = 0; i < records.Length; i++)
        {
            var e = events[i % events.Count];
            var isReformatted = i >= events.Count && random.Next(3) == 0;
            records[i] = new TopicRecord(
                e.Key,
                isReformatted ? EquivalentJson.Of(e.Bytes, random) : e.Bytes,
                random.Next(4) == 0 ? random.Next(partitions) : null
            );
        }
        random.Shuffle(records);
        return records;
    }

    /// <summary>
    /// Publishes a slice of the records every 100 ms, so that records are in flight for the whole time.
    /// </summary>
    public static async Task PublishOverAsync(this TestTopic topic, TopicRecord[] records, TimeSpan time)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var slice = Math.Max(1, (int)(records.Length / (time.TotalMilliseconds / 100)));
        foreach (var part in records.Chunk(slice))
        {
            await topic.PublishAsync(part);
            await timer.WaitForNextTickAsync();
        }
    }
}
