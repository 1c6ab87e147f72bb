using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka;

/// <summary>
/// Resolves conflicts between <c>Pipeline:Kafka:Client</c> and the properties that a host sets. Users may override
/// tuning properties. Any other conflict is an error, because the delivery guarantees depend on the host's values.
/// </summary>
static class ClientOverrides
{
    static readonly HashSet<string> TuningProperties =
    [
        "auto.commit.interval.ms",
        "batch.size",
        "client.id",
        "compression.type",
        "fetch.max.bytes",
        "fetch.min.bytes",
        "fetch.queue.backoff.ms",
        "fetch.wait.max.ms",
        "heartbeat.interval.ms",
        "linger.ms",
        "max.partition.fetch.bytes",
        "queue.buffering.max.messages",
        "queued.max.messages.kbytes",
        "queued.min.messages",
        "session.timeout.ms",
        "socket.nagle.disable",
        "topic.metadata.refresh.interval.ms",
    ];

    /// <summary>librdkafka's other names for properties that the hosts set.</summary>
    static readonly Dictionary<string, string> Aliases = new()
    {
        ["compression.codec"] = "compression.type",
        ["delivery.timeout.ms"] = "message.timeout.ms",
        ["fetch.message.max.bytes"] = "max.partition.fetch.bytes",
        ["metadata.broker.list"] = "bootstrap.servers",
        ["queue.buffering.max.ms"] = "linger.ms",
        ["request.required.acks"] = "acks",
    };

    static readonly Dictionary<string, string> PipelineSettings = new()
    {
        ["bootstrap.servers"] = "Pipeline:Kafka:BootstrapServers",
        ["group.id"] = "Pipeline:Kafka:GroupPrefix",
        ["message.timeout.ms"] = "Pipeline:Kafka:DeliveryTimeout",
        ["queue.buffering.max.kbytes"] = "Pipeline:Ingest:InFlightBytesMax",
    };

    public static T WithOverrides<T>(this T config, Dictionary<string, string> overrides)
        where T : ClientConfig
    {
        foreach (var (name, value) in ResolveAliases(overrides).Where(s => TuningProperties.Contains(s.Name)))
            config.Set(name, value);
        return config;
    }

    /// <param name="configs">The final configurations of the host's clients.</param>
    public static IEnumerable<string> GetErrors(Dictionary<string, string> overrides, params ClientConfig[] configs) =>
        from setting in ResolveAliases(overrides)
        where configs.Any(c => c.Get(setting.Name) is { } effective && Normalize(effective) != Normalize(setting.Value))
        select $"{setting.Name} is set by Pipeline and cannot be changed here. "
            + (
                PipelineSettings.TryGetValue(setting.Name, out var pipelineSetting)
                    ? $"Use {pipelineSetting} instead."
                    : "Remove it."
            );

    /// <summary>Maps the spellings that librdkafka accepts for a value to a single form.</summary>
    static string Normalize(string value) =>
        value.ToLowerInvariant() switch
        {
            "all" => "-1",
            "true" or "t" => "1",
            "false" or "f" => "0",
            var other => other,
        };

    static IEnumerable<(string Name, string Value)> ResolveAliases(Dictionary<string, string> overrides) =>
        ClientSettings.Named(overrides).Select(s => (Aliases.GetValueOrDefault(s.Key, s.Key), s.Value));
}
