using Confluent.Kafka;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.ServerSettings.Steps;

namespace Pipeline.Pipeline.Tests.ServerSettings;

[Release]
public sealed class RabbitMqSettingsTests
{
    [Fact]
    public async Task Records_above_max_message_size_or_frame_max_block_neither_the_outbox_nor_a_partition()
    {
        // RabbitMQ 4.1 and later accept no smaller frame.
        await using var rabbit = await OwnRabbit.StartAsync(settings: "max_message_size = 65536\nframe_max = 8192");
        await using var queues = RabbitQueues.Create(rabbit, "analysis");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.WithAnalysisAsync(1);
        Headers large = [new Header("large", new byte[12_000])];
        await pipeline.Topic.PublishAsync([
            new(null, new byte[100_000]),
            new(null, new byte[10], Headers: large),
            // This one exceeds max_message_size only when its headers move into the body.
            new(null, new byte[60_000], Headers: large),
        ]);
        await pipeline.Requests.PublishAsync([
            JobCalls.Record("invalid", Noise(100_000)),
            JobCalls.Record("long", Job("long", "median", Enumerable.Repeat(1.0, 50_000))),
            JobCalls.Record("small", JobCalls.Sum("small", 1)) with
            {
                Headers = large,
            },
            JobCalls.Record("unreadable", "{") with
            {
                Headers = large,
            },
            JobCalls.Record("wrong-1", Job("wrong-1", "unknown", Enumerable.Repeat(1.0, 50_000))),
            JobCalls.Record("wrong-2", Job("wrong-2", "unknown", [1])) with
            {
                Headers = large,
            },
        ]);

        var processors = await pipeline.StartProcessorsAsync([
            .. AllConsumers,
            .. queues.Settings,
            ("Pipeline__Analysis__LongFrom", "00:00:00"),
        ]);

        await pipeline.WaitForCountAsync(6, "control.tasks WHERE state >= 7");
        Assert.Equal(
            ["malformed_request", "1", "2", "malformed_request", "unknown_algorithm", "unknown_algorithm"],
            await pipeline.Database.RowsAsync(
                "SELECT coalesce(error_code, result ->> 'value') FROM control.tasks ORDER BY request_id",
                r => r.GetString(0)
            )
        );
        await pipeline.WaitForCountAsync(7, "pipeline.dead_letters WHERE published_at IS NOT NULL");
        Assert.Equal(3, await pipeline.CountAsync("pipeline.dead_letters WHERE length(value) >= 100000"));
        Assert.Equal(4, await pipeline.CountAsync("pipeline.dead_letters WHERE length(header_values[1]) = 12000"));
        // The open dead letters are a finding.
        await DoctorNotesAsync(await pipeline.StartIngestAsync(), processors, "frame_max is 8192", exitCode: 1);
    }
}
