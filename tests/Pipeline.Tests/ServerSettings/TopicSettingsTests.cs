using System.Text.Json;
using Confluent.Kafka;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.ServerSettings.Steps;

namespace Pipeline.Pipeline.Tests.ServerSettings;

[Release]
public sealed class TopicSettingsTests
{
    static Func<string, Task<TestTopic>> TopicWith(string name, string value) =>
        topic => TestTopic.CreateAsync(topic, 1, settings: (name, value));

    [Fact]
    public async Task Only_the_events_that_exceed_the_size_limit_are_rejected()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(
            newTopic: TopicWith("max.message.bytes", "131072")
        );
        var ingest = await pipeline.StartIngestAsync();
        await Until.TrueAsync("Ingest has read the topic's settings", TimeSpan.FromSeconds(15), async () =>
            (await JobCalls.SendAsync(HttpMethod.Get, new Uri(ingest.Url, "health"), null)).Item2.TryGetProperty(
                "backlog",
                out var backlog
            )
            && backlog.ValueKind == JsonValueKind.Object
        );

        Assert.Contains("131072", await AssertSizeLimitAsync(pipeline, ingest), StringComparison.Ordinal);
    }

    /// <returns>The detail of a rejection.</returns>
    internal static async Task<string> AssertSizeLimitAsync(PipelineUnderTest pipeline, HostProcess ingest)
    {
        var (status, body) = await SendAsync(ingest, Event(padding: Noise(300_000)));
        var rejection = body.GetProperty("results")[0];
        Assert.Equal((422, "too_large"), (status, rejection.GetProperty("reason").GetString()));

        for (var round = 0; round < 3; round++)
        {
            (_, body) = await SendAsync(
                ingest,
                Enumerable.Range(0, 1000).Select(i => Event(padding: Noise(i == 500 ? 200_000 : 1000, seed: i)))
            );
            Assert.Equal(
                ["500 too_large"],
                body.GetProperty("results")
                    .EnumerateArray()
                    .Select(r => $"{r.GetProperty("index")} {r.GetProperty("reason")}")
            );
        }
        // The limit applies after compression.
        Assert.Equal(200, (await SendAsync(ingest, Event(padding: new string('a', 300_000)))).Status);
        await pipeline.StartProcessorsAsync(("Pipeline__Kafka__SessionTimeout", "00:00:30"));
        await pipeline.WaitForCountAsync((3 * 999) + 1, "pipeline.events");
        return rejection.GetProperty("detail").GetString()!;
    }

    [Fact]
    public async Task A_job_or_result_that_exceeds_the_size_limit_fails_at_once()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.WithAnalysisAsync(TopicWith("max.message.bytes", "262144"));
        var random = CurrentTest.NewRandom();
        string Ewma(string id, int count) =>
            Job(id, "ewma", Enumerable.Range(0, count).Select(_ => (double)random.Next(100)), new { alpha = 0.3 });
        var ingest = await pipeline.StartIngestAsync();
        Assert.Equal(202, (await PostAsync(ingest, "compute", Ewma("large", 30_000))).Status);
        // These results are too large only together.
        for (var i = 0; i < 4; i++)
            Assert.Equal(202, (await PostAsync(ingest, "compute", Ewma($"small-{i}", 8000))).Status);
        var request = Job("request", "sum", Enumerable.Range(0, 30_000).Select(_ => random.NextDouble()));
        Assert.Equal(413, (await PostAsync(ingest, "compute", request)).Status);

        await pipeline.StartProcessorsAsync([.. AllConsumers, ("Pipeline__Analysis__LongFrom", "00:00:05")]);

        await pipeline.WaitForCountAsync(5, "control.tasks WHERE state >= 7");
        Assert.Equal(4, await pipeline.CountAsync("control.tasks WHERE result IS NOT NULL"));
        Assert.Matches(
            "^too_large 1 .*262144.*max.message.bytes",
            await pipeline.Database.ValueAsync<string>(
                "SELECT concat_ws(' ', error_code, attempts, error_message) FROM control.tasks WHERE request_id = 'large'"
            )
        );
    }

    [Fact]
    public async Task An_event_is_stored_although_its_record_has_a_wrong_timestamp()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(newTopic: name =>
            TestTopic.CreateAsync(name, 1, settings: [("message.timestamp.type", "CreateTime"), ("retention.ms", "-1")])
        );
        var (now, future) = (TimeProvider.System.GetUtcNow(), Event());
        future["timestamp"] = now.AddDays(3);
        using var producer = new ProducerBuilder<Null, string>(TestTopic.ProducerSettings()).Build();
        foreach (
            var (value, stamp) in new[]
            {
                (Event(), now.ToUnixTimeSeconds()),
                (Event(), now.AddDays(-2).ToUnixTimeMilliseconds()),
                (future, now.ToUnixTimeMilliseconds()),
            }
        )
            await producer.ProduceAsync(
                pipeline.Topic.Name,
                new() { Value = value.ToJsonString(), Timestamp = new(stamp, TimestampType.CreateTime) },
                TestContext.Current.CancellationToken
            );

        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();

        Assert.Equal(2, await pipeline.CountAsync("pipeline.events WHERE received_at = occurred_at"));
        Assert.Equal(
            1,
            await pipeline.CountAsync(
                "pipeline.dead_letters WHERE reason = 'timestamp_out_of_range' AND \"offset\" = 2"
            )
        );
    }

    [Fact]
    public async Task Gaps_in_a_topic_that_is_not_compacted_get_a_note_and_no_incident()
    {
        TestServers.NeedsRealKafka("transactions");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var settings = TestTopic.ProducerSettings();
        settings.TransactionalId = pipeline.Topic.Name;
        using var producer = new ProducerBuilder<Null, string>(settings).Build();
        producer.InitTransactions(TimeSpan.FromMinutes(1));
        foreach (var end in (Action[])[producer.AbortTransaction, producer.CommitTransaction])
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(
                pipeline.Topic.Name,
                new() { Value = Event().ToJsonString() },
                TestContext.Current.CancellationToken
            );
            end();
        }

        var processors = await pipeline.StartProcessorsAsync();
        await pipeline.WaitForCountAsync(1, "pipeline.events");

        await DoctorNotesAsync(await pipeline.StartIngestAsync(), processors, $"some offsets of {pipeline.Topic.Name}");
        Assert.Equal(0, await pipeline.CountAsync("control.incidents"));
    }

    [Fact]
    public async Task A_missing_topic_is_named_with_its_setting_and_other_topics_are_still_stored()
    {
        TestServers.NeedsRealKafka("deleting topics");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var (deleted, typo) = ($"{pipeline.Topic.Name}.deleted", $"{pipeline.Topic.Name}.typo");
        var ingest = await pipeline.LaunchIngestAsync(
            ("Pipeline__Kafka__EventsTopic", typo),
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Advisor__SnapshotInterval", "2s")
        );
        HostProcess processors;
        await using (await TestTopic.CreateAsync(deleted, 1))
        {
            processors = await pipeline.StartProcessorsAsync(("Pipeline__Kafka__EventTopics__1__Name", deleted));
            await pipeline.WaitForCountAsync(2, "pipeline.offsets");
        }

        await DoctorReportsAsync(
            ingest,
            processors,
            $"{deleted} (Pipeline:Kafka:EventTopics)",
            $"{typo} (Pipeline:Kafka:EventsTopic)"
        );
        await Until.TrueAsync("the processors are ready", TimeSpan.FromSeconds(10), async () =>
            (await PipelineUnderTest.Http.GetAsync(new Uri(processors.Url, "health/ready"))).IsSuccessStatusCode
        );
        await pipeline.Topic.PublishAsync([RecordOf(Event())]);
        await pipeline.WaitForCountAsync(1, "pipeline.events");
        await Until.TrueAsync(
            "the advisor names the topic",
            TimeSpan.FromSeconds(10),
            () => CommandLineTests.RunAsync(ingest.Url, "advise"),
            result => result.Output.Contains(typo, StringComparison.Ordinal)
        );
    }
}
