using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>
/// InfluxDB is derived: it never holds up PostgreSQL, catches up by itself, and what it refuses is named.
/// </summary>
[Slow]
public sealed class InfluxTests
{
    [Fact]
    public async Task While_it_is_down_PostgreSQL_goes_on_and_afterwards_it_catches_up()
    {
        var random = Seeds.Next();
        await using var influx = await OwnInflux.StartAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(influx: await influx.NewStoreAsync());
        var processor = await pipeline.StartProcessorsAsync();
        var events = RealEvents.Sample(6_000);
        var records = Load.Records(events, 1, pipeline.Topic.Partitions, random);
        var third = records.Length / 3;
        await pipeline.Topic.PublishAsync(records.Take(third));
        await pipeline.PassedAtLeastAsync(1);
        await influx.KillAsync();
        await pipeline.Topic.PublishAsync(records.Skip(third));
        await new Expected(events, events.Count).AssertStoredAsync(pipeline, TimeSpan.FromSeconds(30));
        await Until.TrueAsync("the partitions of events-influx wait and say so", TimeSpan.FromSeconds(30), async () =>
            (await processor.PartitionsAsync("events-influx")) is { Count: > 0 } partitions
            && partitions.All(p => p.State != "stopped")
            && partitions.Any(p => p.State == "waiting" && p.LastError is not null)
        );
        Assert.All(await processor.PartitionsAsync(), p => Assert.Equal("running", p.State));
        await Until.TrueAsync("one that waits says how much it has to read", TimeSpan.FromSeconds(30), async () =>
        {
            var behind = await BehindAsync(processor);
            return (await processor.PartitionsAsync("events-influx")).Any(p =>
                p.State == "waiting" && behind.Contains($"{pipeline.Topic.Name}-{p.Partition}")
            );
        });

        await influx.StartAgainAsync();
        await Until.DoneAsync("InfluxDB has caught up", pipeline.Influx!.PointsAsync, points =>
            points == Points.Of(events)
        );
        Assert.Equal(0, await processor.StopAsync(TimeSpan.FromSeconds(30)));
    }

    /// <summary>Partitions of events-influx with records to read, as Prometheus is told.</summary>
    static async Task<HashSet<string>> BehindAsync(HostProcess processor) =>
        [
            .. Exposition
                .Read(await PipelineUnderTest.Http.GetStringAsync(new Uri(processor.Url, "metrics")))
                .Samples.Where(s =>
                    s.Name == "pipeline_process_lag_records" && s.Labels["road"] == "events-influx" && s.Value > 0
                )
                .Select(s => s.Labels["partition"]),
        ];

    [Fact]
    public async Task A_field_that_nobody_asked_for_costs_no_other_field()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        await pipeline.StartProcessorsAsync();
        // An earlier release gave x the type of a boolean.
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
        await Until.TrueAsync("every event is a point", TimeSpan.FromSeconds(60), pipeline.Influx.PointsAsync, points =>
            points == 61
        );
        Assert.Empty(await DeadLettersAsync(pipeline));
        await new Expected(events, 60).AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task A_line_that_it_refuses_becomes_a_dead_letter_and_the_others_of_its_batch_are_stored()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        await pipeline.StartProcessorsAsync();
        // Somebody else's points gave a field of the contract another type.
        await pipeline.Influx!.WriteAsync(
            "efficiency_events,event_type=backend_computation,project_id=p,user_id=old count=1i,duration=\"long\" 1714521600000000000"
        );
        var events = Enumerable
            .Range(0, 61)
            .Select(i => Computation(i + 1, i % 20 == 19 ? """{"duration":1}""" : "{}"))
            .ToList();
        await pipeline.Topic.PublishAsync(events.Select(Record));
        await Until.DoneAsync("all but the refused points are stored", pipeline.Influx.PointsAsync, points =>
            points == 59
        );
        await Until.TrueAsync(
            "the refused points are dead letters",
            TimeSpan.FromSeconds(30),
            () => DeadLettersAsync(pipeline),
            deadLetters => deadLetters.Count == 3
        );
        Assert.Equal(
            [DeadLetter(19, events[19]), DeadLetter(39, events[39]), DeadLetter(59, events[59])],
            await DeadLettersAsync(pipeline)
        );
        // In PostgreSQL they are events like any other.
        await new Expected(events, 61).AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task Labels_have_no_points()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var label = EventSchema.Example(EventType.Label);
        label["timestamp"] = "2024-05-01T00:00:00Z";
        await pipeline.Topic.PublishAsync([
            new(null, Encoding.UTF8.GetBytes(label.ToJsonString())),
            Record(Computation(1, "{}")),
        ]);
        await pipeline.StartProcessorsAsync();
        await pipeline.StoredToTheEndAsync();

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
