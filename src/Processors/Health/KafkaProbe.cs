using Pipeline.Hosting.Health;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;

namespace Pipeline.Processors.Health;

/// <summary>
/// Checks that Kafka responds and has the required topics. It also stops the process if the broker doesn't support
/// topic ids, because it runs from startup and so detects that early.
/// </summary>
sealed class KafkaProbe(TopicDescriber describer, RequiredTopics topics, FatalErrorHandler fatalErrors)
{
    /// <summary>Describes the missing topics that the process can work without.</summary>
    public IReadOnlyList<string> MissingTopicMessages { get; private set; } = [];

    public bool IsEventTopicMissing { get; private set; }

    public async Task ProbeAsync(CancellationToken cancellationToken)
    {
        try
        {
            var missing = await MissingTopics.FindAsync(describer, topics, Dependency.AnswerWithin, cancellationToken);
            var canWork = MissingTopics.CanWorkWithout(missing, topics.Options);
            MissingTopicMessages = canWork ? [.. missing.Select(m => m.Message)] : [];
            IsEventTopicMissing = missing.Any(m => m.Setting == nameof(KafkaOptions.EventTopics));
            if (!canWork)
                throw new InvalidOperationException(string.Join("; ", missing.Select(m => m.Message)));
        }
        catch (NoTopicIdsException e)
        {
            fatalErrors.StopForUnsupportedBroker(e.Message);
            throw;
        }
    }
}
