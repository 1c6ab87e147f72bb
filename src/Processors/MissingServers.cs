using Pipeline.Hosting.Health;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Sinks.Influx;

namespace Pipeline.Processors;

/// <summary>Reports the features that are unavailable because RabbitMQ or InfluxDB isn't configured.</summary>
static class MissingServerServices
{
    /// <summary>Registers each unconfigured server that a role of this process would use.</summary>
    public static void AddMissingServers(
        this IServiceCollection services,
        IReadOnlySet<string> roles,
        bool withRabbitMq,
        bool withInflux
    )
    {
        string[] rabbitMqEffects =
        [
            roles.Contains(Roles.Analysis)
                ? "a long analysis job delays the later jobs of its partition, and failed jobs aren't retried"
                : "",
            roles.Contains(Roles.Failures)
                ? "dead letters stay in PostgreSQL and are published once it is configured"
                : "",
        ];
        string[] influxEffects =
        [
            roles.Contains(Roles.EventsInflux) ? "events are not written to it until it is configured" : "",
            roles.Contains(Roles.Schedules) ? "results of scheduled analyses are stored only in PostgreSQL" : "",
        ];
        if (!withRabbitMq)
            Add(
                Dependencies.RabbitMq,
                "RabbitMQ",
                $"{RabbitMqOptions.Section}:{nameof(RabbitMqOptions.Uri)}",
                rabbitMqEffects
            );
        if (!withInflux)
            Add(Dependencies.Influx, "InfluxDB", $"{InfluxOptions.Section}:{nameof(InfluxOptions.Url)}", influxEffects);

        void Add(string name, string server, string setting, string[] effects)
        {
            if (string.Join("; ", effects.Where(effect => effect.Length > 0)) is { Length: > 0 } description)
                services.AddMissingServer(name, server, setting, $"{description}.");
        }
    }
}
