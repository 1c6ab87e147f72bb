namespace Pipeline.Hosting.Health;

/// <summary>The names of the hosts' dependencies, as used in <c>/health</c>, metrics and circuit breakers.</summary>
static class Dependencies
{
    public const string Kafka = "kafka",
        Postgres = "postgres",
        Influx = "influxdb",
        RabbitMq = "rabbitmq";

    public static readonly string[] All = [Kafka, Postgres, Influx, RabbitMq];
}
