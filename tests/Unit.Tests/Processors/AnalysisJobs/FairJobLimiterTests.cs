using Pipeline.Analysis;
using Pipeline.Contracts.Analysis;
using Pipeline.Processors.AnalysisJobs.Fallback;

namespace Pipeline.Unit.Tests.Processors.AnalysisJobs;

public sealed class FairJobLimiterTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static FairJobLimiter SinglePermitLimiter() => new(new AnalysisSettings { JobsMax = 1 });

    [Fact]
    public async Task Waiting_jobs_get_permits_8_to_3_to_1_and_none_starves()
    {
        var (limiter, order) = (SinglePermitLimiter(), new List<AnalysisPriority>());
        var held = await limiter.AcquireAsync(AnalysisPriority.High, Cancellation);
        var waiting = Enumerable.Range(0, 240).Select(i => RunAsync((AnalysisPriority)((i % 3) + 1))).ToList();
        async Task RunAsync(AnalysisPriority priority)
        {
            using var permit = await limiter.AcquireAsync(priority, Cancellation);
            lock (order)
                order.Add(priority);
        }
        Assert.All(FairJobLimiter.Shares.Keys, p => Assert.Equal(80, limiter.CountWaiting(p)));
        held.Dispose();
        await Task.WhenAll(waiting);
        // After 120 permits, the high-priority jobs run out.
        foreach (var (priority, share) in FairJobLimiter.Shares)
            Assert.InRange(order.Take(120).Count(p => p == priority), (10 * share) - 1, (10 * share) + 1);
    }

    [Fact]
    public async Task A_high_priority_job_runs_next_however_many_others_wait()
    {
        var (limiter, order) = (SinglePermitLimiter(), new List<AnalysisPriority>());
        var held = await limiter.AcquireAsync(AnalysisPriority.Low, Cancellation);
        async Task RunAsync(AnalysisPriority priority)
        {
            using var permit = await limiter.AcquireAsync(priority, Cancellation);
            lock (order)
                order.Add(priority);
        }
        List<Task> all = [.. Enumerable.Range(0, 10).Select(_ => RunAsync(AnalysisPriority.Normal))];
        all.Add(RunAsync(AnalysisPriority.High));
        held.Dispose();
        await Task.WhenAll(all);
        Assert.Equal(AnalysisPriority.High, order[0]);
    }

    [Fact]
    public async Task A_canceled_waiter_takes_no_permit()
    {
        var limiter = SinglePermitLimiter();
        var held = await limiter.AcquireAsync(AnalysisPriority.High, Cancellation);
        using var cancel = new CancellationTokenSource();
        var canceled = limiter.AcquireAsync(AnalysisPriority.High, cancel.Token);
        var remaining = limiter.AcquireAsync(AnalysisPriority.Low, Cancellation);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        held.Dispose();
        held.Dispose();
        using var permit = await remaining;
        Assert.False(limiter.AcquireAsync(AnalysisPriority.High, Cancellation).IsCompleted);
    }
}
