using Pipeline.Operations.Erasure;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.Retention;

public sealed class TombstoneRetentionTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    static readonly DateTime May = new(2024, 5, 1, 0, 0, 0, DateTimeKind.Utc);

    static Task<List<long>> VersionsAsync(Store store) =>
        store.Database.RowsAsync("SELECT version FROM control.tombstones ORDER BY 1", r => r.GetInt64(0));

    [Fact]
    public async Task Tombstones_covered_by_a_later_one_are_removed_and_their_events_stay_covered()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", "u", May, May.AddHours(2), Cancellation);
        await requests.CreateAsync("default", "u", May, May.AddHours(1), Cancellation);
        await requests.CreateAsync("default", "u", null, May.AddHours(1), Cancellation);
        await requests.CreateAsync("default", "v", null, null, Cancellation);
        await requests.CreateAsync("other", "u", null, null, Cancellation);
        var firstFive = await VersionsAsync(store);
        Assert.Equal(1, await MergeAsync(store));
        await requests.CreateAsync("default", "u", null, null, Cancellation);
        var sixth = (await VersionsAsync(store))[^1];
        Assert.Equal(2, await MergeAsync(store));
        Assert.Equal(0, await MergeAsync(store));
        Assert.Equal([firstFive[3], firstFive[4], sixth], await VersionsAsync(store));
        // A new session still drops every event that any of the six covered.
        var writer = await store.AcquireWriterAsync();
        Assert.Equal(
            new BatchOutcome(1, 0, 0, 2, 0),
            await writer.WriteAsync(Batch(0, 3, Row(0, user: "u"), Row(1, user: "v"), Row(2, user: "w")), Cancellation)
        );
    }

    [Fact]
    public async Task Old_tombstones_are_removed_when_their_erasure_is_finished()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new ErasureRequests(store.Pool);
        var done = await requests.CreateAsync("default", "u", null, null, Cancellation);
        await requests.CreateAsync("default", "v", null, null, Cancellation);
        await requests.RecordAttemptAsync(
            done,
            ErasureRequests.Postgres,
            new Dictionary<string, long>(),
            null,
            verified: true,
            Cancellation
        );
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        var second = (await VersionsAsync(store))[1];
        Assert.Equal(0, await TombstoneRetention.TrimAsync(session, DateTime.UtcNow.AddDays(-1), Cancellation));
        Assert.Equal(1, await TombstoneRetention.TrimAsync(session, DateTime.UtcNow.AddDays(1), Cancellation));
        Assert.Equal(second, await store.Database.ValueAsync<long>("SELECT version FROM control.tombstones"));
        // Versions are not reused.
        await requests.CreateAsync("default", "w", null, null, Cancellation);
        Assert.Single(await VersionsAsync(store), version => version > second);
    }

    static async Task<long> MergeAsync(Store store)
    {
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        return await TombstoneRetention.MergeAsync(session, Cancellation);
    }
}
