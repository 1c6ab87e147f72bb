using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.ServerSettings.Steps;

namespace Pipeline.Pipeline.Tests.ServerSettings;

/// <summary>A broker with ACLs that compacts at once and requires long sessions. The first test starts it.</summary>
public sealed class StrictBroker : IAsyncDisposable
{
    OwnKafka? _kafka;

    public async Task<PipelineUnderTest> CreatePipelineAsync(params (string, string)[] topicSettings)
    {
        OwnKafka.SkipIfMissing();
        _kafka ??= await OwnKafka.StartWithAsync(
            "group.min.session.timeout.ms=20000",
            "log.cleaner.backoff.ms=100",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found=true",
            // The broker's requests to its own controller must be allowed before any ACL is loaded.
            "super.users=User:broker",
            "listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
            "sasl.mechanism.controller.protocol=PLAIN",
            "sasl.enabled.mechanisms=PLAIN",
            "listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "
                + "required username=\"broker\" password=\"secret\" user_broker=\"secret\";"
        );
        return await PipelineUnderTest.CreateAsync(newTopic: name =>
            TestTopic.CreateAsync(name, 1, _kafka.Servers, settings: topicSettings)
        );
    }

    public ValueTask DisposeAsync() => _kafka?.DisposeAsync() ?? default;
}

[Release]
public sealed class BrokerSettingsTests(StrictBroker broker) : IClassFixture<StrictBroker>
{
    [Fact]
    public async Task Compaction_is_reported_and_its_gaps_open_an_incident()
    {
        await using var pipeline = await broker.CreatePipelineAsync(
            ("cleanup.policy", "compact"),
            ("segment.ms", "1"),
            ("min.cleanable.dirty.ratio", "0")
        );
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, 100).Select(_ => RecordOf(Event())));
        using var reader = new ConsumerBuilder<Ignore, Ignore>(
            new ConsumerConfig
            {
                BootstrapServers = pipeline.Topic.Servers,
                GroupId = "reader",
                EnableAutoCommit = false,
                FetchWaitMaxMs = 10,
            }
        ).Build();
        await Until.TrueAsync("Kafka has compacted the topic", TimeSpan.FromSeconds(10), async () =>
        {
            // Only closed segments are compacted, and a new record closes one.
            await pipeline.Topic.PublishAsync([RecordOf(Event()) with { Key = Guid.NewGuid().ToByteArray() }]);
            reader.Assign(new TopicPartitionOffset(pipeline.Topic.Name, 0, 0));
            return reader.Consume(TimeSpan.FromSeconds(5))?.Offset.Value == 99;
        });

        var processors = await pipeline.StartProcessorsAsync(("Pipeline__Kafka__SessionTimeout", "00:00:30"));
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await pipeline.WaitUntilStoredAsync();

        Assert.Equal(
            "compaction 0 99",
            await pipeline.Database.ValueAsync<string>(
                "SELECT concat_ws(' ', kind, from_offset, to_offset) FROM control.incidents WHERE is_event_topic"
            )
        );
        var status = await PipelineUnderTest.Http.GetStringAsync(
            new Uri(ingest.Url, "api/v1/ops/status"),
            TestContext.Current.CancellationToken
        );
        Assert.Contains("events_compacted", status, StringComparison.Ordinal);
        var problem = $"{pipeline.Topic.Name} has cleanup.policy=compact";
        await DoctorReportsAsync(ingest, processors, problem);
        await processors.WaitForLogAsync(problem, TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task A_session_timeout_that_the_broker_rejects_is_reported()
    {
        await using var pipeline = await broker.CreatePipelineAsync();
        var processors = await pipeline.StartProcessorsAsync();

        await DoctorReportsAsync(await pipeline.StartIngestAsync(), processors, "Pipeline:Kafka:SessionTimeout");
    }

    [Fact]
    public async Task A_single_broker_that_cannot_create_its_offsets_topic_is_reported()
    {
        OwnKafka.SkipIfMissing();
        await using var kafka = await OwnKafka.StartWithAsync("offsets.topic.replication.factor=3");
        await using var pipeline = await PipelineUnderTest.CreateAsync(newTopic: name =>
            TestTopic.CreateAsync(name, 1, kafka.Servers)
        );
        var processors = await pipeline.StartProcessorsAsync();

        await processors.WaitForLogAsync("offsets.topic.replication.factor is 3", TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Ingest_adapts_to_a_size_limit_that_ACLs_prevent_it_from_reading()
    {
        await using var pipeline = await broker.CreatePipelineAsync(("max.message.bytes", "131072"));
        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = pipeline.Topic.Servers }
        ).Build();
        await admin.CreateAclsAsync(
            new[] { AclOperation.Read, AclOperation.Write, AclOperation.Delete }.Select(operation => new AclBinding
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
                    PermissionType = AclPermissionType.Allow,
                },
            })
        );
        await Until.TrueAsync("the ACLs apply", TimeSpan.FromSeconds(10), async () =>
            await Record.ExceptionAsync(() => pipeline.Topic.SettingMsAsync("retention.ms")) is DescribeConfigsException
        );

        var detail = await TopicSettingsTests.AssertSizeLimitAsync(pipeline, await pipeline.StartIngestAsync());

        Assert.Contains("max.message.bytes", detail, StringComparison.Ordinal);
    }
}
