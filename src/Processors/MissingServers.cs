using Pipeline.Hosting.Health;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Sinks.Influx;

namespace Pipeline.Processors;

/// <summary>Reports the features that are unavailable because RabbitMQ or InfluxDB isn't configured.</summary>
static class MissingServerServices
{
    /// <summary>Registers each unconfigured server that a role of this process would use.</summary>
    public static void AddMissing(
        this IServiceCollection services,
        IReadOnlySet<string> roles,
        bool withRabbitMq,
        bool withInflux
    )
    {
        string[] rabbit =
        [
            roles.Contains(Roles.Analysis) ? "analysis jobs that run long or need a retry are abandoned" : "",
            roles.Contains(Roles.Failures)
                ? "dead letters stay in PostgreSQL and are published once it is configured"
                : "",
        ];
        string[] influx =
        [
            roles.Contains(Roles.EventsInflux) ? "events are not written to it until it is configured" : "",
            roles.Contains(Roles.Schedules) ? "results of scheduled analyses are stored only in PostgreSQL" : "",
        ];
        if (!withRabbitMq)
            Add(Dependencies.RabbitMq, "RabbitMQ", $"{RabbitMqOptions.Section}:{nameof(RabbitMqOptions.Uri)}", rabbit);
        if (!withInflux)
            Add(Dependencies.Influx, "InfluxDB", $"{InfluxOptions.Section}:{nameof(InfluxOptions.Url)}", influx);

        void Add(string name, string server, string setting, string[] without)
        {
            if (string.Join("; ", without.Where(w => w.Length > 0)) is { Length: > 0 } all)
                services.AddMissingServer(name, server, setting, $"{all}.");
        }
    }
}
