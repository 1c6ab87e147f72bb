using System.Text;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Restores;

/// <summary>Several pipelines share one restore, because each start of the broker takes seconds.</summary>
[Release]
public sealed class KafkaRestoreTests
{
    const string IncidentsSql = """
        SELECT coalesce(string_agg(concat(partition, ':', from_offset, '-', to_offset), ' ' ORDER BY partition), '')
        FROM control.incidents WHERE is_event_topic
        """;

    [Fact]
    public async Task Every_consumer_continues_where_a_restored_partition_diverges()
    {
        await using var relay = new TcpProxy("127.0.0.1", 0);
        await using var kafka = await OwnKafka.StartBehindProxyAsync(relay.Port);
        relay.RedirectTo(new Uri($"tcp://{kafka.ProxyTarget}").Port);
        Task<TestTopic> NewTopicAsync(string name) => TestTopic.CreateAsync(name, 2, kafka.Servers);
        await using var running = await PipelineUnderTest.CreateAsync(withInflux: true, newTopic: NewTopicAsync);
        await using var upgraded = await PipelineUnderTest.CreateAsync(newTopic: NewTopicAsync);
        await running.WithAnalysisAsync(name => TestTopic.CreateAsync(name, 1, kafka.Servers));
        async Task PublishAsync(TopicRecord[] events, params int[] jobs)
        {
            await SendAsync(running.Topic, events);
            await SendAsync(upgraded.Topic, events);
            await SendAsync(running.Requests, jobs.Select(JobWithoutId));
        }

        // The copy is of a stopped broker, so the lost records and the new ones have the same leader epoch.
        await PublishAsync([.. Events("early", 5, 5), new TopicRecord(null, "{"u8.ToArray(), 0)], 1);
        await kafka.StopAsync(1);
        await kafka.CopyDataAsync(1);
        await kafka.EnsureRunningAsync(1);
        await PublishAsync(Events("lost", 10, 10), 2);
        await running.StartProcessorsAsync(
            ("Pipeline__Kafka__BootstrapServers", $"127.0.0.1:{relay.Port}"),
            ("Pipeline__Kafka__SessionTimeout", "00:00:45"),
            ("Pipeline__Processors__Roles", "events-postgres,events-influx,analysis,results-postgres"),
            ("Pipeline__Analysis__Python", "off")
        );
        await StoreWithoutChecksumsAsync(upgraded);
        var replays = new ReplayCalls(await running.StartIngestAsync(ReplayCalls.Operations));
        await StoredAsync(running, "early 10/10, lost 20/20");
        await replays.StartAsync("name=before");
        await replays.CaughtUpAsync("before");
        await Until.DoneAsync("the points are written", running.Influx!.PointsAsync, points => points == 30);
        await JobCalls.EndedAsync(running, 2);

        // Partition 0 grows past the consumers' position before they reach the broker again. Partition 1 stays short.
        relay.Pause();
        await kafka.KillAsync(1);
        await kafka.RestoreDataAsync(1);
        await kafka.EnsureRunningAsync(1);
        await PublishAsync(Events("new", 15, 3), 3, 4);
        relay.Resume();

        await AssertUpgradedRecoversAsync(upgraded);
        await AssertRunningRecoversAsync(running, replays);
    }

    static async Task AssertRunningRecoversAsync(PipelineUnderTest pipeline, ReplayCalls replays)
    {
        const string All = "early 10/10, lost 20/20, new 18/18";
        await StoredAsync(pipeline, All);
        Assert.Equal(new Outcomes(Stored: 48, DeadLettered: 1), await pipeline.Database.OutcomesAsync());
        await Until.DoneAsync("the new points are written", pipeline.Influx!.PointsAsync, points => points == 48);
        await JobCalls.EndedAsync(pipeline, 4);
        Assert.Equal(
            ["1", "2", "3", "4"],
            (await JobCalls.RowsAsync(pipeline)).Select(row => row.Split('|')[^1]).Order()
        );

        await replays.CaughtUpAsync("before");
        await replays.AssertMatchesLiveAsync("before");
        await replays.StartAsync("name=part&from=2020-01-01T00:00:00Z");
        await replays.CaughtUpAsync("part");
        Assert.Equal(49, (await replays.SendAsync(HttpMethod.Get, "/part")).Body.GetProperty("passed").GetInt32());
        await replays.StartAsync("name=after");
        await replays.CaughtUpAsync("after");
        await replays.PromoteAsync("after");
        await SendAsync(pipeline.Topic, Events("promoted", 1, 1));
        await StoredAsync(pipeline, $"{All}, promoted 2/2");
        Assert.Equal("0:6-16 1:5-15", await pipeline.Database.ValueAsync<string>(IncidentsSql));
    }

    /// <summary>Stores the events as release 0.2.0 did. In partition 1, retention has also removed the rows.</summary>
    static async Task StoreWithoutChecksumsAsync(PipelineUnderTest pipeline)
    {
        var processors = await pipeline.StartProcessorsAsync();
        await StoredAsync(pipeline, "early 10/10, lost 20/20");
        Assert.Equal(0, await processors.StopAsync(TimeSpan.FromMinutes(1)));
        await ExecuteAsync(
            pipeline,
            """
            TRUNCATE control.partition_heads, control.record_checksums;
            DELETE FROM rev_1.events WHERE log_id = (SELECT log_id FROM rev_1.offsets WHERE partition = 1);
            INSERT INTO control.retention (revision, rows_from) VALUES ('rev_1', now())
            ON CONFLICT (revision) DO UPDATE SET rows_from = now()
            """
        );
    }

    static async Task AssertUpgradedRecoversAsync(PipelineUnderTest pipeline)
    {
        var processors = await pipeline.StartProcessorsAsync();
        await processors.WaitForLogAsync("ledger_expired", TimeSpan.FromSeconds(30));
        await StoredAsync(pipeline, "early 5/5, lost 10/10, new 15/15");
        Assert.Equal("0:6-16 1:0-15", await pipeline.Database.ValueAsync<string>(IncidentsSql));
        await ExecuteAsync(pipeline, "UPDATE control.incidents SET acknowledged_at = now()");
        await StoredAsync(pipeline, "early 10/10, lost 10/10, new 18/18");
    }

    static TopicRecord[] Events(string user, int first, int second) =>
        [.. NumberedEvents.Of(user, first), .. NumberedEvents.Of(user, second, partition: 1)];

    static TopicRecord JobWithoutId(int value) =>
        new(null, Encoding.UTF8.GetBytes($$$"""{"algorithm":"sum","input":{"values":[{{{value}}}]}}"""), 0);

    /// <summary>Uses a new producer, because one from before the restore may be stuck.</summary>
    static async Task SendAsync(TestTopic topic, IEnumerable<TopicRecord> records)
    {
        await topic.PublishAsync(records);
        topic.CloseProducer();
    }

    static Task ExecuteAsync(PipelineUnderTest pipeline, string sql) => pipeline.Database.RowsAsync(sql, _ => 0);

    static Task StoredAsync(PipelineUnderTest pipeline, string expected) =>
        Until.DoneAsync(
            $"{expected} are stored",
            () => pipeline.Database.ValueAsync<string>(NumberedEvents.CountsSql),
            counts => counts == expected
        );
}
