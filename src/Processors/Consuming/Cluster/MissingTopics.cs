using Confluent.Kafka;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Consuming.Cluster;

/// <summary>Finds the required topics that don't exist, and distinguishes that from a Kafka outage.</summary>
static class MissingTopics
{
    /// <exception cref="KafkaException">Kafka is unavailable.</exception>
    public static async Task<IReadOnlyList<MissingTopic>> FindAsync(
        TopicDescriber describer,
        RequiredTopics topics,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await describer.ReadIdsAsync(topics.Names, timeout, cancellationToken);
            return [];
        }
        catch (KafkaException e) when (MissingTopic.MatchesError(e.Error))
        {
            if (topics.Names is [var only])
                return [new MissingTopic(only, GetSettingName(only, topics.Options), e.Error.Code)];
            List<MissingTopic> missing = [];
            foreach (var name in topics.Names)
                missing.AddRange(
                    await FindAsync(describer, topics with { Names = [name] }, timeout, cancellationToken)
                );
            return missing;
        }
    }

    /// <summary>Whether every consumer still has a topic to read.</summary>
    public static bool CanWorkWithout(IReadOnlyList<MissingTopic> missing, KafkaOptions options)
    {
        bool Exists(string name) => missing.All(m => m.Name != name);
        return options.Events.Any(t => Exists(t.Name))
            && options.Requests.Any(t => Exists(t.Name))
            && Exists(options.ResultsTopic);
    }

    static string GetSettingName(string topic, KafkaOptions options) =>
        options.Events.Any(t => t.Name == topic) ? nameof(options.EventTopics)
        : topic == options.ResultsTopic ? nameof(options.ResultsTopic)
        : nameof(options.RequestTopics);
}
