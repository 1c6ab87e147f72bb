using System.Globalization;
using Confluent.Kafka;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>
/// A consumer was down for so long that Kafka expired its committed offsets, which takes a week by default.
/// </summary>
[Slow]
public sealed class ExpiredOffsetsTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_consumer_resumes_at_its_saved_offset_and_counts_the_records_that_expired_meanwhile()
    {
        TestServers.NeedsRealKafka("deleting a group");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var first = await pipeline.StartProcessorsAsync();
        await PublishAsync(pipeline, 0, 5);
        await PointsAsync(first, 5);
        Assert.Equal(0, await first.StopAsync(TimeSpan.FromSeconds(30)));

        await ExpireOffsetsAsync(pipeline);
        await PublishAsync(pipeline, 5, 2);
        var second = await pipeline.StartProcessorsAsync();
        await PointsAsync(second, 2);
        Assert.Equal(0, await LostAsync(second));
        Assert.Equal(0, await second.StopAsync(TimeSpan.FromSeconds(30)));

        await ExpireOffsetsAsync(pipeline);
        await PublishAsync(pipeline, 7, 4);
        await pipeline.Topic.DeleteRecordsBeforeAsync([new(0, 10)]);
        // events-postgres stops at this loss until an operator accepts it.
        var third = await pipeline.StartProcessorsAsync();
        await PointsAsync(third, 1);
        Assert.Equal(3, await LostAsync(third));
        Assert.Equal(8, await pipeline.Influx!.PointsAsync());
    }

    [Fact]
    public async Task A_partition_is_read_from_the_start_if_its_consumer_group_was_just_deleted()
    {
        TestServers.NeedsRealKafka("deleting a group");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var first = await pipeline.StartProcessorsAsync();
        await PublishAsync(pipeline, 0, 5);
        await PointsAsync(first, 5);
        Assert.Equal(0, await first.StopAsync(TimeSpan.FromSeconds(30)));
        await DeleteGroupAsync(pipeline);
        await PointsAsync(await pipeline.StartProcessorsAsync(), 5);
    }

    static async Task ExpireOffsetsAsync(PipelineUnderTest pipeline)
    {
        await DeleteGroupAsync(pipeline);
        Assert.Equal(
            [0],
            await pipeline.Database.RowsAsync(
                "UPDATE control.places SET noted_at = now() - interval '8 days' RETURNING partition",
                r => r.GetInt32(0)
            )
        );
    }

    static async Task DeleteGroupAsync(PipelineUnderTest pipeline)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = TestServers.Kafka })
            .SetLogHandler((_, _) => { })
            .Build();
        await admin.DeleteGroupsAsync([$"{pipeline.Topic.Name}.events-influx"]);
    }

    static Task PublishAsync(PipelineUnderTest pipeline, int from, int count) =>
        pipeline.Topic.PublishAsync(
            Enumerable
                .Range(from, count)
                .Select(i => new TopicRecord(
                    "u"u8.ToArray(),
                    System.Text.Encoding.UTF8.GetBytes(
                        $$"""{"event_id":"00000000-0000-8000-8000-{{i:x12}}","event_type":"backend_computation","timestamp":"2024-05-01T00:00:00Z","user_id":"u","project_id":"p","data":{ } }"""
                    )
                ))
        );

    /// <summary>Waits for the number of points that this processor has written, not the total in InfluxDB.</summary>
    static Task PointsAsync(HostProcess processor, int points) =>
        Until.TrueAsync(
            $"the processor has written {points} points",
            Within,
            () => MetricAsync(processor, "pipeline_write_points_total"),
            written => written == points
        );

    static Task<double> LostAsync(HostProcess processor) => MetricAsync(processor, "pipeline_write_lost_offsets_total");

    static async Task<double> MetricAsync(HostProcess processor, string name) =>
        (await PipelineUnderTest.Http.GetStringAsync(new Uri(processor.Url, "metrics")))
            .Split('\n')
            .Where(l =>
                l.StartsWith(name + "{", StringComparison.Ordinal)
                && l.Contains("road=\"events-influx\"", StringComparison.Ordinal)
            )
            .Sum(l => double.Parse(l.AsSpan(l.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture));
}
