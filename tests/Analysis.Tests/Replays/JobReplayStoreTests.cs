using System.Buffers.Text;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Replays;
using Pipeline.Contracts.Analysis;
using Pipeline.Features;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Support;
using TaskState = Pipeline.Contracts.Analysis.TaskState;

namespace Pipeline.Analysis.Tests.Replays;

public sealed class JobReplayStoreTests
{
    static readonly JobReplayRange Range = new("analysis.requests", "id", 0, 0, 100);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static JobReplayClaims Claims(Store store, string owner, TimeSpan? lease = null) =>
        new(store.Pool, owner, lease ?? TimeSpan.FromMinutes(1));

    static async Task<JobReplayClaims> StartedAsync(Store store, string name)
    {
        await new JobReplayStore(store.Pool).CreateAsync(name, new JobReplayScope(), 100, null, Cancellation);
        var claims = Claims(store, "me");
        Assert.Equal(name, await claims.ClaimAsync(Cancellation));
        await claims.BeginAsync(name, [Range], null, Cancellation);
        return claims;
    }

    static ReplayedJob Outcome(string id, params string[] users) =>
        new(
            new JobKey("default", id),
            "kmeans",
            DateTime.UtcNow,
            JobReplayOutcome.FailedBefore,
            new ResultDifference(double.PositiveInfinity, "", "timeout: late", null),
            new ReplayedResult(null, "timeout: late", "1", null),
            new ReplayedResult("""{"value":1}""", null, "2", 3) { Users = users }
        );

    static Task<List<string>> KeptAsync(Store store) =>
        store.Database.RowsAsync("SELECT request_id FROM control.replayed_requests ORDER BY 1", r => r.GetString(0));

    [Fact]
    public async Task Outcomes_that_name_an_erased_user_are_deleted_and_not_stored_again()
    {
        await using var store = await Store.MigratedAsync();
        var claims = await StartedAsync(store, "erased");
        var requests = new ReplayedJobStore(store.Pool);
        Task WriteAsync(int offset, ReplayedJob request) =>
            requests.WriteAsync("erased", claims.Owner, Range with { Next = offset }, request, Cancellation);
        await WriteAsync(0, Outcome("annas", "anna", "bert"));
        await WriteAsync(1, Outcome("berts", "bert"));

        var erasures = new ErasureRequests(store.Pool);
        var id = await erasures.CreateAsync("default", "anna", null, null, Cancellation);
        var request = (await erasures.PendingAsync(ErasureRequests.Postgres, Cancellation)).Single(r => r.Id == id);
        var erasure = new PostgresErasure(store.Sessions, AllFeatures.Catalog);
        Assert.Equal(1, (await erasure.FindAsync(request, Cancellation))["control.replayed_requests"]);
        Assert.Equal(1, (await erasure.EraseAsync(request, Cancellation))["replayed_requests"]);
        Assert.Empty(await erasure.FindAsync(request, Cancellation));
        Assert.Equal(["berts"], await KeptAsync(store));

        // Read before the erasure, and stored after it.
        await WriteAsync(2, Outcome("annas again", "anna"));
        await WriteAsync(3, Outcome("nobodys"));
        Assert.Equal(["berts", "nobodys"], await KeptAsync(store));
        Assert.Equal(4, Assert.Single(await claims.GetRangesAsync("erased", Cancellation)).Next);
    }

    [Fact]
    public async Task A_replay_has_one_owner_and_a_former_owner_stores_nothing()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new ReplayedJobStore(store.Pool);
        var first = await StartedAsync(store, "mine");
        Assert.Null(await Claims(store, "other").ClaimAsync(Cancellation));
        Assert.Equal(1, await first.RecordAttemptAsync("mine", "id/0/0", Cancellation));
        await store.Database.RowsAsync("UPDATE control.request_replays SET lease_until = now() - interval '1 s'", _ =>
            0
        );
        var other = Claims(store, "other");
        Assert.Equal("mine", await other.ClaimAsync(Cancellation));
        Assert.Equal(2, await other.RecordAttemptAsync("mine", "id/0/0", Cancellation));
        Assert.False(await first.RenewAsync("mine", Cancellation));
        await Assert.ThrowsAsync<JobReplayLostException>(() =>
            requests.WriteAsync("mine", first.Owner, Range, Outcome("a"), Cancellation)
        );
        Assert.Empty(await KeptAsync(store));
        await requests.WriteAsync("mine", other.Owner, Range, Outcome("a"), Cancellation);
        Assert.True((await requests.FindAsync("mine", new JobKey("default", "a"), [1], Cancellation)).ShouldSkip);

        await new JobReplayStore(store.Pool).DiscardAsync("mine", Cancellation);
        await Assert.ThrowsAsync<JobReplayLostException>(() =>
            requests.WriteAsync("mine", other.Owner, Range with { Next = 1 }, Outcome("b"), Cancellation)
        );
        await new JobReplayStore(store.Pool).CreateAsync("old", new JobReplayScope(), 100, null, Cancellation);
        Assert.Equal(["mine"], await other.RemoveAsync(TimeSpan.FromDays(1), Cancellation));
        Assert.Equal(["old"], await other.RemoveAsync(TimeSpan.Zero, Cancellation));
        Assert.Empty(await KeptAsync(store));
    }

    [Fact]
    public async Task Releasing_a_replay_undoes_only_the_attempt_of_the_releasing_process()
    {
        await using var store = await Store.MigratedAsync();
        var dies = await StartedAsync(store, "tried");
        Assert.Equal(1, await dies.RecordAttemptAsync("tried", "id/0/0", Cancellation));
        await store.Database.RowsAsync("UPDATE control.request_replays SET lease_until = now() - interval '1 s'", _ =>
            0
        );
        foreach (var (owner, tries) in new[] { ("waits", false), ("stops", true), ("waits too", false) })
        {
            var claims = Claims(store, owner);
            Assert.Equal("tried", await claims.ClaimAsync(Cancellation));
            if (tries)
                Assert.Equal(2, await claims.RecordAttemptAsync("tried", "id/0/0", Cancellation));
            await claims.ReleaseAsync("tried", TimeSpan.Zero, null, Cancellation);
        }
        var last = Claims(store, "last");
        Assert.Equal("tried", await last.ClaimAsync(Cancellation));
        Assert.Equal(2, await last.RecordAttemptAsync("tried", "id/0/0", Cancellation));
        // The release failed, and the same process claims the replay again.
        Assert.Equal("tried", await last.ClaimAsync(Cancellation));
        Assert.Equal(2, await last.RecordAttemptAsync("tried", "id/0/0", Cancellation));
    }

    [Fact]
    public async Task A_generated_name_that_is_taken_is_skipped()
    {
        await using var store = await Store.MigratedAsync();
        var replays = new JobReplayStore(store.Pool);
        Task<JobReplay?> RequestAsync(string? name) =>
            replays.CreateAsync(name, new JobReplayScope(), 100, null, Cancellation);
        Assert.NotNull(await RequestAsync("requests-1"));
        Assert.Null(await RequestAsync("requests-1"));
        Assert.Equal("requests-2", (await RequestAsync(null))?.Name);
    }

    [Fact]
    public async Task Differences_are_paged_largest_first_and_lists_leave_out_long_results()
    {
        await using var store = await Store.MigratedAsync();
        var claims = await StartedAsync(store, "paged");
        var requests = new ReplayedJobStore(store.Pool);
        var text = new string('x', JobDiffReader.MaxListedBytes);
        double[] sizes = [0, 1e-12, 0.1, 0.5, 0.5, double.PositiveInfinity];
        foreach (var (i, size) in sizes.Index())
            await requests.WriteAsync(
                "paged",
                claims.Owner,
                Range with
                {
                    Next = i,
                },
                new ReplayedJob(
                    new JobKey("default", $"{i}"),
                    "sum",
                    DateTime.UtcNow,
                    JobReplayOutcome.Compared,
                    new ResultDifference(size, "/value", "1", "2"),
                    new ReplayedResult("""{"value":1}""", null, "1", 2),
                    new ReplayedResult($$"""{"value":2,"text":"{{(i == 3 ? text : "")}}"}""", null, "2", 4)
                ),
                Cancellation
            );
        var diffs = new JobDiffReader(store.Pool);
        Assert.Equal(new JobDiffCounts(6, 2, 4, 0, 0, 0, 0, 2, 4), await diffs.CountAsync("paged", 1e-9, Cancellation));
        var (seen, after) = (new List<string>(), (JobDiffPageKey?)null);
        do
        {
            var (page, next) = await diffs.ListAsync("paged", 1e-9, null, 1, after, Cancellation);
            if (after is null)
                Assert.Equal(Base64Url.EncodeToString("difference\nInfinity\ndefault\n5"u8), next);
            after = Cursor<JobDiffPageKey>.TryParse(next, out var cursor) ? cursor!.After : null;
            seen.AddRange(page.Select(r => $"{r.RequestId}:{r.Difference}:{r.Now.Result is null}"));
        } while (after is not null);
        Assert.Equal(["5::False", "3:0.5:True", "4:0.5:False", "2:0.1:False"], seen);
        var whole = Assert.Single((await diffs.ListAsync("paged", 0, "3", 5, null, Cancellation)).Requests);
        Assert.Equal(text, whole.Now.Result?.GetProperty("text").GetString());
    }

    [Fact]
    public async Task The_search_by_id_pages_over_jobs_without_a_difference()
    {
        await using var store = await Store.MigratedAsync();
        var claims = await StartedAsync(store, "by-id");
        foreach (var (i, tenant) in ((string[])["a", "b", "c"]).Index())
            await new ReplayedJobStore(store.Pool).WriteAsync(
                "by-id",
                claims.Owner,
                Range with
                {
                    Next = i,
                },
                Outcome("same") with
                {
                    Key = new JobKey(tenant, "same"),
                },
                Cancellation
            );
        await store.ExecuteAsync("UPDATE control.replayed_requests SET difference = NULL WHERE tenant <> 'c'");

        var (seen, after) = (new List<string>(), (JobDiffPageKey?)null);
        do
        {
            var (page, next) = await new JobDiffReader(store.Pool).ListAsync(
                "by-id",
                0,
                "same",
                1,
                after,
                Cancellation
            );
            after = Cursor<JobDiffPageKey>.TryParse(next, out var cursor) ? cursor!.After : null;
            seen.AddRange(page.Select(job => job.Tenant));
        } while (after is not null);

        Assert.Equal(["c", "a", "b"], seen);
    }

    [Fact]
    public async Task A_job_is_compared_only_with_its_own_original_result()
    {
        await using var store = await Store.MigratedAsync();
        var (execution, requests) = (
            new JobExecutionStore(store.Pool, "one", TimeSpan.FromMinutes(1)),
            new ReplayedJobStore(store.Pool)
        );
        var key = new JobKey("default", "a");
        await execution.AdmitAsync([(new NewJob(key, [1], "kmeans", AnalysisPriority.Normal), true)], Cancellation);
        // The job hasn't finished.
        Assert.True(await requests.FindAsync("r", key, [1], Cancellation) is { ShouldSkip: false, Result: null });
        await new JobResultStore(store.Pool).WriteAsync(
            [
                new JobResult(
                    key,
                    TaskState.Completed,
                    """{"value":1}""",
                    null,
                    """{"algorithm_version":"1.0","duration_ms":2.5,"users":["anna","bert"],"user_id":"dora"}"""
                ),
            ],
            Cancellation
        );
        var found = await requests.FindAsync("r", key, [1], Cancellation);
        Assert.False(found.ShouldSkip);
        Assert.Equal(
            ("""{"value":1}""", "1.0", 2.5, "anna bert dora"),
            (found.Result!.Result, found.Result.Version, found.Result.DurationMs, string.Join(' ', found.Result.Users))
        );
        // A different request with the same id.
        Assert.True((await requests.FindAsync("r", key, [2], Cancellation)).ShouldSkip);
        Assert.True(
            await requests.FindAsync("r", new JobKey("acme", "a"), [1], Cancellation)
                is { ShouldSkip: false, Result: null }
        );
        const string cached = """{"duration_ms":0.1,"cached":true}""";
        Assert.Null(OriginalJob.Read("{}", null, cached, null).DurationMs);
    }
}
