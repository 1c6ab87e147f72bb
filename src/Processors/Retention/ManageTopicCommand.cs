using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Lifetime;
using Pipeline.Operations.Retention;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Servers;

namespace Pipeline.Processors.Retention;

/// <summary>Implements <c>--manage-topic TOPIC</c>, which makes an existing event topic a managed one.</summary>
sealed class ManageTopicCommand(
    KafkaOptions kafka,
    SharedClient<IAdminClient> admin,
    ITopicMetadata metadata,
    TopicConfigReader configs,
    ManagedTopics managed
)
{
    public static readonly HostCommand Usage = new(
        "--manage-topic",
        "TOPIC",
        "keep an event topic's records until they are stored, and delete them 7 days later (Pipeline:Retention:Records)"
    );

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var topic] || kafka.Events.All(t => t.Name != topic))
        {
            var names = string.Join(", ", kafka.Events.Select(t => t.Name));
            Console.Error.WriteLine($"usage: {Usage.Word} {Usage.Arguments}, with one of the event topics: {names}");
            return 2;
        }
        try
        {
            if (await ManageAsync(topic) is not { } refusal)
                return 0;
            Console.Error.WriteLine($"{topic} is unchanged: {refusal}.");
        }
        catch (IncrementalAlterConfigsException e)
        {
            Console.Error.WriteLine(
                $"Kafka rejected the settings of {topic}: {e.Results[0].Error.Reason} This command needs AlterConfigs on the topic."
            );
        }
        return 1;
    }

    /// <returns>Why the topic can't be managed, or null after success.</returns>
    async Task<string?> ManageAsync(string topic)
    {
        // Fail early if PostgreSQL is unavailable or not migrated.
        await managed.ListAsync(CancellationToken.None);
        var topicId = await metadata.ReadIdAsync(topic);
        var config = await configs.ReadAsync(topic, CancellationToken.None);
        if (config.Values.Count == 0)
            return $"its settings can't be read ({config.Error ?? "the embedded broker has none"})";
        if (config.IsCompacted)
            return "it is compacted. First correct that (docs/install/kafka-brokers.md#compacted-topics)";
        var partitions = admin.Use(client => client.GetMetadata(topic, Timeout)).Topics[0].Partitions;
        var entries = ManagedTopicSettings
            .For(partitions.Min(p => p.Replicas.Length))
            .Select(setting => new ConfigEntry
            {
                Name = setting.Key,
                Value = setting.Value,
                IncrementalOperation = AlterConfigOpType.Set,
            })
            .ToList();
        await managed.AddAsync(topic, topicId, CancellationToken.None);
        await admin.Use(client =>
            client.IncrementalAlterConfigsAsync(
                new() { [new ConfigResource { Type = ResourceType.Topic, Name = topic }] = entries },
                new IncrementalAlterConfigsOptions { RequestTimeout = Timeout }
            )
        );
        foreach (var entry in entries)
            Console.WriteLine($"{topic}: {entry.Name} is {entry.Value} (was {config.GetText(entry.Name)})");
        Console.WriteLine(
            $"Its records now stay until they are stored, and for {managed.Period.TotalDays:0.##} days after that. "
                + "If other programs need them longer, raise Pipeline:Retention:Records. To undo this, set retention.ms."
        );
        return null;
    }
}
