using Confluent.Kafka;
using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting.Kafka;

/// <summary>Converts and validates the settings that both hosts pass through to librdkafka.</summary>
static class ClientSettings
{
    /// <summary>
    /// Converts setting names to librdkafka property names, such as <c>security_protocol</c> to
    /// <c>security.protocol</c>, because shells can't export a variable with a dot in its name. This is safe, because
    /// no librdkafka property that can be set as text has an underscore.
    /// </summary>
    public static Dictionary<string, string> Named(IEnumerable<KeyValuePair<string, string>> given)
    {
        var properties = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in given.Where(s => !SecretFiles.IsFileSetting(s.Key)))
            properties[name.Replace('_', '.')] = value;
        return properties;
    }

    /// <summary>
    /// Returns the properties for an admin client. They omit <c>enable.gapless.guarantee</c>, which librdkafka accepts
    /// only for idempotent producers.
    /// </summary>
    public static Dictionary<string, string> Asking(IEnumerable<KeyValuePair<string, string>> given)
    {
        var properties = Named(given);
        properties.Remove("enable.gapless.guarantee");
        return properties;
    }

    /// <summary>Validates settings by building a client without brokers, which opens no connection.</summary>
    /// <param name="all">The client's complete configuration.</param>
    /// <returns>The error, such as an unknown property or a missing certificate file, or null.</returns>
    public static string? Error(IEnumerable<KeyValuePair<string, string>> all)
    {
        var settings = all.ToDictionary(StringComparer.Ordinal);
        settings.Remove("bootstrap.servers");
        settings.Remove("metadata.broker.list");
        try
        {
            using IClient client =
                all is ConsumerConfig
                    ? new ConsumerBuilder<Null, Null>(settings).SetLogHandler((_, _) => { }).Build()
                    : new ProducerBuilder<Null, Null>(settings).SetLogHandler((_, _) => { }).Build();
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or KafkaException)
        {
            return e.Message.TrimEnd();
        }
    }
}
