namespace Pipeline.Unit.Tests.Hosting;

/// <summary>Tests the scanner that searches for secrets in the logs of every host that a test starts.</summary>
public sealed class LoggedSecretsTests
{
    static readonly string[] Given = LoggedSecrets.Of([
        new("Pipeline__Postgres__ConnectionString", "postgres://u:of%2Fpostgres@127.0.0.1/db"),
        new("Pipeline__RabbitMq__Uri", "amqp://u:of-rabbitmq@127.0.0.1"),
        new("Pipeline__Influx__Token", "user:of-influxdb"),
        new("Pipeline__Kafka__Client__sasl_password", "of-the-broker"),
        new("Pipeline__Kafka__BootstrapServers", "127.0.0.1:9092"),
    ]);

    [Theory]
    [InlineData("password of/postgres is wrong")]
    [InlineData("password of%2Fpostgres is wrong")]
    [InlineData("connecting with of-rabbitmq")]
    [InlineData("user of-influxdb")]
    [InlineData("sasl.password = of-the-broker")]
    [InlineData("key plk_0123456789ab_0123456789012345678901234567890123456789012 is new")]
    [InlineData("Authorization: Bearer abcdef")]
    [InlineData("\"Authorization\": [\"Basic dXNlcg==\"]")]
    [InlineData("cannot reach http://somebody:else@example.org/")]
    public void A_secret_is_found(string line) =>
        Assert.Equal([line], LoggedSecrets.FindIn($"fine\n{line}\nfine", Given));

    [Theory]
    [InlineData("Now listening on: http://127.0.0.1:8080")]
    [InlineData("127.0.0.1:9092/1: Connect failed")]
    [InlineData("key plk_0123456789ab was revoked")]
    [InlineData("Uri must look like amqp://user:password@127.0.0.1:5672/vhost.")]
    [InlineData("""{"url":"http://localhost:80","owner":"ann@example.org"}""")]
    [InlineData("Failed to connect to 127.0.0.1:5432 at 10:20, see user@example.org")]
    public void A_line_without_a_secret_is_not_reported(string line) => Assert.Empty(LoggedSecrets.FindIn(line, Given));
}
