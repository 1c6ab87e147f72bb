using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Polly.CircuitBreaker;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class BreakerTests
{
    static readonly BreakerOptions Options = new()
    {
        CallsMin = 4,
        FailureRatio = 0.5,
        Window = TimeSpan.FromSeconds(5),
        OpenTime = TimeSpan.FromSeconds(2),
    };
    readonly ManualClock _clock = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    Breaker New() => TestBreaker.New(Dependencies.Influx, Options, FailureClassifier.IsDependencyFailure, _clock);

    static Task Fail(Breaker breaker, Exception? e = null) =>
        Assert.ThrowsAnyAsync<Exception>(() =>
            breaker.RunAsync(_ => Task.FromException(e ?? new InfluxUnavailableException("down")), Cancellation)
        );

    static async Task OpenAsync(Breaker breaker)
    {
        for (var i = 0; i < Options.CallsMin; i++)
            await Fail(breaker);
        Assert.Equal(CircuitState.Open, breaker.State);
    }

    [Fact]
    public async Task Successful_preliminary_queries_do_not_hide_failing_writes()
    {
        var breaker = New();
        for (var i = 1; i < Options.CallsMin; i++)
        {
            await Fail(breaker);
            for (var query = 0; query < 3; query++)
                await breaker.RunPreliminaryAsync(_ => Task.FromResult(7), Cancellation);
        }
        await Assert.ThrowsAsync<TimeoutException>(() =>
            breaker.RunPreliminaryAsync<int>(_ => throw new TimeoutException(), Cancellation)
        );
        Assert.Equal(CircuitState.Open, breaker.State);

        _clock.Advance(Options.OpenTime);
        await breaker.RunPreliminaryAsync(_ => Task.FromResult(7), Cancellation);
        Assert.Equal(CircuitState.Closed, breaker.State);
    }

    [Fact]
    public async Task An_open_breaker_rejects_calls_and_reports_the_retry_delay()
    {
        var breaker = New();
        await OpenAsync(breaker);
        var wasCalled = false;
        var error = await Assert.ThrowsAsync<DependencyUnavailableException>(() =>
            breaker.RunAsync(_ => Task.FromResult(wasCalled = true), Cancellation)
        );
        Assert.False(wasCalled);
        Assert.Equal((Dependencies.Influx, TimeSpan.FromSeconds(2)), (error.Dependency, error.RetryAfter));
        Assert.Equal(FailureKind.Transient, FailureClassifier.Classify(error).Kind);
        Assert.Equal(1, breaker.Opened);
    }

    [Fact]
    public async Task After_the_open_time_one_trial_call_reopens_or_closes_the_breaker()
    {
        var breaker = New();
        await OpenAsync(breaker);
        _clock.Advance(Options.OpenTime);
        await Fail(breaker);
        Assert.Equal(CircuitState.Open, breaker.State);
        _clock.Advance(Options.OpenTime);
        Assert.Equal(7, await breaker.RunAsync(_ => Task.FromResult(7), Cancellation));
        Assert.Equal(CircuitState.Closed, breaker.State);
    }

    [Fact]
    public async Task Other_calls_are_rejected_while_the_trial_call_runs()
    {
        var breaker = New();
        await OpenAsync(breaker);
        _clock.Advance(Options.OpenTime);
        var response = new TaskCompletionSource<int>();
        var trialCall = breaker.RunAsync(_ => response.Task, Cancellation);
        await Assert.ThrowsAsync<DependencyUnavailableException>(() =>
            breaker.RunAsync(_ => Task.FromResult(1), Cancellation)
        );
        response.SetResult(5);
        Assert.Equal(5, await trialCall);
    }

    [Fact]
    public async Task The_retry_delay_is_never_negative_however_long_the_trial_call_takes()
    {
        var breaker = New();
        await OpenAsync(breaker);
        _clock.Advance(Options.OpenTime);
        var response = new TaskCompletionSource<int>();
        var trialCall = breaker.RunAsync(_ => response.Task, Cancellation);
        _clock.Advance(Options.OpenTime * 5);
        var error = await Assert.ThrowsAsync<DependencyUnavailableException>(() =>
            breaker.RunAsync(_ => Task.FromResult(1), Cancellation)
        );
        Assert.Equal(TimeSpan.Zero, error.RetryAfter);
        response.SetResult(5);
        await trialCall;
    }

    [Fact]
    public async Task Rejected_data_fencing_and_unknown_topics_do_not_open_the_breaker()
    {
        var breaker = New();
        var unknownTopic = new Confluent.Kafka.KafkaException(Confluent.Kafka.ErrorCode.UnknownTopicOrPart);
        foreach (
            var e in (Exception[])
                [
                    new InfluxRejectedException("400"),
                    new FencedException("other owner"),
                    new OperationCanceledException(),
                    new TopicUnavailableException("gone", unknownTopic),
                ]
        )
            for (var i = 0; i < 2 * Options.CallsMin; i++)
                await Fail(breaker, e);
        Assert.Equal(CircuitState.Closed, breaker.State);
    }

    [Fact]
    public async Task Unclassified_exceptions_count_as_failures()
    {
        var breaker = New();
        for (var i = 0; i < Options.CallsMin; i++)
            await Fail(breaker, new InvalidOperationException());
        Assert.Equal(CircuitState.Open, breaker.State);
    }
}
