using Npgsql;

namespace Pipeline.Support;

/// <summary>
/// The shared servers that <c>./dev test</c> started for this run and passed in environment variables. If a variable is
/// not set, the server starts in a container (<see cref="ServerContainers"/>). A test whose server is unavailable is
/// skipped with a reason.
/// </summary>
public static class TestServers
{
    public static string Kafka => Server("PIPELINE_TEST_KAFKA", ServerContainers.Kafka);

    /// <summary>
    /// The embedded broker has no admin API and no transactions. It holds 5 MB per partition, and creates topics on
    /// first use.
    /// </summary>
    public static bool IsEmbedded => Environment.GetEnvironmentVariable("PIPELINE_TEST_KAFKA_KIND") == "embedded";

    public static string Postgres => Server("PIPELINE_TEST_POSTGRES", ServerContainers.Postgres);

    public static string RabbitMq => Server("PIPELINE_TEST_RABBITMQ", ServerContainers.RabbitMq);

    public static bool HasRabbitMq => Environment.GetEnvironmentVariable("PIPELINE_TEST_RABBITMQ") is not "";

    public static bool HasInflux => Environment.GetEnvironmentVariable("PIPELINE_TEST_INFLUX_URL") is not "";

    public static Uri InfluxUrl => new(Server("PIPELINE_TEST_INFLUX_URL", ServerContainers.Influx));

    public static string InfluxToken =>
        Environment.GetEnvironmentVariable("PIPELINE_TEST_INFLUX_TOKEN")
        ?? (InfluxIsContainer ? ServerContainers.Secret : "");

    public static string InfluxOrg =>
        Environment.GetEnvironmentVariable("PIPELINE_TEST_INFLUX_ORG")
        ?? (InfluxIsContainer ? ServerContainers.Name : "");

    static bool InfluxIsContainer => Environment.GetEnvironmentVariable("PIPELINE_TEST_INFLUX_URL") is null;

    public static bool InfluxIsV1 => Environment.GetEnvironmentVariable("PIPELINE_TEST_INFLUX_API") == "v1";

    public static void NeedsRealKafka(string what)
    {
        if (IsEmbedded)
            SkipForEmbeddedBroker(what);
    }

    /// <summary>The reason is the same for all tests, so the summary has one line for them.</summary>
    public static void SkipForEmbeddedBroker(string feature)
    {
        CurrentTest.Log($"The embedded broker doesn't support: {feature}.");
        Assert.Skip("These tests need Apache Kafka. Install Java 17 or Docker, or set KAFKA_HOME or PIPELINE_KAFKA.");
    }

    /// <summary>The PostgreSQL bundle that <c>./dev</c> falls back to has only the server.</summary>
    public static void NeedsPostgresClient() =>
        Assert.SkipUnless(
            (Environment.GetEnvironmentVariable("PATH") ?? "")
                .Split(Path.PathSeparator)
                .Any(folder => File.Exists(Path.Combine(folder, "pg_restore"))),
            "These tests need pg_dump and pg_restore: apt-get install postgresql-client"
        );

    /// <summary>Converts a <c>postgres://</c> URI to Npgsql settings.</summary>
    public static NpgsqlConnectionStringBuilder PostgresSettings(string database, string? server = null)
    {
        var uri = new Uri(server ?? Postgres);
        var user = uri.UserInfo.Split(':', 2);
        return new NpgsqlConnectionStringBuilder
        {
            Host = uri.Host,
            Port = uri.Port > 0 ? uri.Port : 5432,
            Username = Uri.UnescapeDataString(user[0]),
            Password = user.Length > 1 ? Uri.UnescapeDataString(user[1]) : null,
            Database = database,
            ApplicationName = "pipeline-tests",
            MaxPoolSize = 6,
            Timeout = 30,
            GssEncryptionMode = GssEncryptionMode.Disable,
        };
    }

    /// <summary>
    /// <c>./dev</c> sets a variable to an empty string if it found no such server. No container is started in that
    /// case.
    /// </summary>
    static string Server(string name, ServerContainer container)
    {
        var given = Environment.GetEnvironmentVariable(name);
        if (given is "")
            Assert.Skip($"./dev test found no server for {name}. ./dev doctor shows how to install it.");
        var address = given ?? container.Address;
        if (address is null)
            Assert.Skip($"{name} is not set and no container engine is available: run ./dev test, or start Docker.");
        return address;
    }
}
