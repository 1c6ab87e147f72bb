using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;
using Pipeline.Support;
using TopicPartition = Confluent.Kafka.TopicPartition;

namespace Pipeline.Processors.Tests.Verification;

public sealed class LossDetectorTests
{
    /// <summary>A letter is a record, and a dot is an offset without one.</summary>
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
            var records = await new Letters(read).ReadAsync(0, read.Length, token);
            var range = new ChecksumRange(
                0,
                read.Length,
                [.. records.Select(r => r.Offset)],
                [.. records.Select(r => r.Checksum)]
            );
            Task<PartitionHistory> OpenAsync() => store.OpenAsync("t", "T", partition, token);
            Assert.True(await store.TryAppendAsync(await OpenAsync(), range, token));

            var kafka = new Letters(now);
            var detector = new LossDetector(_ => kafka, store, kafka, new(), NullLogger<LossDetector>.Instance)
            {
                PageSize = 2,
            };
            await detector.CheckAsync(await OpenAsync(), read.Length, token);
            Assert.Equal((now, lostFrom), (now, (await OpenAsync()).Losses.SingleOrDefault()?.FromOffset));
        }
    }

    sealed class Letters(string letters) : IRecordScanner, ITopicLogs
    {
        public Task<string> ReadIdAsync(string topic) => Task.FromResult("T");

        public Task<PartitionExtent> ReadExtentAsync(TopicPartition partition) =>
            Task.FromResult(new PartitionExtent(0, letters.Length));

        public Task<long> ReadStableEndAsync() => Task.FromResult<long>(letters.Length);

        public Task<List<ScannedRecord>> ReadAsync(long from, long next, CancellationToken cancellationToken) =>
            Task.FromResult(
                letters
                    .Index()
                    .Where(l => l.Index >= from && l.Index < next && l.Item != '.')
                    .Select(l => new ScannedRecord(l.Index, l.Item, default, null))
                    .ToList()
            );

        public void Dispose() { }
    }
}
