using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Operations.Retention;
using Pipeline.Processors;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Sinks.Offsets;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Retention;

/// <summary>The configured window is checked against the settings of the topics.</summary>
public sealed class TopicRetentionReaderTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task Retention_is_read_from_the_settings_of_each_topic()
    {
        TestServers.NeedsRealKafka("settings of topics");
        using var admin = Admin();
        await using var store = await Store.MigratedAsync();
        var prefix = $"memory-{Environment.ProcessId}-";
        await CreateAsync(
            admin,
            prefix + "month",
            ("retention.ms", "2592000000"),
            ("segment.ms", "3600000"),
            ("message.timestamp.type", "LogAppendTime")
        );
        await CreateAsync(admin, prefix + "ever", ("retention.ms", "-1"), ("message.timestamp.type", "CreateTime"));
        await CreateAsync(admin, prefix + "compacted", ("cleanup.policy", "compact"));
        await CreateAsync(admin, prefix + "century", ("retention.ms", "9000000000000000000"));
        try
        {
            var read = (
                await WaitForTopicsAsync(() => ReadAsync(admin, "month", "ever", "compacted", "century"))
            ).ToDictionary(t => t.Topic[prefix.Length..]);
            Assert.Equal(
                new TopicRetention(prefix + "month", TimeSpan.FromDays(30), TimeSpan.FromHours(1), true),
                read["month"]
            );
            Assert.Equal((null, false), (read["ever"].Retention, read["ever"].UsesLogAppendTime));
            Assert.Null(read["compacted"].Retention);
            Assert.Null(read["century"].Retention);
            await Assert.ThrowsAsync<TopicUnavailableException>(() => ReadAsync(admin, "month", "missing"));
            // A topic with open partitions counts although another process consumes it. A deleted topic doesn't.
            var stored = await Configured(admin, "month")
                .ReadRetentionAsync([prefix + "ever", prefix + "missing", prefix + "month"], Cancellation);
            Assert.Equal(
                [prefix + "ever", prefix + "month"],
                stored.Select(t => t.Topic).Order(StringComparer.Ordinal)
            );
        }
        finally
        {
            await admin.DeleteTopicsAsync([
                .. ((string[])["month", "ever", "compacted", "century"]).Select(n => prefix + n),
            ]);
        }

        ConfiguredTopics Configured(IAdminClient client, params string[] names) =>
            new(
                new(client),
                new KafkaOptions { EventTopics = [.. names.Select(n => new TopicOptions { Name = prefix + n })] },
                new ManagedTopics(store.Pool, new(), TimeProvider.System),
                catalog: null!
            );

        Task<IReadOnlyList<TopicRetention>> ReadAsync(IAdminClient client, params string[] names) =>
            Configured(client, names).ReadRetentionAsync([], Cancellation);
    }

    /// <summary>A new topic exists before every broker knows it.</summary>
    static async Task<IReadOnlyList<TopicRetention>> WaitForTopicsAsync(
        Func<Task<IReadOnlyList<TopicRetention>>> read
    ) =>
        (
            await Until.TrueAsync(
                "the topics are known",
                TimeSpan.FromSeconds(30),
                async () =>
                {
                    try
                    {
                        return await read();
                    }
                    catch (TopicUnavailableException)
                    {
                        return null;
                    }
                },
                found => found is not null
            )
        )!;

    [Fact]
    public async Task A_processor_whose_ledger_window_is_too_short_does_not_start()
    {
        TestServers.NeedsRealKafka("settings of topics");
        await using var topic = await TestTopic.CreateAsync($"forgetful-{Environment.ProcessId}", 1);
        await using var database = await TestDatabase.CreateAsync($"forgetful_{Environment.ProcessId}");
        Dictionary<string, string> settings = new()
        {
            ["Pipeline__Kafka__BootstrapServers"] = TestServers.Kafka,
            ["Pipeline__Kafka__EventTopics__0__Name"] = topic.Name,
            ["Pipeline__Kafka__GroupPrefix"] = topic.Name,
            ["Pipeline__Postgres__ConnectionString"] = database.Uri,
            ["Pipeline__Processors__Roles"] = "events-postgres",
            ["Pipeline__Retention__Ledger"] = "10.00:00:00",
        };
        await using var process = new HostProcess("Processors", settings);
        // The topic has the broker's default retention of seven days.
        Assert.Equal(1, await process.WaitForExitAsync(TimeSpan.FromSeconds(90)));
        Assert.NotNull(process.Find($"Ledger is 10 days, but topic {topic.Name} keeps records for 7 days"));
    }

    static IAdminClient Admin() =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = TestServers.Kafka })
            .SetLogHandler((_, _) => { })
            .Build();

    static Task CreateAsync(IAdminClient admin, string name, params (string Name, string Value)[] settings) =>
        admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = name,
                NumPartitions = 1,
                ReplicationFactor = -1,
                Configs = settings.ToDictionary(s => s.Name, s => s.Value),
            },
        ]);
}
