using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;
using Pipeline.Operations;
using Pipeline.Operations.Retention;

namespace Pipeline.Processors.Consuming.Cluster;

sealed class ConfiguredTopics(
    SharedClient<IAdminClient> admin,
    KafkaOptions kafka,
    ManagedTopics managed,
    ITopicCatalog catalog
) : IConfiguredTopics
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public IReadOnlyList<string> EventTopics { get; } = [.. kafka.Events.Select(t => t.Name)];

    public IReadOnlyList<string> JobTopics { get; } = [.. kafka.Requests.Select(t => t.Name), kafka.ResultsTopic];

    public async Task<bool> IsEmbeddedBrokerAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await admin
                .Use(client => client.IsEmbeddedBrokerAsync(Timeout))
                .WaitAsync(Timeout * 2, cancellationToken);
        }
        catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
        {
            throw new TopicUnavailableException(e.Message, e);
        }
    }

    public async Task<IReadOnlyList<TopicSettings>> ReadSettingsAsync(
        IEnumerable<string> topics,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        List<TopicSettings> settings = [];
        foreach (var topic in await DescribeAsync(topics, timeout, cancellationToken))
            settings.Add(
                topic.Milliseconds("retention.ms") < 0
                && (await managed.ListAsync(cancellationToken)).Find(t => t.Topic == topic.Topic) is { } recorded
                && recorded.TopicId == await catalog.ReadIdAsync(topic.Topic)
                    ? topic with
                    {
                        Managed = (managed.Period, recorded.OldestRecordAt ?? DateTime.UnixEpoch),
                    }
                    : topic
            );
        return settings;
    }

    async Task<IReadOnlyList<TopicSettings>> DescribeAsync(
        IEnumerable<string> topics,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var results = await admin
                .Use(client =>
                    client.DescribeConfigsAsync(
                        topics.Select(name => new ConfigResource { Type = ResourceType.Topic, Name = name }),
                        new DescribeConfigsOptions { RequestTimeout = timeout }
                    )
                )
                .WaitAsync(timeout * 2, cancellationToken);
            return [.. results.Select(r => ToSettings(r.ConfigResource, r.Entries))];
        }
        catch (DescribeConfigsException e)
        {
            return [.. e.Results.Select(r => r.Error.IsError ? ToFailure(r) : ToSettings(r.ConfigResource, r.Entries))];
        }
        catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
        {
            throw new TopicUnavailableException(e.Message, e);
        }
    }

    static TopicSettings ToSettings(ConfigResource topic, Dictionary<string, ConfigEntryResult> entries) =>
        new(topic.Name, entries.ToDictionary(e => e.Key, e => e.Value.Value));

    static TopicSettings ToFailure(DescribeConfigsReport report) =>
        new(
            report.ConfigResource.Name,
            new Dictionary<string, string>(),
            report.Error.Reason,
            IsMissing: report.Error.Code == ErrorCode.UnknownTopicOrPart
        );
}
