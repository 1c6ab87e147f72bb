using Confluent.Kafka;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Crashes;

/// <summary>
/// While partitions keep moving between processes, no event is lost or stored twice, and no partition is left without
/// an owner.
/// </summary>
[Release]
public sealed class RebalanceTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);
    const int Copies = 2,
        Changes = 16,
        ProcessorsMin = 2,
        ProcessorsMax = 3;

    [Fact]
    [ChildProcess("Processors")]
    public async Task Every_event_is_stored_once_while_processors_join_and_leave_every_second()
    {
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        var events = RealEvents.Sample(20_000);
        var loading = pipeline.Topic.PublishOverAsync(
            Load.Records(events, Copies, pipeline.Topic.Partitions, random),
            TimeSpan.FromSeconds(Changes)
        );
        Queue<HostProcess> running = new();
        List<Task<int>> leaving = [];
        using var everySecond = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var change = 0; change < Changes; change++)
        {
            if (running.Count < ProcessorsMin || (running.Count < ProcessorsMax && random.Next(2) == 0))
                running.Enqueue(pipeline.LaunchProcessors());
            else if (change % 4 < 2)
                leaving.Add(LeaveAsync(running.Dequeue()));
            else
                await running.Dequeue().KillAsync();
            await everySecond.WaitForNextTickAsync();
        }
        await loading;
        await new Expected(events, (long)events.Count * Copies).AssertStoredAsync(pipeline);
        leaving.AddRange(running.Select(LeaveAsync));
        Assert.All(await Task.WhenAll(leaving), exitCode => Assert.Equal(0, exitCode));
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.offsets WHERE owner IS NOT NULL")
        );
    }

    [Fact]
    [ChildProcess("Processors")]
    public async Task A_processor_reports_a_rebalance_that_waits_for_a_suspended_member()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        var (healthy, suspended) = (await pipeline.StartProcessorsAsync(), await pipeline.StartProcessorsAsync());
        await Until.TrueAsync(
            "each processor has half of the partitions",
            Within,
            () => healthy.GroupAsync(),
            g => g.JoinState == "steady" && g.Assigned == pipeline.Topic.Partitions / 2
        );
        var before = (await healthy.GroupAsync()).Rebalances;
        // A new member joins, and the rebalance waits for the suspended member until its session times out.
        using (
            var newMember = new ConsumerBuilder<byte[], byte[]>(
                new ConsumerConfig
                {
                    BootstrapServers = TestServers.Kafka,
                    GroupId = $"{pipeline.Topic.Name}.events-postgres",
                    EnableAutoCommit = false,
                    PartitionAssignmentStrategy = PartitionAssignmentStrategy.CooperativeSticky,
                }
            ).Build()
        )
        {
            suspended.Signal(HostProcess.SigStop);
            newMember.Subscribe(pipeline.Topic.Name);
            newMember.Consume(TimeSpan.FromMilliseconds(100));
            await Until.TrueAsync(
                "the processor reports the rebalance",
                Within,
                () => healthy.GroupAsync(),
                g => g.JoinState != "steady"
            );
            Assert.Contains(
                "pipeline_process_group_joining{road=\"events-postgres\"}",
                await PipelineUnderTest.Http.GetStringAsync(new Uri(healthy.Url, "metrics")),
                StringComparison.Ordinal
            );
            newMember.Close();
        }
        await Until.TrueAsync(
            "the healthy processor has every partition",
            Within,
            () => healthy.GroupAsync(),
            g => g.JoinState == "steady" && g.Assigned == pipeline.Topic.Partitions
        );
        Assert.True((await healthy.GroupAsync()).Rebalances > before);
    }

    /// <summary>Waits for the host to start first, because it can't shut down gracefully before then.</summary>
    static async Task<int> LeaveAsync(HostProcess host)
    {
        await host.WaitUntilListeningAsync();
        return await host.StopAsync(TimeSpan.FromSeconds(30));
    }
}
