using Pipeline.Hosting.Health;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Status;
using Pipeline.Operations.Instances;

namespace Pipeline.Unit.Tests.Ingest.Status;

/// <summary>The events topic has two partitions that end at offset 100.</summary>
public sealed class StatusBuilderTests
{
    const string Postgres = "events-postgres",
        Influx = "events-influx";

    static readonly DateTimeOffset Now = new(2026, 3, 2, 12, 0, 0, TimeSpan.Zero);

    static readonly UnstoredSummary Nothing = new(0, null);

    [Theory]
    [InlineData("running", 0, 0, "stored", null)]
    [InlineData("running", 5, 10, "storing", null)]
    [InlineData("running", 5, 11, "behind", null)]
    [InlineData("paused", 0, 0, "stored", "paused")]
    [InlineData("paused", 5, 1, "behind", "paused")]
    [InlineData("waiting", 5, 1, "behind", "waiting")]
    [InlineData("stopped", 5, 1, "behind", "stopped")]
    [InlineData("stopped", 0, 0, "unknown", "stopped")]
    public void The_state_depends_on_the_backlog_its_age_and_the_worst_partition(
        string partition,
        int events,
        int ageS,
        string state,
        string? cause
    )
    {
        var status = Build(
            new UnstoredSummary(events, Now.AddSeconds(-ageS)),
            Processor(Partition(0), Partition(1) with { State = partition })
        );

        Assert.Equal((state, cause), (status.State, status.Cause));
    }

    [Fact]
    public void A_partition_without_a_live_owner_is_not_running() =>
        Assert.Equal("acquiring", Build(Nothing, Processor(Partition(0)), Silent(Processor(Partition(1)))).Cause);

    [Fact]
    public void A_partition_that_two_processors_report_counts_once()
    {
        var status = Build(Nothing, Processor(Partition(0), Partition(1)), Processor(Partition(1)));

        Assert.Equal(new ConsumerStatus(Postgres, "running", 2, 5, 0, null), Assert.Single(status.Consumers));
    }

    [Fact]
    public void Events_in_other_topics_count_too()
    {
        var other = Partition(0) with { Topic = "other", End = 130, OldestAt = Now.AddMinutes(-5), AppendedPerS = 4 };

        var status = Build(new UnstoredSummary(2, Now), Processor(Partition(0), Partition(1), other));

        Assert.Equal(("behind", 32, Now.AddMinutes(-5)), (status.State, status.EventsBehind, status.BehindSince));
        Assert.Equal([new("events", 2, 7, 2), new TopicStatus("other", 1, 4, 30)], status.Topics);
    }

    [Fact]
    public void The_state_is_unknown_if_the_lag_of_another_topic_is()
    {
        var other = Partition(0) with { Topic = "other", End = null };

        Assert.Equal("unknown", Build(Nothing, Processor(Partition(0), Partition(1), other)).State);
        Assert.Equal("unknown", Build(Nothing, new DatabaseSnapshot([], [], HasOtherTopics: true)).State);
        Assert.Equal("stored", Build(Nothing, new DatabaseSnapshot([], [], HasOtherTopics: false)).State);
    }

    [Theory]
    [InlineData(100L, false, false)]
    [InlineData(1100L, false, false)]
    [InlineData(1101L, false, true)]
    [InlineData(null, false, true)]
    [InlineData(100L, true, true)]
    public void Events_in_flight_do_not_hide_an_unknown_backlog(long? otherEnd, bool isTruncated, bool isUnknown)
    {
        var processor = Processor(Partition(0), Partition(1), Partition(0) with { Topic = "other", End = otherEnd });
        var builder = Builder(new UnstoredSummary(1, Now), new([processor], [], HasOtherTopics: true), isTruncated);

        var status = builder.Build(Now);

        Assert.Equal(("storing", isUnknown), (status.State, builder.IsBacklogUnknown(status)));
    }

    [Fact]
    public void A_store_shows_its_worst_breaker_and_the_lag_of_a_consumer_that_has_stopped_fetching()
    {
        var waiting = new PartitionProgress(Influx, "events", 0, "waiting", Next: 40, End: 60, Error: "503");
        var failing = WithInflux(Processor(waiting), healthy: false, "open");
        var healthy = WithInflux(Processor(Partition(1) with { Consumer = Influx }), healthy: true, "closed");

        var status = Build(Nothing, healthy, failing);

        Assert.Equal(new ConsumerStatus(Influx, "waiting", 2, 2.5, 60, "503"), status.Consumers[1]);
        Assert.Equal(
            new StoreStatus("influxdb", false, null, "open", 2.5, 60, "refused"),
            Assert.Single(status.Stores)
        );
        Assert.Equal(60, status.Topics[0].Lag);
    }

    [Fact]
    public void The_consumer_of_a_silent_processor_has_no_rate_or_lag()
    {
        var status = Build(Nothing, Silent(Processor(Partition(0) with { Consumer = Influx })));

        Assert.Equal(new ConsumerStatus(Influx, "not_running", 0, null, null, null), status.Consumers[1]);
    }

    static PartitionProgress Partition(int number) =>
        new(Postgres, "events", number, "running", Next: 100, End: 100, ProcessedPerS: 2.5);

    static Instance Processor(params PartitionProgress[] partitions)
    {
        string[] consumers = [.. partitions.Select(p => p.Consumer).Distinct()];
        return new(
            new Heartbeat("host:1", "1", Now, consumers) { Consumers = consumers, Partitions = partitions },
            Now.UtcDateTime,
            true
        );
    }

    static Instance Silent(Instance instance) => instance with { IsLive = false };

    static Instance WithInflux(Instance instance, bool healthy, string breaker)
    {
        var health = instance.Heartbeat.Health;
        health.Dependencies["influxdb"] = new(healthy, 0, "refused", null);
        health.Breakers["influxdb"] = new(breaker, 0, null, null);
        return instance;
    }

    static PipelineStatus Build(UnstoredSummary unstored, params Instance[] instances) =>
        Build(unstored, new DatabaseSnapshot(instances, [], HasOtherTopics: false));

    static PipelineStatus Build(UnstoredSummary unstored, DatabaseSnapshot database) =>
        Builder(unstored, database).Build(Now);

    static StatusBuilder Builder(UnstoredSummary unstored, DatabaseSnapshot database, bool isTruncated = false)
    {
        var topic = new TopicSnapshot(new Dictionary<int, long> { [0] = 100, [1] = 100 }, RatePerS: 7, unstored)
        {
            IsTruncated = isTruncated,
        };
        return new StatusBuilder("events", topic, database, new Dictionary<string, DependencyState>());
    }
}
