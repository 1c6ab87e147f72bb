using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Verification;

public sealed class LossDetectorTests
{
    static readonly (string Read, string Now, long? LostFrom)[] Cases =
    [
        ("abcdef", "abcdefg", null),
        ("abcdef", "abc", 3),
        ("abcdef", "aUVWXYZ", 1),
        ("abcdef", "abXdYZ", 2),
        // Compaction, and a replica that was compacted less.
        ("abcdef", "a.....g", null),
        ("a....f", "abcdef", null),
        // A lost transaction marker, and new records before a long aborted transaction.
        ("abcde.", "abcdeX", 5),
        ("abcdef", "aX....Y", 1),
    ];

    [Fact]
    public async Task A_loss_starts_after_the_last_surviving_record_and_compaction_is_no_loss()
    {
        var token = TestContext.Current.CancellationToken;
        await using var database = await Store.MigratedAsync();
        var store = new PostgresHistoryStore(database.Pool, Breaker.NeverOpen("postgres"));
        foreach (var (partition, (read, now, lostFrom)) in Cases.Index())
        {
            Task<PartitionHistory> OpenAsync() => store.OpenAsync("t", "T", partition, token);
            Assert.True(await store.TryAppendAsync(await OpenAsync(), FakePartition.RangeOf(read), token));

            var kafka = new FakePartition(now);
            var detector = new LossDetector(
                (_, _) => Task.FromResult<IRecordScanner>(kafka),
                store,
                kafka,
                new(),
                NullLogger<LossDetector>.Instance
            )
            {
                PageSize = 2,
            };
            await detector.CheckAsync(await OpenAsync(), read.Length, token);
            Assert.Equal((now, lostFrom), (now, (await OpenAsync()).Losses.SingleOrDefault()?.FromOffset));
        }
    }
}
