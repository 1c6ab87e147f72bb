using Pipeline.Operations.Replays.Diff;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Replays;

public sealed class RevisionDiffTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, 5, "completion_times duration_us slots")]
    [InlineData(0.006, 3, "completion_times duration_us slots")]
    [InlineData(0.03, 2, "duration_us slots")]
    [InlineData(0.2, 0, "")]
    public async Task Metrics_count_as_equal_within_the_tolerance(double tolerance, int differing, string metrics)
    {
        var (store, replay) = await PromotionTests.WithReplayAsync();
        await using var _ = store;
        // Adjacent bins are about 1% apart. The shifted bitmap moves one of the 50 slots.
        const string fifty = "repeat('1', 50) || repeat('0', 220)",
            shifted = "'0' || repeat('1', 50) || repeat('0', 219)";
        await AddAsync(store, "rev_1", "same", 1000, 500, fifty);
        await AddAsync(store, replay.Revision, "same", 1000, 500, fifty);
        await AddAsync(store, "rev_1", "half a percent", 1000, 500, fifty);
        await AddAsync(store, replay.Revision, "half a percent", 1005, 500, fifty);
        await AddAsync(store, "rev_1", "a bin", 1000, 500, fifty);
        await AddAsync(store, replay.Revision, "a bin", 1000, 501, fifty);
        await AddAsync(store, "rev_1", "five bins", 1000, 500, fifty);
        await AddAsync(store, replay.Revision, "five bins", 1000, 505, fifty);
        await AddAsync(store, "rev_1", "a tenth", 1000, 500, fifty);
        await AddAsync(store, replay.Revision, "a tenth", 1100, 500, fifty);
        await AddAsync(store, "rev_1", "two slots", 1000, 500, fifty);
        await AddAsync(store, replay.Revision, "two slots", 1000, 500, shifted);
        await AddAsync(store, replay.Revision, "new", 1000, 500, fifty);

        var diff = await new RevisionDiffReader(store.Pool).ReadAsync(replay, tolerance, Cancellation);
        Assert.Equal(
            (true, 7, 0, 1, differing, tolerance),
            (diff.AtOneMoment, diff.Compared, diff.OnlyLive, diff.OnlyReplay, diff.Differing, diff.Tolerance)
        );
        Assert.Equal(
            metrics,
            string.Join(' ', diff.Largest.Where(r => r.UserId != "new").Select(r => r.Metric).Distinct().Order())
        );
    }

    /// <summary>
    /// Adds a 15-minute bucket for one user, with the given duration and one completion in the given bin.
    /// </summary>
    static Task AddAsync(Store store, string revision, string user, int durationUs, int bin, string slots) =>
        store.ExecuteAsync(
            $"""
            INSERT INTO {revision}.activity (bucket, first_at, last_at, events, succeeded, durations, duration_us, duration_outliers, log_id, event_type, tenant, user_id, project_id, tool, annotation_type, completion_times, slots)
            VALUES ('2026-03-02 10:00Z', '2026-03-02 10:00Z', '2026-03-02 10:00Z', 1, 1, 1, {durationUs}, 0, 1, 1, 'default', '{user}', 'p', '', '', int2send({bin}::int2) || int4send(1), ({slots})::bit(270))
            """
        );
}
