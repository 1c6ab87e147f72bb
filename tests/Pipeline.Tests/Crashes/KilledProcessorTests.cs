using System.Diagnostics;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Crashes;

/// <summary>A processor that is killed with SIGKILL at any point loses no event and stores none twice.</summary>
[Slow]
public sealed class KilledProcessorTests
{
    const int Copies = 2;
    const int SigKillExit = 128 + HostProcess.SigKill;

    /// <summary>
    /// With small batches, the armed fault triggers in the middle of the load, and a random kill hits an open batch.
    /// </summary>
    static readonly (string, string) SmallBatches = ("Pipeline__Processors__BatchEventsMax", "200");

    /// <summary>Allows 6 s for the group to evict the dead member, plus a process start on a busy machine.</summary>
    static readonly TimeSpan ResumeTimeout = TimeSpan.FromSeconds(20);

    [Fact]
    [Release]
    [ChildProcess("Processors")]
    public async Task Every_event_is_stored_once_when_processors_are_killed_at_random_under_load()
    {
        const int kills = 3;
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        var events = RealEvents.Sample(20_000);
        var loading = pipeline.Topic.PublishOverAsync(
            Load.Records(events, Copies, pipeline.Topic.Partitions, random),
            TimeSpan.FromSeconds(20)
        );
        for (var i = 0; i < kills; i++)
        {
            var before = await pipeline.CountStoredOffsetsAsync();
            var processor = await pipeline.StartProcessorsAsync(SmallBatches);
            await pipeline.WaitForStoredOffsetsAsync(before + 1);
            var life = TimeSpan.FromMilliseconds(random.Next(1500));
            CurrentTest.Log($"kill {i + 1}: {life.TotalMilliseconds} ms after its first commit beyond {before}");
            await Task.WhenAny(Task.Delay(life), loading);
            await processor.KillAsync();
        }
        await pipeline.StartProcessorsAsync(SmallBatches);
        await loading;
        await new Expected(events, (long)events.Count * Copies).AssertStoredAsync(pipeline);
    }

    [Theory]
    [InlineData("InsideCopy:KILL:2")]
    [InlineData("BeforeCommit:KILL:3")]
    [InlineData("AfterCommit:KILL:3")]
    public async Task The_next_processor_resumes_from_the_last_commit_after_a_kill_at_a_fault_point(string armed)
    {
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        var events = RealEvents.Sample(6_000);
        await pipeline.Topic.PublishAsync(Load.Records(events, Copies, pipeline.Topic.Partitions, random));
        var killed = await pipeline.StartProcessorsAsync(SmallBatches, ("PIPELINE_ARMED", armed));
        Assert.Equal(
            SigKillExit,
            await killed.WaitForCompletionAsync(async () => $"{await pipeline.CountStoredOffsetsAsync()}")
        );
        var passed = await pipeline.CountStoredOffsetsAsync();
        // Several batches are in flight at once, so the kill may come before the first commit, but never after the
        // last.
        Assert.InRange(passed, 0, (events.Count * Copies) - 1);
        var started = Stopwatch.GetTimestamp();
        await pipeline.StartProcessorsAsync(SmallBatches);
        await pipeline.WaitForStoredOffsetsAsync(passed + 1, ResumeTimeout);
        CurrentTest.Log(
            $"resumed {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s after the successor was started"
        );
        await new Expected(events, (long)events.Count * Copies).AssertStoredAsync(pipeline);
    }
}
