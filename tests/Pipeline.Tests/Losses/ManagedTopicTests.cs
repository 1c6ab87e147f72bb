using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Pipeline.Tests.Restores;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>A managed topic keeps each record until it is stored, and other topics warn before records expire.</summary>
[Slow]
public sealed class ManagedTopicTests
{
    static readonly (string, string)[] ShortPeriod =
    [
        ("Pipeline__Retention__Records", "2s"),
        ("Pipeline__Retention__Interval", "1s"),
    ];

    static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task No_accepted_event_expires_while_the_processors_are_stopped_for_longer_than_the_period()
    {
        await using var kafka = await OwnKafka.StartWithAsync(
            "log.retention.ms=3000",
            "log.retention.check.interval.ms=200",
            "log.initial.task.delay.ms=0"
        );
        await using var pipeline = await CreateWithoutTopicAsync(kafka.Servers);
        var first = await pipeline.StartProcessorsAsync([.. ShortPeriod, OnePartition]);
        await pipeline.Topic.WaitUntilCreatedAsync(1);
        var ingest = await pipeline.StartIngestAsync();
        await SendAsync(ingest, "early", 5);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, await first.StopAsync(StopTimeout));

        await SendAsync(ingest, "late", 20);
        // When a later record of an ordinary topic has expired, these would have too.
        await using (var ordinary = await TestTopic.CreateAsync("ordinary", 1, kafka.Servers))
        {
            await ordinary.PublishAsync(NumberedEvents.Of("other", 1));
            await WaitForStartAsync(ordinary, 1);
        }
        Assert.InRange((await pipeline.Topic.StartOffsetsAsync())[0], 0, 5);

        await pipeline.StartProcessorsAsync(ShortPeriod);
        await WaitForStartAsync(pipeline.Topic, 25);
        Assert.Equal("early 5/5, late 20/20", await pipeline.Database.ValueAsync<string>(NumberedEvents.CountsSql));
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    public async Task An_existing_topic_is_trimmed_only_after_the_command_that_doctor_names()
    {
        TestServers.NeedsRealKafka("settings of topics");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, newTopic: name =>
            TestTopic.CreateAsync(name, 1, settings: ("retention.ms", "-1"))
        );
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("ada", 10));
        var (processors, ingest) = (
            await pipeline.StartProcessorsAsync(ShortPeriod),
            await pipeline.StartIngestAsync()
        );
        await pipeline.WaitUntilStoredAsync();
        var command = $"pipeline process --manage-topic {pipeline.Topic.Name}";
        Assert.Contains(command, await DoctorAsync(ingest, processors), StringComparison.Ordinal);
        Assert.Equal(2, (await pipeline.CommandAsync("Processors", ["--manage-topic", "unknown"])).ExitCode);
        Assert.Equal(0, (await pipeline.Topic.StartOffsetsAsync())[0]);

        var (exitCode, output) = await pipeline.CommandAsync("Processors", ["--manage-topic", pipeline.Topic.Name]);

        Assert.True(exitCode == 0, output);
        await WaitForStartAsync(pipeline.Topic, 10);
        Assert.Equal(1, await pipeline.Topic.SettingMsAsync("flush.messages"));
        Assert.DoesNotContain(command, await DoctorAsync(ingest, processors), StringComparison.Ordinal);

        // Another topic with the same name and settings isn't Pipeline's.
        await pipeline.Topic.RecreateAsync();
        await Until.DoneAsync(
            "doctor names the command again",
            () => DoctorAsync(ingest, processors),
            text => text.Contains(command, StringComparison.Ordinal)
        );
    }

    [Fact]
    [Release]
    public async Task Records_stay_until_the_InfluxDB_consumer_has_read_them()
    {
        TestServers.NeedsRealKafka("deleting records");
        await using var pipeline = await CreateWithoutTopicAsync(TestServers.Kafka, withInflux: true);
        var both = await pipeline.StartProcessorsAsync(OnePartition);
        await pipeline.Topic.WaitUntilCreatedAsync(1);
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("early", 5));
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, await both.StopAsync(StopTimeout));
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("late", 10));

        var postgres = await pipeline.StartProcessorsAsync([
            .. ShortPeriod,
            ("Pipeline__Processors__Roles", "events-postgres"),
        ]);
        var ingest = await pipeline.StartIngestAsync();
        await Until.DoneAsync(
            "doctor names the consumer",
            () => DoctorAsync(ingest, postgres),
            text => text.Contains("events-influx has not read", StringComparison.Ordinal)
        );
        await pipeline.WaitUntilStoredAsync();
        Assert.InRange((await pipeline.Topic.StartOffsetsAsync())[0], 0, 5);

        var influx = await pipeline.StartProcessorsAsync(("Pipeline__Processors__Roles", "events-influx"));
        // The consumer saves its offsets once a minute.
        await Until.TrueAsync("all records are deleted", TimeSpan.FromSeconds(120), async () =>
            (await pipeline.Topic.StartOffsetsAsync())[0] == 15
        );
        Assert.Null(influx.Find("out of range"));
    }

    [Fact]
    [Release]
    public async Task Doctor_and_receipts_say_when_Kafka_refuses_to_delete()
    {
        await using var kafka = await OwnKafka.StartWithAsync(
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found=true"
        );
        await using var pipeline = await CreateWithoutTopicAsync(kafka.Servers);
        // The default period applies, so nothing is due.
        var processors = await pipeline.StartProcessorsAsync(
            OnePartition,
            ("Pipeline__Retention__Interval", "1s"),
            ("Pipeline__Retention__Ledger", "14d")
        );
        await pipeline.Topic.WaitUntilCreatedAsync(1);
        var ingest = await pipeline.StartIngestAsync(Status.Operations);
        await SendAsync(ingest, "eve", 3);
        await pipeline.WaitUntilStoredAsync();
        using var erased = await PipelineUnderTest.Http.DeleteAsync(new Uri(ingest.Url, "api/v1/events/events/eve"));
        var id = (await erased.Content.ReadFromJsonAsync<JsonNode>())!["erasure_id"];
        var expiry = await WaitForExpiryAsync(isKnown: true);
        // Seven days, and as many for a segment.
        Assert.Equal(14, ((DateTimeOffset)expiry["expires_by"]! - TimeProvider.System.GetUtcNow()).TotalDays, 0.01);

        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = kafka.Servers }).Build();
        var denial = Acl(AclOperation.Delete, AclPermissionType.Deny);
        await admin.CreateAclsAsync([Acl(AclOperation.All, AclPermissionType.Allow), denial]);
        expiry = await WaitForExpiryAsync(isKnown: false);
        Assert.Contains("authorization failed", $"{expiry["note"]}", StringComparison.OrdinalIgnoreCase);
        Assert.Contains(
            "authorization failed",
            await DoctorAsync(ingest, processors),
            StringComparison.OrdinalIgnoreCase
        );

        await admin.DeleteAclsAsync([denial.ToFilter()]);
        await WaitForExpiryAsync(isKnown: true);
        Assert.Equal(0, (await pipeline.Topic.StartOffsetsAsync())[0]);

        async Task<JsonNode> WaitForExpiryAsync(bool isKnown) =>
            (
                await Until.DoneAsync(
                    $"the receipt's time is known: {isKnown}",
                    async () =>
                        (await GetAsync(ingest, $"api/v1/erasures/{id}"))["by_age"]!
                            .AsArray()
                            .FirstOrDefault(e => $"{e!["name"]}" == pipeline.Topic.Name),
                    e => e is not null && e["expires_by"] is not null == isKnown
                )
            )!;

        AclBinding Acl(AclOperation operation, AclPermissionType permission) =>
            new()
            {
                Pattern = new()
                {
                    Type = ResourceType.Topic,
                    Name = pipeline.Topic.Name,
                    ResourcePatternType = ResourcePatternType.Literal,
                },
                Entry = new()
                {
                    Principal = "User:ANONYMOUS",
                    Host = "*",
                    Operation = operation,
                    PermissionType = permission,
                },
            };
    }

    [Fact]
    [Release]
    public async Task Ingest_is_degraded_before_unstored_events_expire_in_another_topic()
    {
        TestServers.NeedsRealKafka("settings of topics");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, newTopic: name =>
            TestTopic.CreateAsync(name, 1, settings: ("retention.ms", "50000"))
        );
        var ingest = await pipeline.StartIngestAsync();
        await SendAsync(ingest, "ada", 3);
        Assert.Null((await GetAsync(ingest, "health"))["backlog"]!["warning"]);

        var health = await Until.TrueAsync(
            "Ingest warns",
            TimeSpan.FromSeconds(60),
            () => GetAsync(ingest, "health"),
            h => h["backlog"]!["warning"] is not null
        );
        Assert.Equal("degraded", $"{health["status"]}");
        Assert.Contains("will expire", $"{health["backlog"]!["warning"]}", StringComparison.Ordinal);

        await pipeline.StartProcessorsAsync();
        await Until.DoneAsync(
            "Ingest is healthy",
            () => GetAsync(ingest, "health"),
            h => $"{h["status"]}" == "healthy"
        );
    }

    static (string, string) OnePartition => ("Pipeline__Kafka__Partitions", "1");

    static Task<PipelineUnderTest> CreateWithoutTopicAsync(string servers, bool withInflux = false) =>
        PipelineUnderTest.CreateAsync(1, withInflux, newTopic: name =>
            Task.FromResult(TestTopic.Expect(name, servers))
        );

    static Task WaitForStartAsync(TestTopic topic, long offset) =>
        Until.DoneAsync(
            $"{topic.Name} starts at {offset}",
            async () => (await topic.StartOffsetsAsync())[0],
            start => start == offset
        );

    static async Task SendAsync(HostProcess ingest, string user, int count)
    {
        var events = NumberedEvents.Of(user, count).Select(record => JsonNode.Parse(record.Value));
        using var response = await PipelineUnderTest.Http.PostAsJsonAsync(
            new Uri(ingest.Url, "api/v1/events/batch"),
            new { events }
        );
        Assert.Equal(count, (int?)(await response.Content.ReadFromJsonAsync<JsonNode>())!["processed_count"]);
    }

    static async Task<JsonNode> GetAsync(HostProcess host, string path) =>
        JsonNode.Parse(await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(host.Url, path)))!;

    /// <summary>Returns the findings and the notes.</summary>
    static async Task<string> DoctorAsync(HostProcess ingest, HostProcess processors)
    {
        var (_, output, error) = await PipelineCommand.RunAsync([
            "doctor",
            "--url",
            $"{ingest.Url}",
            "--processors-url",
            $"{processors.Url}",
        ]);
        return output + error;
    }
}
