using Pipeline.Contracts.Events;
using Pipeline.Processors.Retries;

namespace Pipeline.Unit.Tests.Processors.Retries;

public sealed class RetryScheduleTests
{
    static readonly TimeSpan[] Delays =
    [
        TimeSpan.FromSeconds(1),
        TimeSpan.FromSeconds(10),
        TimeSpan.FromMinutes(1),
        TimeSpan.FromMinutes(10),
    ];

    static FailureCause Cause(string kind) => new("processing", kind, FaultReason.InvalidValue, "why");

    [Fact]
    public void A_transient_failure_waits_longer_after_each_attempt_and_gives_up_after_the_last()
    {
        var schedule = new RetrySchedule(Delays, 5);
        Assert.Equal(
            [
                RetryStep.RetryAfter(Delays[0]),
                RetryStep.RetryAfter(Delays[1]),
                RetryStep.RetryAfter(Delays[2]),
                RetryStep.RetryAfter(Delays[3]),
                RetryStep.GiveUp(FaultReason.RetriesExhausted),
            ],
            Enumerable.Range(1, 5).Select(attempt => schedule.GetNextStep(attempt, Cause(FailureCause.Transient)))
        );
        Assert.Equal(
            RetryStep.GiveUp(FaultReason.RetriesExhausted),
            schedule.GetNextStep(6, Cause(FailureCause.Transient))
        );
    }

    [Theory]
    [InlineData(FailureCause.Invalid)]
    [InlineData(FailureCause.Fatal)]
    public void A_permanent_failure_is_dead_lettered_immediately_with_its_own_reason(string kind) =>
        Assert.Equal(
            RetryStep.GiveUp(FaultReason.InvalidValue),
            new RetrySchedule(Delays, 5).GetNextStep(1, Cause(kind))
        );

    [Fact]
    public void The_last_delay_repeats_where_there_are_more_attempts_than_delays()
    {
        var schedule = new RetrySchedule([Delays[0], Delays[1]], 5);
        Assert.Equal(
            [Delays[0], Delays[1], Delays[1], Delays[1]],
            Enumerable
                .Range(1, 4)
                .Select(attempt => schedule.GetNextStep(attempt, Cause(FailureCause.Transient)).Delay!.Value)
        );
    }

    [Fact]
    public void The_total_delay_is_the_sum_of_the_delays_between_attempts()
    {
        Assert.Equal(TimeSpan.FromSeconds(1 + 10 + 60 + 600), new RetrySchedule(Delays, 5).TotalDelay);
        Assert.Equal(TimeSpan.FromSeconds(1 + 10 + 10 + 10), new RetrySchedule([Delays[0], Delays[1]], 5).TotalDelay);
        Assert.Equal(TimeSpan.FromSeconds(1), new RetrySchedule(Delays, 2).TotalDelay);
        Assert.Equal(TimeSpan.Zero, new RetrySchedule(Delays, 1).TotalDelay);
    }

    [Fact]
    public void With_one_attempt_nothing_is_retried() =>
        Assert.Equal(
            RetryStep.GiveUp(FaultReason.RetriesExhausted),
            new RetrySchedule(Delays, 1).GetNextStep(1, Cause(FailureCause.Transient))
        );
}
