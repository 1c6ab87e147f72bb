using System.Buffers.Text;
using System.Text;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Jobs;

public sealed class JobReaderTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Jobs_are_listed_and_filtered_and_counted()
    {
        await using var store = await Store.MigratedAsync();
        var (execution, reader) = (JobStoreTests.Process(store, "one"), new JobReader(store.Pool));
        for (var i = 0; i < 5; i++)
            await execution.AdmitAsync(
                [
                    (
                        JobStoreTests.Task($"t{i}") with
                        {
                            Algorithm = i < 3 ? "sum" : "mean",
                            Priority = i == 0 ? AnalysisPriority.High : AnalysisPriority.Low,
                        },
                        true
                    ),
                ],
                Cancellation
            );
        await new JobResultStore(store.Pool).WriteAsync(
            [
                JobStoreTests.Result("t0", "1"),
                JobStoreTests.Result("t1", "1"),
                new(JobStoreTests.Key("t2"), TaskState.Abandoned, null, new("x", "y", ""), null),
            ],
            Cancellation
        );
        var (page, next) = await reader.ListAsync(new JobFilter(), 3, null, Cancellation);
        Assert.Equal(["t4", "t3", "t2"], page.Select(t => t.TaskId));
        Assert.True(Cursor<JobPageKey>.TryParse(next, out var cursor));
        Assert.Matches(@"^task\n\d{16}\ndefault\nt2$", Encoding.UTF8.GetString(Base64Url.DecodeFromChars(next)));
        var (rest, end) = await reader.ListAsync(new JobFilter(), 3, cursor!.After, Cancellation);
        Assert.Equal(["t1", "t0"], rest.Select(t => t.TaskId));
        Assert.Null(end);
        Assert.Equal(
            ["t4", "t3"],
            (await reader.ListAsync(new JobFilter(TaskState.Running), 9, null, Cancellation)).Tasks.Select(t =>
                t.TaskId
            )
        );
        Assert.Equal(
            ["t0"],
            (
                await reader.ListAsync(new JobFilter(Priority: AnalysisPriority.High), 9, null, Cancellation)
            ).Tasks.Select(t => t.TaskId)
        );
        Assert.Equal(
            ["t4", "t3"],
            (await reader.ListAsync(new JobFilter(Algorithm: "mean"), 9, null, Cancellation)).Tasks.Select(t =>
                t.TaskId
            )
        );
        Assert.Empty(
            (await reader.ListAsync(new JobFilter(OlderThan: TimeSpan.FromHours(1)), 9, null, Cancellation)).Tasks
        );
        var statistics = await reader.GetStatisticsAsync(TimeSpan.FromHours(1), Cancellation);
        Assert.Equal(
            [("sum", 3, 0, 2, 1, 1.0 / 3, 1.5), ("mean", 2, 2, 0, 0, null, (double?)null)],
            statistics.Select(f =>
                (f.Algorithm, f.Tasks, f.Unfinished, f.Completed, f.Abandoned, f.FailureShare, f.P50Ms)
            )
        );
        Assert.Equal(
            [JobStoreTests.Key("none"), JobStoreTests.Key("t0")],
            (
                await reader.FindFinishedAsync(
                    [JobStoreTests.Key("t0"), JobStoreTests.Key("t4"), JobStoreTests.Key("none")],
                    Cancellation
                )
            ).OrderBy(k => k.RequestId)
        );
    }
}
