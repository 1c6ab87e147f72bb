using System.Diagnostics;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Crashes;

/// <summary>
/// A processor is suspended for longer than its session timeout, and then resumes. Another processor has taken over by
/// then, and the fence rejects the first one's pending write.
/// </summary>
[Slow]
public sealed class SuspendedProcessorTests
{
    const int Copies = 2;

    /// <summary>
    /// Allows 6 s for the session timeout, 5 s for a transaction that holds the row lock, and a process start on a busy
    /// machine.
    /// </summary>
    static readonly TimeSpan TakeOverWithin = TimeSpan.FromSeconds(40);

    [Theory]
    [InlineData("InsideCopy:STOP:2")]
    [InlineData("BeforeCommit:STOP:2")]
    public async Task A_processor_suspended_mid_batch_is_replaced_and_its_late_write_is_rejected(string armed)
    {
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        var events = RealEvents.Sample(8_000);
        var records = Load.Records(events, Copies, pipeline.Topic.Partitions, random);
        var half = records.Length / 2;
        await pipeline.Topic.PublishAsync(records.Take(half));
        var zombie = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__BatchEventsMax", "200"),
            ("PIPELINE_ARMED", armed)
        );
        await Until.TrueAsync("the first processor is suspended", TimeSpan.FromSeconds(60), () => zombie.IsSuspended);
        var before = zombie.Output.Length;

        var started = Stopwatch.GetTimestamp();
        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync(TakeOverWithin);
        CurrentTest.Log(
            $"taken over and stored {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s after the second processor was started"
        );

        zombie.Signal(HostProcess.SigCont);
        await Until.TrueAsync(
            "the first processor logs that its write was rejected",
            TimeSpan.FromSeconds(30),
            () =>
                Task.FromResult(
                    new
                    {
                        Output = zombie.Output[before..],
                        zombie.HasExited,
                        IsSuspended = !zombie.HasExited && zombie.IsSuspended,
                    }
                ),
            resumed => WasRejected(resumed.Output)
        );
        await pipeline.Topic.PublishAsync(records.Skip(half));
        await new Expected(events, (long)events.Count * Copies).AssertStoredAsync(pipeline);
        Assert.False(zombie.HasExited, "a fenced write must not crash the processor");
        await AssertStopsGracefullyAsync(zombie);
    }

    /// <summary>
    /// Either the fence raised an error, or the new owner or a server timeout terminated the session. A client inside
    /// COPY writes to the closed socket before it reads the server's message.
    /// </summary>
    static bool WasRejected(string output) =>
        output.Contains("PL001", StringComparison.Ordinal)
        || output.Contains("terminating connection", StringComparison.Ordinal)
        || output.Contains("waiting to retry: Exception while writing to stream", StringComparison.Ordinal)
        || output.Contains("the connection was lost during COMMIT", StringComparison.Ordinal);

    static async Task AssertStopsGracefullyAsync(HostProcess host) =>
        Assert.Equal(0, await host.StopAsync(TimeSpan.FromSeconds(30)));

    [Fact]
    [Release]
    [ChildProcess("Processors")]
    public async Task A_processor_suspended_with_SIGSTOP_resumes_and_no_partition_is_stranded()
    {
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        var events = RealEvents.Sample(8_000);
        var records = Load.Records(events, Copies, pipeline.Topic.Partitions, random);
        var loading = pipeline.Topic.PublishOverAsync(records, TimeSpan.FromSeconds(12));
        var one = await pipeline.StartProcessorsAsync();
        await pipeline.WaitForStoredOffsetsAsync(1);
        var other = await pipeline.StartProcessorsAsync();
        await pipeline.WaitForStoredOffsetsAsync(random.Next(records.Length / 8, records.Length / 3));
        one.Signal(HostProcess.SigStop);
        await loading;
        await pipeline.WaitUntilStoredAsync(TakeOverWithin);
        one.Signal(HostProcess.SigCont);
        await pipeline.Topic.PublishAsync(Load.Records(events, 1, pipeline.Topic.Partitions, random));
        await new Expected(events, (long)events.Count * (Copies + 1)).AssertStoredAsync(pipeline);
        Assert.Equal(0, await other.StopAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(0, await one.StopAsync(TimeSpan.FromSeconds(30)));
    }
}
