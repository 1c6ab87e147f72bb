using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Verification;

public sealed class PartitionVerifierTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_consumer_resumes_inside_a_gap_that_another_one_recorded()
    {
        await using var database = await Store.MigratedAsync();
        var verifier = await OpenAsync(database, "a....f", new FakePartition("abcdef"));

        verifier.InvalidateAnchor();

        Assert.Equal(new Anchor(2, 'c'), await verifier.StartAsync(3, Cancellation));
        Assert.Empty((await verifier.OpenAsync("T", Cancellation)).History.Losses);
    }

    [Fact]
    public async Task A_restore_is_noticed_although_all_records_had_expired()
    {
        await using var database = await Store.MigratedAsync();
        var kafka = new FakePartition("----");
        var verifier = await OpenAsync(database, "abcd", kafka);
        Assert.Equal(new Anchor(4, null), await verifier.StartAsync(4, Cancellation));

        kafka.Text = "abXY.";

        await Assert.ThrowsAsync<RecordsChangedException>(() =>
            verifier.VerifyAsync(new RecordBatch([], 4, 5), Cancellation)
        );
        Assert.Equal(2, await FindLossAsync(verifier, 4));
    }

    [Fact]
    public async Task A_job_consumer_records_the_checksums_before_an_offset_from_an_earlier_release()
    {
        await using var database = await Store.MigratedAsync();
        var kafka = new FakePartition("abcd");
        var verifier = await OpenAsync(database, "", kafka, PastHeadAction.MoveHead);
        Assert.Equal(new Anchor(3, 'd'), await verifier.StartAsync(4, Cancellation));

        kafka.Text = "abXYZ";

        Assert.Equal(2, await FindLossAsync(verifier, 4));
    }

    static async Task<long> FindLossAsync(PartitionVerifier verifier, long position)
    {
        verifier.InvalidateAnchor();
        await verifier.OpenAsync("T", Cancellation);
        await Assert.ThrowsAsync<FencedException>(() => verifier.StartAsync(position, Cancellation));
        return Assert.Single((await verifier.OpenAsync("T", Cancellation)).History.Losses).FromOffset;
    }

    static async Task<PartitionVerifier> OpenAsync(
        Store database,
        string recorded,
        FakePartition kafka,
        PastHeadAction beyondHead = PastHeadAction.Reacquire
    )
    {
        var store = new PostgresHistoryStore(database.Pool, Breaker.NeverOpen("postgres"));
        await store.TryAppendAsync(
            await store.OpenAsync("t", "T", 0, Cancellation),
            FakePartition.RangeOf(recorded),
            Cancellation
        );
        var detector = new LossDetector(
            (_, _) => Task.FromResult<IRecordScanner>(kafka),
            store,
            kafka,
            new(),
            NullLogger<LossDetector>.Instance
        );
        var verifier = new PartitionVerifier(new("t", 0), beyondHead, store, kafka, detector);
        await verifier.OpenAsync("T", Cancellation);
        return verifier;
    }
}
