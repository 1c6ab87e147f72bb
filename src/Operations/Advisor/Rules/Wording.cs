using Pipeline.Hosting.Health;

namespace Pipeline.Operations.Advisor.Rules;

/// <summary>Formats values for the advisor's sentences.</summary>
static class Wording
{
    public static string ServerName(string server) =>
        server switch
        {
            Dependencies.Kafka => "Kafka",
            Dependencies.Postgres => "PostgreSQL",
            Dependencies.Influx => "InfluxDB",
            Dependencies.RabbitMq => "RabbitMQ",
            _ => server,
        };

    public static string Percent(double share) => $"{share * 100:0}%";

    public static string Rate(double perSecond) => perSecond < 10 ? $"{perSecond:0.##}" : $"{perSecond:N0}";

    public static string Bytes(double bytes) =>
        bytes >= 1L << 30 ? $"{bytes / (1L << 30):N1} GiB" : $"{bytes / (1 << 20):N1} MiB";

    public static string Duration(double seconds) =>
        seconds switch
        {
            < 120 => $"{seconds:0} s",
            < 7200 => $"{seconds / 60:0} minutes",
            < 2 * 86_400 => $"{seconds / 3600:0} hours",
            _ => $"{seconds / 86_400:N0} days",
        };
}
