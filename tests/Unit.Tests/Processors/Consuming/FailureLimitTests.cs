using Pipeline.Processors.Consuming.Failures;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class FailureLimitTests
{
    readonly ManualClock _clock = new(DateTimeOffset.UnixEpoch);

    static Confluent.Kafka.TopicPartitionOffset Record(long offset) => new("t", 0, offset);

    [Fact]
    public void A_record_that_is_read_again_counts_once()
    {
        var limit = new FailureLimit(3, _clock);
        for (var i = 0; i < 100; i++)
            limit.Add(Record(i % 3), new InvalidOperationException());
        Assert.Throws<ProcessorFaultyException>(() => limit.Add(Record(3), new InvalidOperationException()));
    }

    [Fact]
    public void Exceeding_the_limit_within_a_minute_stops_the_processor()
    {
        var limit = new FailureLimit(3, _clock);
        for (var i = 0; i < 3; i++)
            limit.Add(Record(i), new InvalidOperationException());
        var cause = new InvalidOperationException("the bug");
        Assert.Same(cause, Assert.Throws<ProcessorFaultyException>(() => limit.Add(Record(3), cause)).InnerException);
    }

    [Fact]
    public void The_record_that_exceeds_the_limit_fails_again_when_its_batch_is_repeated()
    {
        var limit = new FailureLimit(0, _clock);
        Assert.Throws<ProcessorFaultyException>(() => limit.Add(Record(0), new InvalidOperationException()));
        Assert.Throws<ProcessorFaultyException>(() => limit.Add(Record(0), new InvalidOperationException()));
    }

    [Fact]
    public void Infrequent_failures_never_stop_the_processor()
    {
        var limit = new FailureLimit(3, _clock);
        for (var i = 0; i < 100; i++)
        {
            limit.Add(Record(i), new InvalidOperationException());
            _clock.Advance(TimeSpan.FromSeconds(21));
        }
    }
}
