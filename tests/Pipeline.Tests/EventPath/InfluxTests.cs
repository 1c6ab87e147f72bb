using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>
/// InfluxDB is a derived store. It never blocks PostgreSQL, it catches up automatically, and the points that it rejects
/// become dead letters.
/// </summary>
[Slow]
public sealed class InfluxTests
{
    [Fact]
    public async Task Events_reach_PostgreSQL_while_InfluxDB_is_down_and_InfluxDB_catches_up_afterwards()
    {
        var random = CurrentTest.NewRandom();
        await using var influx = await OwnInflux.StartAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(influx: await influx.NewStoreAsync());
        var processor = await pipeline.StartProcessorsAsync();
        var events = RealEvents.Sample(6_000);
        var records = Load.Records(events, 1, pipeline.Topic.Partitions, random);
        var third = records.Length / 3;
        await pipeline.Topic.PublishAsync(records.Take(third));
        await pipeline.WaitForStoredOffsetsAsync(1);
        await influx.KillAsync();
        await pipeline.Topic.PublishAsync(records.Skip(third));
        await new Expected(events, events.Count).AssertStoredAsync(pipeline, TimeSpan.FromSeconds(30));
        await Until.TrueAsync("events-influx reports waiting partitions", TimeSpan.FromSeconds(30), async () =>
            (await processor.PartitionsAsync("events-influx")) is { Count: > 0 } partitions
            && partitions.All(p => p.State != "stopped")
            && partitions.Any(p => p.State == "waiting" && p.LastError is not null)
        );
        Assert.All(await processor.PartitionsAsync(), p => Assert.Equal("running", p.State));
        await Until.TrueAsync("a waiting partition reports its lag", TimeSpan.FromSeconds(30), async () =>
        {
            var lagging = await LaggingPartitionsAsync(processor);
            return (await processor.PartitionsAsync("events-influx")).Any(p =>
                p.State == "waiting" && lagging.Contains($"{pipeline.Topic.Name}-{p.Partition}")
            );
        });

        await influx.EnsureRunningAsync();
        await Until.DoneAsync("InfluxDB has caught up", pipeline.Influx!.PointsAsync, points =>
            points == Points.Of(events)
        );
        Assert.Equal(0, await processor.StopAsync(TimeSpan.FromSeconds(30)));
    }

    /// <summary>The partitions of events-influx that have a lag in the Prometheus metrics.</summary>
    static async Task<HashSet<string>> LaggingPartitionsAsync(HostProcess processor) =>
        [
            .. PrometheusMetrics
                .Read(await PipelineUnderTest.Http.GetStringAsync(new Uri(processor.Url, "metrics")))
                .Samples.Where(s =>
                    s.Name == "pipeline_process_lag_records" && s.Labels["road"] == "events-influx" && s.Value > 0
                )
                .Select(s => s.Labels["partition"]),
        ];

    [Fact]
    public async Task An_unknown_field_never_causes_InfluxDB_to_reject_the_point()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        await pipeline.StartProcessorsAsync();
        // An earlier release wrote x as a boolean.
        await pipeline.Influx!.WriteAsync(
            "efficiency_events,event_type=backend_computation,project_id=p,user_id=old count=1i,x=true 1714521600000000000"
        );
        var events = Enumerable
            .Range(1, 60)
            .Select(i =>
                Computation(
                    i,
                    (i % 20) switch
                    {
                        0 => $$"""{"fps":{{i}},"x":{{i}} }""",
                        1 => $$"""{"fps":{{i}},"{{new string('y', 70_000)}}":1}""",
                        2 => $$"""{"fps":{{i}},"z":1}""",
                        3 => $$"""{"fps":{{i}},"z":true}""",
                        _ => $$"""{"fps":{{i}} }""",
                    }
                )
            )
            .ToList();
        await pipeline.Topic.PublishAsync(events.Select(Record));
        await Until.TrueAsync(
            "every event has a point",
            TimeSpan.FromSeconds(60),
            pipeline.Influx.PointsAsync,
            points => points == 61
        );
        Assert.Empty(await DeadLettersAsync(pipeline));
        await new Expected(events, 60).AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task A_line_that_InfluxDB_rejects_is_dead_lettered_and_the_rest_of_its_batch_is_stored()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        await pipeline.StartProcessorsAsync();
        // Another writer's points gave a different type to a field of the contract.
        await pipeline.Influx!.WriteAsync(
            "efficiency_events,event_type=backend_computation,project_id=p,user_id=old count=1i,duration=\"long\" 1714521600000000000"
        );
        var events = Enumerable
            .Range(0, 61)
            .Select(i => Computation(i + 1, i % 20 == 19 ? """{"duration":1}""" : "{}"))
            .ToList();
        await pipeline.Topic.PublishAsync(events.Select(Record));
        await Until.DoneAsync("all but the rejected points are stored", pipeline.Influx.PointsAsync, points =>
            points == 59
        );
        await Until.TrueAsync(
            "the rejected points are dead letters",
            TimeSpan.FromSeconds(30),
            () => DeadLettersAsync(pipeline),
            deadLetters => deadLetters.Count == 3
        );
        Assert.Equal(
            [DeadLetter(19, events[19]), DeadLetter(39, events[39]), DeadLetter(59, events[59])],
            await DeadLettersAsync(pipeline)
        );
        // PostgreSQL stores these events normally.
        await new Expected(events, 61).AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task Label_events_are_not_written_to_InfluxDB()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var label = EventSchema.Example(EventType.Label);
        label["timestamp"] = "2024-05-01T00:00:00Z";
        await pipeline.Topic.PublishAsync([
            new(null, Encoding.UTF8.GetBytes(label.ToJsonString())),
            Record(Computation(1, "{}")),
        ]);
        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();

        Assert.Equal(
            1,
            await Until.DoneAsync("the batch is written", pipeline.Influx!.PointsAsync, points => points > 0)
        );
        Assert.Equal(1, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.labels"));
    }

    static Task<List<(long, string)>> DeadLettersAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync(
            """
            SELECT "offset", value FROM pipeline.dead_letters WHERE consumer = 'events-influx' AND reason = 'influx_refused' AND stage = 'sending' ORDER BY 1
            """,
            r => (r.GetInt64(0), Convert.ToHexString(r.GetFieldValue<byte[]>(1)))
        );

    static (long, string) DeadLetter(long offset, RawEvent e) => (offset, Convert.ToHexString(e.Bytes));

    static TopicRecord Record(RawEvent e) => new(e.Key, e.Bytes);

    static RawEvent Computation(int id, string contents) =>
        RawEvent.Read(
            $$"""{"event_id":"00000000-0000-8000-8000-{{id:x12}}","event_type":"backend_computation","timestamp":"2024-05-01T00:00:00Z","user_id":"u","project_id":"p","data":{{contents}}}"""
        );
}
