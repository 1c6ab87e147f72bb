using System.Text;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Crashes;

/// <summary>
/// If a record makes the processor throw, hang, run out of memory or crash, only that record becomes a dead letter.
/// </summary>
[Slow]
public sealed class PoisonRecordTests
{
    const int Events = 900,
        Partitions = 3;
    const int Poisoned = 437;

    [Fact]
    public async Task A_record_that_throws_is_dead_lettered_without_crashing_the_processor()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        await PublishAsync(pipeline);
        var processor = await pipeline.StartProcessorsAsync(("PIPELINE_ARMED_RECORD", $"THROW:{Marker}"));
        await AssertDeadLetterAsync(pipeline, "processor_failed", "InvalidOperationException");
        Assert.False(processor.HasExited);
    }

    [Fact]
    [Release]
    public async Task The_processor_exits_without_committing_when_too_many_records_throw()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.Topic.PublishAsync(All.Select(e => new TopicRecord(e.Key, e.Bytes, 0)));
        var processor = await pipeline.StartProcessorsAsync(
            ("PIPELINE_ARMED_RECORD", "THROW:event_id"),
            ("Pipeline__Processors__FaultyRecordsMax", "100")
        );
        Assert.Equal(1, await processor.WaitForCompletionAsync());
        Assert.Equal(0, await pipeline.CountStoredOffsetsAsync());
        await pipeline.StartProcessorsAsync();
        await new Expected([.. All], Events).AssertStoredAsync(pipeline);
    }

    [Theory]
    [Release]
    [InlineData("KILL")]
    [InlineData("HANG", "Pipeline__Processors__ProcessingDeadline", "00:00:03")]
    [InlineData("MEMORY", "DOTNET_GCHeapHardLimit", "0x14000000")]
    public async Task A_record_that_crashes_the_processor_is_isolated_and_dead_lettered(
        string action,
        string? setting = null,
        string value = ""
    )
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        await PublishAsync(pipeline);
        (string, string)[] settings =
        [
            ("PIPELINE_ARMED_RECORD", $"{action}:{Marker}"),
            .. setting is null ? [] : ((string, string)[])[(setting, value)],
        ];
        var died = 0;
        var stored = pipeline.WaitUntilStoredAsync();
        while (!stored.IsCompleted)
        {
            // Restart the processor immediately, as a supervisor would.
            var processor = await pipeline.StartProcessorsAsync(settings);
            if (await Task.WhenAny(stored, processor.WaitForExitAsync(WaitLimits.Default.Total)) != stored)
                died++;
        }
        await stored;
        CurrentTest.Log($"{died} processes died");
        Assert.InRange(died, 6, 8);
        await AssertDeadLetterAsync(pipeline, "killed_processor", "6 processes");
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM rev_1.offsets WHERE trying IS NOT NULL OR tries > 0"
            )
        );
    }

    [Fact]
    [Release]
    public async Task A_poison_record_is_isolated_when_the_PostgreSQL_and_InfluxDB_consumers_share_a_process()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        await pipeline.Topic.PublishAsync(All.Select(e => new TopicRecord(e.Key, e.Bytes, 0)));
        var died = 0;
        var stored = Until.DoneAsync(
            "every event but one is a point",
            pipeline.Influx!.PointsAsync,
            points => points == Events - 1,
            pipeline.AcquisitionProgressAsync
        );
        while (!stored.IsCompleted)
        {
            var processor = await pipeline.StartProcessorsAsync(("PIPELINE_ARMED_RECORD", $"KILL:{Marker}"));
            if (await Task.WhenAny(stored, processor.WaitForExitAsync(WaitLimits.Default.Total)) != stored)
                died++;
        }
        await stored;
        CurrentTest.Log($"{died} processes died");
        Assert.InRange(died, 6, 9);
        await new Expected([.. All.Where((_, i) => i != Poisoned)], Events) { DeadLetters = 1 }.AssertStoredAsync(
            pipeline
        );
    }

    const string Marker = "this-one-is-poison";

    static readonly List<RawEvent> All =
    [
        .. Enumerable
            .Range(0, Events)
            .Select(i =>
                RawEvent.Read(
                    $$$"""{"event_id":"00000000-0000-8000-8000-{{{i + 1:x12}}}","event_type":"annotation","timestamp":"2024-05-01T00:00:00Z","user_id":"u{{{i % 7}}}","project_id":"p","data":{"type":"create","annotationType":"{{{(i == Poisoned ? Marker : "box")}}}","duration":10,"success":true}}"""
                )
            ),
    ];

    static Task PublishAsync(PipelineUnderTest pipeline) =>
        pipeline.Topic.PublishAsync(All.Select((e, i) => new TopicRecord(e.Key, e.Bytes, i % Partitions)));

    static async Task AssertDeadLetterAsync(PipelineUnderTest pipeline, string reason, string message)
    {
        await new Expected([.. All.Where((_, i) => i != Poisoned)], Events) { DeadLetters = 1 }.AssertStoredAsync(
            pipeline
        );
        var deadLetter = (
            await pipeline.Database.RowsAsync(
                "SELECT reason, message, kind, partition, \"offset\", value FROM pipeline.dead_letters",
                r =>
                    (
                        Reason: r.GetString(0),
                        Message: r.GetString(1),
                        Kind: r.GetString(2),
                        Place: (r.GetInt32(3), r.GetInt64(4)),
                        Value: Encoding.UTF8.GetString(r.GetFieldValue<byte[]>(5))
                    )
            )
        ).Single();
        Assert.Equal(
            (
                reason,
                "fatal",
                (Poisoned % Partitions, Poisoned / Partitions),
                Encoding.UTF8.GetString(All[Poisoned].Bytes)
            ),
            (deadLetter.Reason, deadLetter.Kind, deadLetter.Place, deadLetter.Value)
        );
        Assert.Contains(message, deadLetter.Message);
    }
}
