using Pipeline.Analysis.Cache;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Cache;

public sealed class CachedResultsTests
{
    static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Engines_share_a_result_until_it_expires_or_is_evicted_as_least_recently_used()
    {
        await using var store = await Store.MigratedAsync();
        var (one, two) = (new CachedResults(store.Pool), new CachedResults(store.Pool));
        Assert.Null(await one.FindAsync([1], Hour, Cancellation));
        for (byte key = 1; key <= 4; key++)
            await one.AddAsync([key], "mean", new byte[800], Cancellation);
        await one.AddAsync([2], "mean", "again"u8.ToArray(), Cancellation);
        Assert.Equal("again"u8.ToArray(), await two.FindAsync([2], Hour, Cancellation));
        Assert.Null(await two.FindAsync([2], TimeSpan.Zero, Cancellation));
        // Results 1 and 3 were last used long ago. Only result 1 is used again.
        await store.Database.RowsAsync(
            "UPDATE control.cached_results SET used_at = now() - interval '1 day' WHERE key IN ('\\x01', '\\x03') RETURNING 1",
            r => r.GetInt32(0)
        );
        Assert.NotNull(await two.FindAsync([1], Hour, Cancellation));
        Assert.Equal(1, await two.TrimAsync(Hour, (3 * 1000) - 1, Cancellation));
        var found = new List<bool>();
        for (byte key = 1; key <= 4; key++)
            found.Add(await two.FindAsync([key], Hour, Cancellation) is not null);
        Assert.Equal([true, true, false, true], found);
        await store.Database.RowsAsync(
            "UPDATE control.cached_results SET made_at = now() - interval '2 hours' WHERE key = '\\x04' RETURNING 1",
            r => r.GetInt32(0)
        );
        Assert.Equal(1, await two.TrimAsync(Hour, 1 << 20, Cancellation));
        Assert.Equal(
            (true, false),
            (
                await one.FindAsync([1], Hour, Cancellation) is not null,
                await one.FindAsync([4], Hour, Cancellation) is not null
            )
        );
    }

    [Fact]
    public async Task A_purge_deletes_the_results_of_one_algorithm_or_all_and_returns_the_count()
    {
        await using var store = await Store.MigratedAsync();
        var results = new CachedResults(store.Pool);
        Assert.Equal(new CachedResultsSize(0, 0), await results.GetSizeAsync(Cancellation));
        foreach (var (key, algorithm) in ((byte, string)[])[(1, "mean"), (2, "' OR true--"), (3, "mean")])
            await results.AddAsync([key], algorithm, new byte[800], Cancellation);
        Assert.Equal(new CachedResultsSize(3, 3000), await results.GetSizeAsync(Cancellation));
        Assert.Equal(0, await results.PurgeAsync("Mean", Cancellation));
        Assert.Equal(1, await results.PurgeAsync("' OR true--", Cancellation));
        Assert.Equal(2, await results.PurgeAsync(null, Cancellation));
        Assert.Equal(new CachedResultsSize(0, 0), await results.GetSizeAsync(Cancellation));
    }
}
