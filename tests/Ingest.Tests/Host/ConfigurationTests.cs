using System.ComponentModel.DataAnnotations;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Host;

public sealed class ConfigurationTests
{
    static Dictionary<string, string> Valid() =>
        IngestUnderTest.Settings("127.0.0.1:1", "topic", "postgres://u:secret@127.0.0.1:1/db");

    [Fact]
    public void The_producer_uses_the_configured_delivery_timeout()
    {
        var options = new KafkaOptions { DeliveryTimeout = TimeSpan.FromSeconds(2) };
        Assert.Equal(2000, options.CreateProducerConfig(1024 * 1024).MessageTimeoutMs);
    }

    [Theory]
    [InlineData("compression.type", "none", "compression.type")]
    [InlineData("compression_codec", "zstd", "compression.type")]
    [InlineData("linger.ms", "20", "linger.ms")]
    [InlineData("enable.idempotence", "true", "enable.idempotence")]
    public void A_client_setting_that_is_accepted_takes_effect(string name, string value, string property)
    {
        var options = new KafkaOptions { Client = { [name] = value, ["acks"] = "all" } };
        Assert.Empty(options.Validate(new ValidationContext(options)));
        Assert.Equal(value, options.CreateProducerConfig(1024 * 1024).Get(property), ignoreCase: true);
    }

    [Theory]
    [InlineData("acks", "1", "acks")]
    [InlineData("request.required.acks", "0", "acks")]
    [InlineData("enable_idempotence", "false", "enable.idempotence")]
    [InlineData("delivery.timeout.ms", "60000", "Pipeline:Kafka:DeliveryTimeout")]
    public void A_client_setting_that_Ingest_would_override_is_rejected(string name, string value, string named)
    {
        var options = new KafkaOptions { Client = { [name] = value } };
        var error = Assert.Single(options.Validate(new ValidationContext(options)));
        Assert.Contains(named, error.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_version_option_prints_the_version()
    {
        var (exit, output) = await RunAsync([], "--version");
        Assert.Equal(0, exit);
        Assert.Matches(@"pipeline-ingest \d+\.\d+\.\d+", output);
    }

    [Fact]
    public async Task Validate_accepts_a_valid_configuration_without_starting_the_host()
    {
        var (exit, output) = await RunAsync(Valid(), "--validate");
        Assert.Equal(0, exit);
        Assert.EndsWith("configuration: valid", output.TrimEnd(), StringComparison.Ordinal);
        Assert.DoesNotContain("listening", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task InfluxDB_may_be_configured()
    {
        var settings = Valid();
        settings["Pipeline__Influx__Url"] = "http://127.0.0.1:1";
        Assert.Equal(0, (await RunAsync(settings, "--validate")).Exit);
    }

    [Fact]
    public async Task All_errors_are_reported_at_once_without_secrets()
    {
        var settings = Valid();
        settings["Pipeline__Kafka__BootstrapServers"] = "";
        settings["Pipeline__Kafka__DeliveryTimeout"] = "01:00:00";
        settings["Pipeline__Ingest__BodyBytesMax"] = "1";
        settings["Pipeline__Ingest__AllowCredentials"] = "true";
        settings["Pipeline__Ingest__AllowedOrigins__0"] = "*";
        settings["Pipeline__Postgres__ConnectionString"] = "postgres://u:secret@127.0.0.1/db?colour=red";
        settings["Pipeline__Kafak__BootstrapServers"] = "x";
        foreach (var argument in (string[])["--validate", "--urls=http://127.0.0.1:0"])
        {
            var (exit, output) = await RunAsync(settings, argument);
            Assert.Equal(1, exit);
            foreach (
                var word in (string[])
                    [
                        "BootstrapServers",
                        "DeliveryTimeout",
                        "BodyBytesMax",
                        "AllowCredentials",
                        "ConnectionString",
                        "Pipeline:Kafak",
                    ]
            )
                Assert.Contains(word, output, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", output, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("Pipeline__Kafka__BootstrapServer", "x")]
    [InlineData("Pipeline__Ingest__BodyByteMax", "5")]
    [InlineData("Pipeline__Ingest__BodyBytesMax", "many")]
    [InlineData("Pipeline__Ingest__RetryAfter", "soon")]
    [InlineData("Pipeline__Influx__Url", "127.0.0.1:8086")]
    [InlineData("Pipeline__Influx__Bucket", "no_address")]
    [InlineData("Pipeline__Influx__QueryTimeout", "00:00:00")]
    [InlineData("Pipeline__Postgres__ConnectionString", "Host=")]
    [InlineData("Pipeline__Postgres__ConnectionString", "nonsense")]
    public async Task An_unknown_key_or_an_invalid_value_is_rejected(string key, string value)
    {
        var settings = Valid();
        settings[key] = value;
        var (exit, output) = await RunAsync(settings, "--validate");
        Assert.Equal(1, exit);
        Assert.Contains(key.Split("__")[1], output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_of_the_processors_are_allowed_in_the_same_configuration()
    {
        var settings = Valid();
        settings["Pipeline__Kafka__Partitions"] = "12";
        settings["Pipeline__Analysis__MaxConcurrent"] = "8";
        settings["Pipeline__RabbitMq__Uri"] = "amqp://127.0.0.1:1";
        Assert.Equal(0, (await RunAsync(settings, "--validate")).Exit);
    }

    [Fact]
    public async Task A_scalar_value_for_a_list_causes_a_warning_and_an_unrelated_variable_does_not()
    {
        var settings = Valid();
        settings["Pipeline"] = "production";
        settings["Pipeline__Ingest__AllowedOrigins"] = "http://tool.example";
        var (exit, output) = await RunAsync(settings, "--validate");
        Assert.Equal(0, exit);
        Assert.Contains(
            "warning: Pipeline:Ingest:AllowedOrigins has no effect: write Pipeline:Ingest:AllowedOrigins:0.",
            output,
            StringComparison.Ordinal
        );
        Assert.Single(output.Split('\n'), l => l.Contains("warning", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_role_map_that_would_be_ignored_is_an_error()
    {
        var settings = Valid();
        settings["Pipeline__Auth__Mode"] = "Keys";
        settings["Pipeline__Auth__JwtRoleMap"] = "Pipeline.Reader=reader";
        var (exit, output) = await RunAsync(settings, "--validate");
        Assert.Equal(1, exit);
        Assert.Contains("JwtRoleMap must be a list", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wildcard_origin_with_credentials_is_rejected_at_startup()
    {
        var settings = Valid();
        settings["Pipeline__Ingest__AllowCredentials"] = "true";
        settings["Pipeline__Ingest__AllowedOrigins__0"] = "*";
        var (exit, output) = await RunAsync(settings);
        Assert.Equal(1, exit);
        Assert.Contains("AllowedOrigins can't contain * if AllowCredentials is true", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_stop_budget_must_be_longer_than_the_delivery_timeout()
    {
        var settings = Valid();
        settings["Pipeline__Ingest__StopBudget"] = "00:00:10";
        var (exit, output) = await RunAsync(settings, "--validate");
        Assert.Equal(1, exit);
        Assert.Contains(
            "Pipeline:Ingest:StopBudget: must be longer than Pipeline:Kafka:DeliveryTimeout",
            output,
            StringComparison.Ordinal
        );
        settings["Pipeline__Kafka__DeliveryTimeout"] = "00:00:09";
        Assert.Equal(0, (await RunAsync(settings, "--validate")).Exit);
    }

    static async Task<(int Exit, string Output)> RunAsync(
        Dictionary<string, string> settings,
        params string[] arguments
    )
    {
        await using var process = new HostProcess("Ingest", settings, arguments);
        var exit = await process.WaitForExitAsync(TimeSpan.FromSeconds(60));
        await Until.TrueAsync("its output was read", TimeSpan.FromSeconds(10), () => process.Output.Length > 0);
        return (exit, process.Output);
    }
}
