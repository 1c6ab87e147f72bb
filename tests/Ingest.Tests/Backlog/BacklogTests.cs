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
/// What clients and operators are told while events-postgres does not keep up. Nobody stores anything here: the tests
/// write its place themselves.
/// </summary>
public sealed class BacklogTests
{
    const int Partitions = 2;

    /// <summary>It is looked at four times a second; the rest is a busy machine.</summary>
    static readonly TimeSpan Noticed = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_full_partition_refuses_its_own_users_alone_and_all_full_refuse_unread_until_more_is_stored()
    {
        const string name = "bounded";
        await using var broker = await EmbeddedBroker.StartAsync($"{name}:{Partitions}");
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Kafka__EventsTopic"] = name, ["Pipeline__Ingest__RetryAfter"] = "00:00:07" },
            database: true,
            broker.Servers
        );
        await Until.TrueAsync("the schema is there", Noticed, host.Database!.HasSchemaAsync);
        await BacklogAsync(host, b =>
            b.GetProperty("kept_bytes").Deserialize<long?>() == RetentionLimits.Embedded.Bytes
        );
        var users = Enumerable
            .Range(0, 100)
            .Select(i => $"u{i}")
            .GroupBy(u => KeyPartitioner.GetPartition(u.Bytes(), Partitions))
            .Select(g => g.First())
            .ToArray();

        // 1. One user's partition: only that user waits.
        var refused = await FillAsync(host, users[0]);
        refused.IsProblem(503, "backlog_full");
        Assert.Equal(("7", "0 retry backlog_full"), (refused.Header("Retry-After"), refused.Results[0]));
        var mixed = await host.PostAsync(Batch(Event(users[1]), Event(users[0]), "{}"));
        Assert.Equal((200, 1), (mixed.Status, mixed.Json.GetProperty("processed_count").GetInt32()));
        Assert.Equal(["1 retry backlog_full", "2 rejected missing_field"], mixed.Results);
        await AssertSameUsersInAnotherNotationAsync(host, users);

        // 2. Every partition: the body is not read any more, and what does not depend on it goes on.
        await FillAsync(host, users[1]);
        await BacklogAsync(host, b => b.GetProperty("closed_partitions").GetInt32() == Partitions);
        await Until.TrueAsync("batches are refused whatever they hold", Noticed, async () =>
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

        // 3. All is stored: events are taken again, by itself.
        await StoreAsync(host, broker.Servers, name);
        await BacklogAsync(host, b =>
            b.GetProperty("closed_partitions").GetInt32() == 0 && b.GetProperty("unread_bytes").GetInt64() == 0
        );
        Assert.Equal(200, (await host.PostAsync(Batch(users.Select(u => Event(u))))).Status);
    }

    /// <summary>Such events are read from a copy; whose they are does not change.</summary>
    static async Task AssertSameUsersInAnotherNotationAsync(IngestUnderTest host, string[] users)
    {
        var events = users.Select(u =>
            Event(u).Replace("\"2024-01-01T00:00:00Z\"", "1704067200", StringComparison.Ordinal)
        );
        var answer = await host.PostAsync(Batch(events));
        Assert.Equal((200, "0 retry backlog_full"), (answer.Status, Assert.Single(answer.Results)));
    }

    [Fact]
    [Slow]
    public async Task Where_records_expire_by_age_health_says_by_when_they_have_to_be_stored()
    {
        TestServers.NeedsRealKafka("a topic with a time");
        var name = $"aged-{Guid.NewGuid():N}";
        var start = TimeProvider.System.GetUtcNow();
        await using var topic = await TestTopic.CreateAsync(name, Partitions, settings: ("retention.ms", "3600000"));
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Kafka__EventsTopic"] = name },
            database: true,
            TestServers.Kafka
        );
        await Until.TrueAsync("the schema is there", Noticed, host.Database!.HasSchemaAsync);
        await BacklogAsync(host, b =>
            b.GetProperty("store_by").ValueKind == JsonValueKind.Null
            && b.GetProperty("kept_bytes").ValueKind == JsonValueKind.Null
        );
        Assert.Equal(200, (await host.PostAsync(Batch(Event("a")))).Status);
        var backlog = await BacklogAsync(host, b => b.GetProperty("store_by").ValueKind == JsonValueKind.String);
        // A tenth of the hour is left for catching up. What is new counts from the look before it came.
        Assert.InRange(
            backlog.GetProperty("store_by").GetDateTimeOffset() - TimeSpan.FromMinutes(54),
            start,
            TimeProvider.System.GetUtcNow()
        );
        await StoreAsync(host, TestServers.Kafka, name);
        await BacklogAsync(host, b => b.GetProperty("store_by").ValueKind == JsonValueKind.Null);
    }

    [Fact]
    public void Only_what_a_topic_deletes_is_a_bound()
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

    /// <summary>Sends one user's events until none is taken.</summary>
    static async Task<Answer> FillAsync(IngestUnderTest host, string user)
    {
        var body = Batch(Enumerable.Repeat(Event(user, data: $$"""{"x":"{{new string('x', 20_000)}}"}"""), 50));
        return await Until.TrueAsync(
            $"{user} is refused",
            Noticed,
            () => host.PostAsync(body),
            answer => answer.Status == 503
        );
    }

    static Task<JsonElement> BacklogAsync(IngestUnderTest host, Func<JsonElement, bool> isSo) =>
        Until.TrueAsync(
            "the backlog is as expected",
            Noticed,
            async () => (await host.GetAsync("/health")).Json.GetProperty("backlog"),
            b => b.ValueKind == JsonValueKind.Object && isSo(b)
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
            .WaitAsync(Noticed, TestContext.Current.CancellationToken);
    }

    /// <summary>
    /// Writes what events-postgres would have written when it had stored all that is in the topic now.
    /// </summary>
    static async Task StoreAsync(IngestUnderTest host, string servers, string topic)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = servers })
            .SetLogHandler((_, _) => { })
            .Build();
        var id = (await admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([topic])))
            .TopicDescriptions[0]
            .TopicId.ToString();
        foreach (var (partition, held) in await OffsetQueries.GetOffsetRangesAsync(new(admin), topic, Partitions))
            await host.Database!.RowsAsync(
                "INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', $1, $2, $3, 0, $4)",
                _ => 0,
                id,
                partition,
                topic,
                held.End
            );
    }
}
