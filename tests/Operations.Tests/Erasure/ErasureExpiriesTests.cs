using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Operations.Erasure;
using Pipeline.Processors;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Erasure;

public sealed class ErasureExpiriesTests
{
    static readonly DateTime Received = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    static readonly Dictionary<string, string> DefaultSettings = new()
    {
        ["cleanup.policy"] = "delete",
        ["retention.ms"] = "3600000",
        ["segment.ms"] = "600000",
        ["file.delete.delay.ms"] = "60000",
        ["message.timestamp.type"] = "LogAppendTime",
    };

    static Dictionary<string, string> With(string name, string value) => new(DefaultSettings) { [name] = value };

    static ErasureExpiry OfTopic(Dictionary<string, string> settings) =>
        ErasureExpiries.OfTopic(new TopicSettings("t", settings), Received);

    [Fact]
    public void Records_expire_when_the_newest_record_of_their_segment_is_past_the_retention()
    {
        var expiry = OfTopic(DefaultSettings);
        Assert.Equal(("kafka", "t", Received.AddMinutes(60 + 10 + 1)), (expiry.Store, expiry.Name, expiry.ExpiresBy));
        Assert.Contains("retention.ms 3600000", expiry.Note, StringComparison.Ordinal);
        Assert.DoesNotContain("producers", expiry.Note, StringComparison.Ordinal);
        Assert.Contains(
            "producers",
            OfTopic(With("message.timestamp.type", "CreateTime")).Note,
            StringComparison.Ordinal
        );
        Assert.Equal(Received.AddMinutes(71), OfTopic(With("cleanup.policy", "compact,delete")).ExpiresBy);
    }

    [Theory]
    [InlineData("retention.ms", "-1")]
    [InlineData("retention.ms", "9223372036854775807")]
    [InlineData("segment.ms", "9223372036854775807")]
    [InlineData("cleanup.policy", "compact")]
    public void A_topic_that_never_expires_is_reported_as_unlimited(string name, string value)
    {
        var expiry = OfTopic(With(name, value));
        Assert.Null(expiry.ExpiresBy);
        Assert.StartsWith("without limit", expiry.Note, StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_settings_are_reported_as_unknown()
    {
        var expiry = OfTopic(new Dictionary<string, string>());
        Assert.Null(expiry.ExpiresBy);
        Assert.StartsWith("not known", expiry.Note, StringComparison.Ordinal);
    }

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static IAdminClient Admin(string servers) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = servers })
            .SetLogHandler((_, _) => { })
            .Build();

    static KafkaOptions Kafka(string name) =>
        new()
        {
            EventTopics = [new TopicOptions { Name = name }],
            RequestTopics = [new TopicOptions { Name = name + ".requests" }],
            ResultsTopic = name + ".results",
        };

    static async Task<List<ErasureExpiry>> ReadAsync(IAdminClient admin, string name) =>
        [
            .. await new ErasureExpiries(
                // Only a topic without a time limit is looked up among the managed ones.
                new ConfiguredTopics(new(admin), Kafka(name), managed: null!, catalog: null!),
                TimeProvider.System,
                new RabbitMqRetention(new RabbitMqOptions { Prefix = "t." })
            ).ReadAsync(Received, Cancellation),
        ];

    static string FreshName() => $"expiries-{Guid.NewGuid():N}";

    /// <summary>Analysis jobs and their results can name users, and each topic has its own retention.</summary>
    [Fact]
    public async Task Event_and_job_and_result_topics_are_each_listed_with_their_expiry()
    {
        TestServers.NeedsRealKafka("the retention of topics");
        var name = FreshName();
        using var admin = Admin(TestServers.Kafka);
        await using var events = await TestTopic.CreateAsync(name, 1);
        await using var requests = await TestTopic.CreateAsync(name + ".requests", 1);
        await using var results = await TestTopic.CreateAsync(name + ".results", 1);
        (TestTopic Topic, int Hours)[] kept = [(events, 5), (requests, 1), (results, 2)];
        await admin.IncrementalAlterConfigsAsync(
            kept.ToDictionary(
                k => new ConfigResource { Type = ResourceType.Topic, Name = k.Topic.Name },
                k => new List<ConfigEntry>
                {
                    Set("retention.ms", TimeSpan.FromHours(k.Hours)),
                    Set("segment.ms", TimeSpan.FromMinutes(10)),
                    Set("file.delete.delay.ms", TimeSpan.FromMinutes(1)),
                }
            )
        );
        foreach (var (topic, hours) in kept)
            await Until.TrueAsync("the broker has the settings", TimeSpan.FromSeconds(20), async () =>
                await topic.SettingMsAsync("retention.ms") == TimeSpan.FromHours(hours).TotalMilliseconds
            );

        var expiries = await ReadAsync(admin, name);
        Assert.Equal(
            kept.Select(k => (k.Topic.Name, (DateTime?)Received.AddHours(k.Hours).AddMinutes(11))),
            expiries
                .Where(e => e.Store == "kafka")
                .OrderBy(e => e.Name, StringComparer.Ordinal)
                .Select(e => (e.Name, e.ExpiresBy))
        );
        AssertQueues(expiries);

        static ConfigEntry Set(string setting, TimeSpan time) =>
            new()
            {
                Name = setting,
                Value = $"{time.TotalMilliseconds}",
                IncrementalOperation = AlterConfigOpType.Set,
            };
    }

    /// <summary>Not every installation runs analyses, but every one has an event topic.</summary>
    [Fact]
    public async Task A_missing_job_topic_is_left_out_but_a_missing_event_topic_is_listed()
    {
        TestServers.NeedsRealKafka("the retention of topics");
        var name = FreshName();
        using var admin = Admin(TestServers.Kafka);
        await using (await TestTopic.CreateAsync(name, 1))
        {
            var expiry = Assert.Single(await ReadAsync(admin, name), e => e.Store == "kafka");
            Assert.Equal((name, true), (expiry.Name, expiry.ExpiresBy > Received));
        }
        await Until.TrueAsync("the topic is deleted", TimeSpan.FromSeconds(20), async () =>
            (await ReadAsync(admin, name)).Find(e => e.Store == "kafka") is { ExpiresBy: null } gone
            && gone.Name == name
            && gone.Note.StartsWith("not known", StringComparison.Ordinal)
        );
    }

    /// <summary>Otherwise a receipt would imply that no copies of analysis jobs exist.</summary>
    [Fact]
    public async Task While_the_broker_is_unavailable_topics_are_listed_as_unknown_and_queues_are_still_listed()
    {
        using var admin = Admin("127.0.0.1:1");
        var expiries = await ReadAsync(admin, "t").WaitAsync(TimeSpan.FromSeconds(30), Cancellation);
        var topics = expiries.Where(e => e.Store == "kafka").ToList();
        Assert.Equal(["t", "t.requests", "t.results"], topics.Select(t => t.Name));
        Assert.All(topics, t =>
            Assert.Equal((null, true), (t.ExpiresBy, t.Note.StartsWith("not known", StringComparison.Ordinal)))
        );
        AssertQueues(expiries);
    }

    /// <summary>The default retry delays, summed by hand: 1 s + 10 s + 1 min + 10 min.</summary>
    static void AssertQueues(IEnumerable<ErasureExpiry> expiries)
    {
        (string, DateTime?, string)[] queues =
        [
            ("retry queues", Received.AddSeconds(671), "the delays of"),
            ("queues of long jobs and isolated records", null, "do not expire:"),
            ("t.dead-letters", null, "does not expire:"),
        ];
        Assert.Equal(
            queues,
            expiries
                .Where(e => e.Store == "rabbitmq")
                .Select(e => (e.Name, e.ExpiresBy, string.Join(' ', e.Note.Split(' ').Take(3))))
        );
    }
}
