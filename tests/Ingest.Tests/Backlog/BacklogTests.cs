using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Helpers.Samples;
using Pipeline.Ingest.Backlog;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Backlog;

/// <summary>
/// What clients and operators see while events-postgres lags. No processor runs here: the tests write its offsets
/// themselves.
/// </summary>
public sealed class BacklogTests
{
    const int Partitions = 2;

    /// <summary>The backlog is probed four times a second. The rest of the timeout allows for a busy machine.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_full_partition_rejects_its_users_and_a_full_topic_rejects_every_batch_until_the_backlog_is_stored()
    {
        const string name = "bounded";
        await using var broker = await EmbeddedBroker.StartAsync($"{name}:{Partitions}");
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Kafka__EventsTopic"] = name, ["Pipeline__Ingest__RetryAfter"] = "00:00:07" },
            database: true,
            broker.Servers
        );
        await Until.TrueAsync("the schema exists", Timeout, host.Database!.HasSchemaAsync);
        await BacklogAsync(host, b =>
            b.GetProperty("kept_bytes").Deserialize<long?>() == RetentionLimits.Embedded.Bytes
        );
        var users = Enumerable
            .Range(0, 100)
            .Select(i => $"u{i}")
            .GroupBy(u => KeyPartitioner.GetPartition(u.Bytes(), Partitions))
            .Select(g => g.First())
            .ToArray();

        // 1. One partition is full, so only its user must retry.
        var rejected = await FillAsync(host, users[0]);
        rejected.AssertProblem(503, "backlog_full");
        Assert.Equal(("7", "0 retry backlog_full"), (rejected.Header("Retry-After"), rejected.Results[0]));
        var mixed = await host.PostAsync(Batch(Event(users[1]), Event(users[0]), "{}"));
        Assert.Equal((200, 1), (mixed.Status, mixed.Json.GetProperty("processed_count").GetInt32()));
        Assert.Equal(["1 retry backlog_full", "2 rejected missing_field"], mixed.Results);
        await AssertSameUsersInAnotherNotationAsync(host, users);

        // 2. All partitions are full. Ingest no longer reads request bodies, but health checks and metrics still work.
        await FillAsync(host, users[1]);
        await BacklogAsync(host, b => b.GetProperty("closed_partitions").GetInt32() == Partitions);
        await Until.TrueAsync("batches are rejected regardless of their content", Timeout, async () =>
            (await host.PostAsync("{}")).Status == 503
        );
        Assert.Equal("HTTP/1.1 503 Service Unavailable", await StatusOfUnsentBodyAsync(host));
        var health = await host.GetAsync("/health");
        Assert.Equal(
            (200, "degraded", 200),
            (
                health.Status,
                health.Json.GetProperty("status").GetString(),
                (await host.GetAsync("/health/ready")).Status
            )
        );
        Assert.Equal(
            "in memory, until the embedded broker exits",
            health.Json.GetProperty("backlog").GetProperty("kept").GetString()
        );
        var metrics = await host.MetricsAsync();
        Assert.Equal(
            (Partitions, RetentionLimits.Embedded.Bytes!.Value),
            (
                metrics.Value("pipeline_ingest_backlog_closed_partitions"),
                metrics.Value("pipeline_ingest_backlog_limit_bytes")
            )
        );
        Assert.InRange(
            metrics.Value("pipeline_ingest_backlog_bytes"),
            RetentionLimits.Embedded.Bytes.Value / 2,
            RetentionLimits.Embedded.Bytes.Value
        );
        Assert.True(metrics.Value("pipeline_ingest_refused_batches_total", "code", "backlog_full") >= 1);

        // 3. Once everything is stored, Ingest accepts events again without intervention.
        await StoreAsync(host, broker.Servers, name);
        await BacklogAsync(host, b =>
            b.GetProperty("closed_partitions").GetInt32() == 0 && b.GetProperty("unread_bytes").GetInt64() == 0
        );
        Assert.Equal(200, (await host.PostAsync(Batch(users.Select(u => Event(u))))).Status);
    }

    /// <summary>
    /// Events with a numeric timestamp are parsed from a normalized copy, which must have the same user.
    /// </summary>
    static async Task AssertSameUsersInAnotherNotationAsync(IngestUnderTest host, string[] users)
    {
        var events = users.Select(u =>
            Event(u).Replace("\"2024-01-01T00:00:00Z\"", "1704067200", StringComparison.Ordinal)
        );
        var response = await host.PostAsync(Batch(events));
        Assert.Equal((200, "0 retry backlog_full"), (response.Status, Assert.Single(response.Results)));
    }

    [Fact]
    [Release]
    public async Task Health_reports_the_deadline_for_storing_records_if_retention_is_time_based()
    {
        TestServers.NeedsRealKafka("time-based retention");
        var name = $"aged-{Guid.NewGuid():N}";
        var start = TimeProvider.System.GetUtcNow();
        await using var topic = await TestTopic.CreateAsync(name, Partitions, settings: ("retention.ms", "3600000"));
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Kafka__EventsTopic"] = name },
            database: true,
            TestServers.Kafka
        );
        await Until.TrueAsync("the schema exists", Timeout, host.Database!.HasSchemaAsync);
        await BacklogAsync(host, b =>
            b.GetProperty("store_by").ValueKind == JsonValueKind.Null
            && b.GetProperty("kept_bytes").ValueKind == JsonValueKind.Null
        );
        Assert.Equal(200, (await host.PostAsync(Batch(Event("a")))).Status);
        var backlog = await BacklogAsync(host, b => b.GetProperty("store_by").ValueKind == JsonValueKind.String);
        // A tenth of the retention time is reserved for catching up. A new record's age counts from the last probe
        // before it arrived.
        Assert.InRange(
            backlog.GetProperty("store_by").GetDateTimeOffset() - TimeSpan.FromMinutes(54),
            start,
            TimeProvider.System.GetUtcNow()
        );
        await StoreAsync(host, TestServers.Kafka, name);
        await BacklogAsync(host, b => b.GetProperty("store_by").ValueKind == JsonValueKind.Null);
    }

    [Fact]
    public void Retention_limits_apply_only_if_the_cleanup_policy_includes_delete()
    {
        static RetentionLimits Of(string policy, string bytes) =>
            RetentionLimits.FromConfig(
                new Dictionary<string, string>
                {
                    ["cleanup.policy"] = policy,
                    ["retention.bytes"] = bytes,
                    ["retention.ms"] = "1000",
                }
            );
        Assert.Equal(new RetentionLimits(5, 1000), Of("delete", "5"));
        Assert.Equal(new RetentionLimits(5, 1000, IsCompacted: true), Of("compact,delete", "5"));
        Assert.Equal(new RetentionLimits(null, 1000), Of("delete", "-1"));
        Assert.Equal(RetentionLimits.None with { IsCompacted = true }, Of("compact", "5"));
        Assert.Contains("cleanup.policy", Of("compact", "5").Warning, StringComparison.Ordinal);
    }

    /// <summary>Sends one user's events until a whole batch is rejected.</summary>
    static async Task<TestResponse> FillAsync(IngestUnderTest host, string user)
    {
        var body = Batch(Enumerable.Repeat(Event(user, data: $$"""{"x":"{{new string('x', 20_000)}}"}"""), 50));
        return await Until.TrueAsync(
            $"{user} is rejected",
            Timeout,
            () => host.PostAsync(body),
            response => response.Status == 503
        );
    }

    static Task<JsonElement> BacklogAsync(IngestUnderTest host, Func<JsonElement, bool> condition) =>
        Until.TrueAsync(
            "the backlog is as expected",
            Timeout,
            async () => (await host.GetAsync("/health")).Json.GetProperty("backlog"),
            b => b.ValueKind == JsonValueKind.Object && condition(b)
        );

    static async Task<string?> StatusOfUnsentBodyAsync(IngestUnderTest host)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", host.Process.Url.Port);
        await client
            .GetStream()
            .WriteAsync(
                Encoding.ASCII.GetBytes(
                    "POST /api/v1/events/batch HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 900000\r\n\r\n{"
                )
            );
        using var reader = new StreamReader(client.GetStream());
        return await reader
            .ReadLineAsync(TestContext.Current.CancellationToken)
            .AsTask()
            .WaitAsync(Timeout, TestContext.Current.CancellationToken);
    }

    /// <summary>
    /// Writes the offsets that events-postgres would have after storing everything that is now in the topic.
    /// </summary>
    static async Task StoreAsync(IngestUnderTest host, string servers, string topic)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = servers })
            .SetLogHandler((_, _) => { })
            .Build();
        var id = (await admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([topic])))
            .TopicDescriptions[0]
            .TopicId.ToString();
        foreach (var (partition, range) in await OffsetQueries.GetOffsetRangesAsync(new(admin), topic, Partitions))
            await host.Database!.RowsAsync(
                "INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', $1, $2, $3, 0, $4)",
                _ => 0,
                id,
                partition,
                topic,
                range.End
            );
    }
}
