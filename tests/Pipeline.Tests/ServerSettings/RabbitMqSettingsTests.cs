using Pipeline.Support;
using static Pipeline.Pipeline.Tests.ServerSettings.Steps;

namespace Pipeline.Pipeline.Tests.ServerSettings;

[Slow]
public sealed class RabbitMqSettingsTests
{
    [Fact]
    public async Task Records_above_max_message_size_block_neither_the_outbox_nor_a_partition()
    {
        await using var rabbit = await OwnRabbit.StartAsync(settings: "max_message_size = 65536\nframe_max = 16384");
        await using var queues = RabbitQueues.Create(rabbit, "analysis");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.WithAnalysisAsync(1);
        await pipeline.Topic.PublishAsync([new(null, new byte[100_000]), new(null, new byte[10])]);
        await pipeline.Requests.PublishAsync([
            AnalysisTasks.Record("invalid", Noise(100_000)),
            AnalysisTasks.Record("long", Job("long", "median", Enumerable.Repeat(1.0, 50_000))),
            AnalysisTasks.Record("small", AnalysisTasks.Sum("small", 1)),
        ]);

        var processors = await pipeline.StartProcessorsAsync([
            .. AllConsumers,
            .. queues.Settings,
            ("Pipeline__Analysis__LongFrom", "00:00:00"),
        ]);

        await pipeline.WaitForCountAsync(3, "control.tasks WHERE state >= 7");
        Assert.Equal(
            ["malformed_request", "too_large", "2"],
            await pipeline.Database.RowsAsync(
                "SELECT coalesce(error_code, result ->> 'value') FROM control.tasks ORDER BY request_id",
                r => r.GetString(0)
            )
        );
        await pipeline.WaitForCountAsync(4, "pipeline.dead_letters WHERE published_at IS NOT NULL");
        Assert.Equal(3, await pipeline.CountAsync("pipeline.dead_letters WHERE length(value) >= 100000"));
        await DoctorReportsAsync(await pipeline.StartIngestAsync(), processors, "frame_max is 16384");
    }
}
