using System.Globalization;
using Confluent.Kafka;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>
/// A consumer that was away for so long that Kafka has forgotten its offsets, which takes a week by default.
/// </summary>
[Slow]
public sealed class ExpiredOffsetsTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task It_goes_on_where_it_was_and_counts_what_has_left_the_log_meanwhile()
    {
        TestServers.NeedsRealKafka("deleting a group");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var first = await pipeline.StartProcessorsAsync();
        await PublishAsync(pipeline, 0, 5);
        await PointsAsync(first, 5);
        Assert.Equal(0, await first.StopAsync(TimeSpan.FromSeconds(30)));

        await ForgetAsync(pipeline);
        await PublishAsync(pipeline, 5, 2);
        var second = await pipeline.StartProcessorsAsync();
        await PointsAsync(second, 2);
        Assert.Equal(0, await LostAsync(second));
        Assert.Equal(0, await second.StopAsync(TimeSpan.FromSeconds(30)));

        await ForgetAsync(pipeline);
        await PublishAsync(pipeline, 7, 4);
        await pipeline.Topic.RemoveBeforeAsync([new(0, 10)]);
        // events-postgres stops for it until somebody decides.
        var third = await pipeline.StartProcessorsAsync();
        await PointsAsync(third, 1);
        Assert.Equal(3, await LostAsync(third));
        Assert.Equal(8, await pipeline.Influx!.PointsAsync());
    }

    [Fact]
    public async Task Where_somebody_took_the_offsets_away_just_now_the_log_is_read_anew()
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

    static async Task ForgetAsync(PipelineUnderTest pipeline)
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

    /// <summary>What this processor has written, not what is there.</summary>
    static Task PointsAsync(HostProcess processor, int points) =>
        Until.TrueAsync(
            $"it has written {points} points",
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
