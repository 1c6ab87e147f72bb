using System.ComponentModel.DataAnnotations;
using Pipeline.Support;

namespace Pipeline.Processors.Tests;

public sealed class ConfigurationTests
{
    static Dictionary<string, string> Valid() =>
        new()
        {
            ["Pipeline__Kafka__BootstrapServers"] = "127.0.0.1:1",
            ["Pipeline__Postgres__ConnectionString"] = "postgres://u:secret@127.0.0.1:1/db",
            ["Pipeline__Influx__Url"] = "http://127.0.0.1:1",
            ["Pipeline__RabbitMq__Uri"] = "amqp://u:secret@127.0.0.1:1",
        };

    [Fact]
    public async Task Validate_accepts_a_valid_configuration_and_version_prints_the_version()
    {
        var (exit, output) = await RunAsync(Valid(), "--validate");
        Assert.Equal(0, exit);
        Assert.EndsWith("configuration: valid", output.TrimEnd(), StringComparison.Ordinal);
        (exit, output) = await RunAsync([], "--version");
        Assert.Equal(0, exit);
        Assert.Matches(@"pipeline-processors \d+\.\d+\.\d+", output);
    }

    [Fact]
    public void A_topic_that_is_configured_twice_is_required_once()
    {
        var options = new KafkaOptions
        {
            EventTopics = [new() { Name = "a" }],
            RequestTopics = [new() { Name = "a" }, new() { Name = "b" }],
            ResultsTopic = "b",
        };
        Assert.Equal(["a", "b"], options.GetRequiredTopics(new HashSet<string> { Roles.Analysis }));
    }

    [Fact]
    public async Task All_errors_are_reported_at_once_without_secrets()
    {
        var settings = Valid();
        settings["Pipeline__Kafka__BootstrapServers"] = "";
        settings["Pipeline__Kafka__Partitions"] = "0";
        settings["Pipeline__Processors__BatchEventsMax"] = "0";
        settings["Pipeline__Processors__Roles"] = "events-postgres,events-influx,failures,no-role";
        settings["Pipeline__Postgres__ConnectionString"] = "postgres://u:secret@127.0.0.1/db?colour=red";
        settings["Pipeline__Influx__Bucket"] = "";
        settings["Pipeline__RabbitMq__Uri"] = "http://u:secret@127.0.0.1:1";
        settings["Pipeline__RabbitMq__RetryDelays__0"] = "00:00:00";
        settings["Pipeline__Ingst__BodyBytesMax"] = "5";
        foreach (var argument in (string[])["--validate", "--urls=http://127.0.0.1:0"])
        {
            var (exit, output) = await RunAsync(settings, argument);
            Assert.Equal(1, exit);
            foreach (
                var word in (string[])
                    [
                        "BootstrapServers",
                        "Partitions",
                        "BatchEventsMax",
                        "no-role",
                        "ConnectionString",
                        "Bucket",
                        "Uri must look",
                        "RetryDelays",
                        "Did you mean Pipeline:Ingest:BodyBytesMax?",
                    ]
            )
                Assert.Contains(word, output, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", output, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("Pipeline__Kafka__BootstrapServer", "x")]
    [InlineData("Pipeline__Processors__StopBudget", "soon")]
    [InlineData("Pipeline__Processors__BatchEventsMax", "many")]
    [InlineData("Pipeline__Processors__Roles", ",")]
    [InlineData("Pipeline__Kafka__EventTopics__0__Nmae", "x")]
    [InlineData("Pipeline__Influx__Url", "")]
    [InlineData("Pipeline__RabbitMq__Uri", "")]
    [InlineData("Pipeline__RabbitMq__Prefix", "a/b")]
    [InlineData("Pipeline__Retention__Rows", "00:30:00")]
    [InlineData("Pipeline__Retention__Ledger", "-1")]
    [InlineData("Pipeline__Retention__Points", "00:59:59")]
    [InlineData("Pipeline__Retention__Weeks", "4")]
    public async Task An_unknown_key_or_an_invalid_value_is_rejected(string key, string value)
    {
        var settings = Valid();
        settings[key] = value;
        var (exit, output) = await RunAsync(settings, "--validate");
        Assert.Equal(1, exit);
        Assert.Contains(key.Split("__")[^1], output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_of_Ingest_are_allowed_in_the_same_configuration()
    {
        var settings = Valid();
        settings["Pipeline__Ingest__BodyBytesMax"] = "4194304";
        settings["Pipeline__Kafka__EventsTopic"] = "efficiency.events";
        settings["Pipeline__Analysis__Engines__0"] = "http://127.0.0.1:1";
        Assert.Equal(0, (await RunAsync(settings, "--validate")).Exit);
    }

    [Fact]
    public async Task Validate_accepts_the_shipped_schedules_and_rejects_unknown_metrics_and_algorithms()
    {
        var settings = Valid();
        settings["Pipeline__Processors__Roles"] = "analysis,schedules";
        settings["Pipeline__Analysis__PythonFolder"] = Path.Combine(Repository.Root, "python");
        Assert.Equal(0, (await RunAsync(settings, "--validate")).Exit);
        var shipped = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, "src", "Processors", "schedules.yaml"),
            TestContext.Current.CancellationToken
        );
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(
            file,
            shipped
                .Replace("algorithm: arima", "algorithm: arimma", StringComparison.Ordinal)
                .Replace("metric: annotations_per_hour", "metric: annotation_per_hour", StringComparison.Ordinal),
            TestContext.Current.CancellationToken
        );
        settings["Pipeline__Analysis__SchedulesFile"] = file;
        settings["Pipeline__Kafka__Partitions"] = "0";
        var (exit, output) = await RunAsync(settings, "--validate");
        File.Delete(file);
        Assert.Equal(1, exit);
        foreach (
            var text in (string[])
                [
                    "Partitions",
                    "unusual-days: unknown metric annotation_per_hour. Did you mean annotations_per_hour?",
                    "throughput-forecast: unknown algorithm arimma. Did you mean arima?",
                    $"{Path.GetFileName(file)}, line ",
                ]
        )
            Assert.Contains(text, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_engine_addresses_are_rejected_at_startup()
    {
        var settings = Valid();
        settings["Pipeline__Processors__Roles"] = "engine";
        settings["Pipeline__Analysis__GrpcAddress"] = "nowhere:5";
        settings["Pipeline__Analysis__GrpcSocket"] = "engine.sock";
        var (exit, output) = await RunAsync(settings, "--urls=http://127.0.0.1:0");
        Assert.Equal(1, exit);
        Assert.Contains("GrpcAddress: It must be an IP address and a port", output, StringComparison.Ordinal);
        Assert.Contains("GrpcSocket: It must be an absolute path", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task InfluxDB_and_RabbitMQ_are_optional_but_partial_settings_are_errors()
    {
        var settings = Valid();
        settings.Remove("Pipeline__RabbitMq__Uri");
        settings.Remove("Pipeline__Influx__Url");
        settings["Pipeline__Processors__Roles"] = string.Join(',', Roles.All);
        Assert.Equal(0, (await RunAsync(settings, "--validate")).Exit);
        settings["Pipeline__RabbitMq__Prefix"] = "a/b";
        settings["Pipeline__Influx__Token"] = "token";
        var (exit, output) = await RunAsync(settings, "--validate");
        Assert.Equal(1, exit);
        foreach (var text in (string[])["Pipeline:RabbitMq:Uri", "Pipeline:RabbitMq:Prefix", "Pipeline:Influx:Url"])
            Assert.Contains(text, output, StringComparison.Ordinal);
    }

    [Fact]
    public void Roles_are_trimmed_and_unknown_roles_are_rejected()
    {
        Assert.Equal(Roles.Default.ToHashSet(), new ProcessorsOptions().RoleSet);
        Assert.Equal(["events-influx"], new ProcessorsOptions { Roles = " events-influx ,," }.RoleSet);
        Assert.Equal(
            ["Unknown role nonsense. Expected one of " + string.Join(", ", Roles.All) + "."],
            new ProcessorsOptions { Roles = "events-postgres,nonsense" }
                .Validate(new ValidationContext(new object()))
                .Select(r => r.ErrorMessage)
        );
    }

    [Fact]
    public void Client_settings_cannot_override_the_consumer_settings_that_prevent_data_loss()
    {
        var options = new KafkaOptions
        {
            BootstrapServers = "b",
            Client = new()
            {
                ["enable.auto.offset.store"] = "true",
                ["auto.offset.reset"] = "latest",
                ["security.protocol"] = "ssl",
            },
        };
        var consumer = options.CreateConsumerConfig("events-postgres");
        Assert.Equal(
            (
                false,
                Confluent.Kafka.AutoOffsetReset.Error,
                Confluent.Kafka.IsolationLevel.ReadCommitted,
                "pipeline.events-postgres"
            ),
            (consumer.EnableAutoOffsetStore, consumer.AutoOffsetReset, consumer.IsolationLevel, consumer.GroupId)
        );
        Assert.Equal(Confluent.Kafka.SecurityProtocol.Ssl, consumer.SecurityProtocol);
        Assert.Equal(["efficiency.events"], options.Events.Select(t => t.Name));
        Assert.Equal("latest", options.Client["auto.offset.reset"]);
    }

    [Theory]
    [InlineData("auto.offset.reset", "latest")]
    [InlineData("group_id", "mine")]
    [InlineData("acks", "1")]
    public void A_client_setting_that_the_processors_would_override_is_rejected(string name, string value)
    {
        var options = new KafkaOptions { BootstrapServers = "b", Client = { [name] = value } };
        var error = Assert.Single(options.Validate(new ValidationContext(options)));
        Assert.StartsWith(name.Replace('_', '.'), error.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public void Client_tuning_reaches_the_consumers_and_the_producer()
    {
        var options = new KafkaOptions
        {
            BootstrapServers = "b",
            Client =
            {
                ["fetch.min.bytes"] = "7",
                ["compression.type"] = "none",
                ["isolation.level"] = "read_committed",
            },
        };
        Assert.Empty(options.Validate(new ValidationContext(options)));
        Assert.Equal(7, options.CreateConsumerConfig("any").FetchMinBytes);
        Assert.Equal("none", Processors.AnalysisJobs.TopicProducer.CreateConfig(options).Get("compression.type"));
    }

    [Fact]
    [Slow]
    public async Task A_broker_without_topic_ids_is_rejected_at_start()
    {
        using var broker = new MockBroker("efficiency.events").WithoutTopicIds();
        var settings = Valid();
        settings["Pipeline__Kafka__BootstrapServers"] = broker.Servers;
        settings["Pipeline__Processors__Roles"] = "events-postgres";
        await using var process = new HostProcess("Processors", settings);
        Assert.Equal(1, await process.WaitForExitAsync(TimeSpan.FromMinutes(2)));
        Assert.Contains("no id for topic efficiency.events", process.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", process.Output, StringComparison.Ordinal);
    }

    static async Task<(int Exit, string Output)> RunAsync(
        Dictionary<string, string> settings,
        params string[] arguments
    )
    {
        await using var process = new HostProcess("Processors", settings, arguments);
        var exit = await process.WaitForExitAsync(TimeSpan.FromSeconds(60));
        await Until.TrueAsync("its output was read", TimeSpan.FromSeconds(10), () => process.Output.Length > 0);
        return (exit, process.Output);
    }
}
