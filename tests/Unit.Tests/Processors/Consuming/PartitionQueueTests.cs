using Pipeline.Helpers.Samples;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Sinks.Offsets;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class PartitionQueueTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;
    static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(50);

    readonly ManualClock _clock = new(DateTimeOffset.UnixEpoch);

    PartitionQueue Queue(long position = 0, int records = 10, long bytes = 1_000_000)
    {
        var queue = new PartitionQueue(records, bytes, _clock);
        queue.Restart(position);
        return queue;
    }

    [Fact]
    public async Task Take_returns_records_in_order_with_their_offset_range()
    {
        var queue = Queue(5);
        foreach (var offset in (long[])[7, 8, 12])
            queue.Add(Record(offset));
        var batch = await TakeAsync(queue, 2);
        Assert.Equal((5L, 9L, true), (batch.From, batch.Next, batch.HasGaps));
        Assert.Equal([7L, 8], batch.Records.Select(r => r.Offset.Value));
        batch = await TakeAsync(queue, 2, lingers: true);
        Assert.Equal((9L, 13L, true), (batch.From, batch.Next, batch.HasGaps));
        Assert.Equal(0, queue.Count);
    }

    [Fact]
    public async Task Take_stops_at_the_offset_limit_and_returns_the_rest_later()
    {
        var queue = Queue();
        foreach (var offset in (long[])[0, 1, 2, 5])
            queue.Add(Record(offset));
        queue.Add(End(8));
        await queue.WaitForBatchAsync(1, 1_000_000, TimeSpan.Zero, Cancellation);
        var ranges = new[] { 2L, 4, 7, long.MaxValue }.Select(before => queue.Take(10, 1_000_000, before)).ToList();
        Assert.Equal(
            [(0L, 2L, 2), (2, 4, 1), (4, 7, 1), (7, 8, 0)],
            ranges.Select(b => (b.From, b.Next, b.Records.Count))
        );
    }

    [Fact]
    public async Task A_contiguous_range_reports_no_gaps()
    {
        var queue = Queue(5);
        queue.Add(Record(5));
        queue.Add(Record(6));
        Assert.False((await TakeAsync(queue, 2)).HasGaps);
    }

    [Fact]
    public async Task Take_returns_no_records_from_before_a_restart()
    {
        var queue = Queue();
        queue.Add(Record(0));
        queue.Suspend();
        Assert.False(queue.Add(Record(1)));
        queue.Add(End(9));
        Assert.Equal(0, queue.Count);
        queue.Restart(40);
        queue.Add(Record(40));
        Assert.Equal([40L], (await TakeAsync(queue, 1)).Records.Select(r => r.Offset.Value));
    }

    [Fact]
    public async Task Take_returns_no_records_before_the_restart_offset()
    {
        var queue = Queue(40);
        queue.Add(Record(39));
        queue.Add(Record(40));
        var batch = await TakeAsync(queue, 5, lingers: true);
        Assert.Equal((40L, 41L), (batch.From, batch.Next));
        Assert.Equal([40L], batch.Records.Select(r => r.Offset.Value));
    }

    [Fact]
    public async Task The_partition_end_extends_the_range_past_the_last_record()
    {
        var queue = Queue();
        queue.Add(Record(0));
        queue.Add(End(4));
        var batch = await TakeAsync(queue, 5, lingers: true);
        Assert.Equal((0L, 4L, 1), (batch.From, batch.Next, batch.Records.Count));
        // These offsets hold only transaction markers.
        queue.Add(End(6));
        batch = await TakeAsync(queue, 5, lingers: true);
        Assert.Equal((4L, 6L, 0), (batch.From, batch.Next, batch.Records.Count));
    }

    [Fact]
    public async Task An_already_known_partition_end_does_not_wake_the_worker()
    {
        var queue = Queue(6);
        queue.Add(End(6));
        queue.Add(End(3));
        var filled = queue.WaitForBatchAsync(1, 1, TimeSpan.Zero, Cancellation);
        Assert.False(filled.IsCompleted);
        queue.Add(Record(6));
        await filled;
    }

    [Fact]
    public async Task Empty_offsets_after_a_full_batch_stay_queued_with_the_remaining_records()
    {
        var queue = Queue();
        foreach (var offset in (long[])[0, 1, 2])
            queue.Add(Record(offset));
        queue.Add(End(9));
        Assert.Equal((0L, 2L), OffsetRange(await TakeAsync(queue, 2)));
        Assert.Equal((2L, 9L), OffsetRange(await TakeAsync(queue, 2, lingers: true)));
    }

    [Fact]
    public void A_full_queue_requests_a_pause_and_can_resume_when_it_is_half_empty()
    {
        var queue = Queue(records: 4);
        Assert.Equal([false, false, false, true], Enumerable.Range(0, 4).Select(i => queue.Add(Record(i))));
        Assert.False(queue.IsAtMostHalfFull);
        queue.Take(1, long.MaxValue);
        Assert.False(queue.IsAtMostHalfFull);
        queue.Take(1, long.MaxValue);
        Assert.True(queue.IsAtMostHalfFull);
    }

    [Fact]
    public async Task The_byte_limit_applies_like_the_record_limit()
    {
        var queue = Queue(bytes: 100_000);
        Assert.False(queue.Add(Record(0, new byte[60_000])));
        Assert.True(queue.Add(Record(1, new byte[60_000])));
        Assert.False(queue.IsAtMostHalfFull);
        // A batch ends with the record that fills it.
        Assert.Single((await TakeAsync(queue, 10, 50_000)).Records);
        Assert.Single((await TakeAsync(queue, 10, 50_000)).Records);
        Assert.True(queue.IsAtMostHalfFull);
        // Records without a value count too.
        Assert.Contains(Enumerable.Range(2, 500), i => queue.Add(Record(i)));
    }

    [Fact]
    public async Task A_partial_batch_waits_for_the_linger_time_and_no_longer()
    {
        var queue = Queue();
        var filled = queue.WaitForBatchAsync(5, long.MaxValue, Linger, Cancellation);
        queue.Add(Record(0));
        await Until.TrueAsync("the queue waits for the linger time", TimeSpan.FromSeconds(10), () =>
            _clock.PendingTimers > 0
        );
        queue.Add(Record(1));
        Assert.False(filled.IsCompleted);
        _clock.Advance(Linger - TimeSpan.FromMilliseconds(1));
        Assert.False(filled.IsCompleted);
        _clock.Advance(TimeSpan.FromMilliseconds(3));
        await filled.WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
        Assert.Equal(2, queue.Take(5, long.MaxValue).Records.Count);
    }

    [Fact]
    public async Task A_full_batch_does_not_wait()
    {
        var queue = Queue();
        queue.Add(Record(0));
        queue.Add(Record(1));
        await queue
            .WaitForBatchAsync(2, long.MaxValue, TimeSpan.FromHours(1), Cancellation)
            .WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
    }

    [Theory]
    [InlineData(1, 1_000_000)]
    [InlineData(10, 1)]
    public void A_full_queue_does_not_wait_for_a_larger_batch(int records, long bytes)
    {
        var queue = Queue(records: records, bytes: bytes);
        Assert.True(queue.Add(Record(0)));
        Assert.True(queue.WaitForBatchAsync(5, long.MaxValue, Linger, Cancellation).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task An_unreadable_queue_fails_its_worker_until_it_is_suspended()
    {
        var queue = Queue();
        var filled = queue.WaitForBatchAsync(1, 1, Linger, Cancellation);
        queue.MarkUnreadable();
        await Assert.ThrowsAsync<TopicUnavailableException>(() => filled);
        queue.Add(Record(0));
        await Assert.ThrowsAsync<TopicUnavailableException>(() => queue.WaitForBatchAsync(1, 1, Linger, Cancellation));
        Assert.Throws<TopicUnavailableException>(() => queue.Take(1, 1));
        queue.Suspend();
        queue.Restart(0);
        queue.Add(Record(0));
        Assert.Single((await TakeAsync(queue, 1)).Records);
    }

    [Fact]
    public void Only_the_memory_of_processed_batches_is_reused()
    {
        static byte[] Value(long offset) => $"{offset}".PadRight(offset % 40 == 39 ? 9000 : 3000).Bytes();
        var (queue, random, next) = (Queue(), new Random(1), 0L);
        void Add(int count)
        {
            for (; count > 0; count--, next++)
                queue.Add(Record(next, Value(next)));
        }
        RecordBatch? first = null;
        for (var round = 1; round <= 100; round++)
        {
            if (round % 30 == 0)
                queue.Restart(next -= 500);
            Add(random.Next(1, 60));
            var batch = queue.Take(random.Next(1, 120), long.MaxValue);
            Add(random.Next(60));

            Assert.All(batch.Records, record => Assert.Equal(Value(record.Offset), record.Message.Value));
            queue.ReleaseTaken();
            first ??= batch;
        }

        Assert.Throws<ObjectDisposedException>(() => first!.Records[0]);
    }

    [Fact]
    public async Task Cancellation_ends_the_wait_for_a_batch()
    {
        using var cancellationSource = new CancellationTokenSource();
        var queue = Queue();
        var waiting = queue.WaitForBatchAsync(1, 1, Linger, cancellationSource.Token);
        await cancellationSource.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task Concurrent_adds_and_takes_lose_and_duplicate_no_records()
    {
        var queue = new PartitionQueue(2000, long.MaxValue, TimeProvider.System);
        queue.Restart(0);
        const int count = 20_000;
        var adding = Task.Run(
            async () =>
            {
                for (var offset = 0; offset < count; offset++)
                    if (queue.Add(Record(offset)))
                        await Until.TrueAsync("the queue drains", TimeSpan.FromSeconds(30), () =>
                            queue.IsAtMostHalfFull
                        );
            },
            Cancellation
        );
        long next = 0,
            taken = 0;
        while (next < count)
        {
            await queue.WaitForBatchAsync(370, long.MaxValue, TimeSpan.FromMilliseconds(1), Cancellation);
            var batch = queue.Take(370, long.MaxValue);
            Assert.Equal(next, batch.From);
            Assert.False(batch.HasGaps);
            taken += batch.Records.Count;
            next = batch.Next;
        }
        await adding;
        Assert.Equal(count, taken);
    }

    async Task<RecordBatch> TakeAsync(
        PartitionQueue queue,
        int records,
        long bytes = long.MaxValue,
        bool lingers = false
    )
    {
        var filled = queue.WaitForBatchAsync(records, bytes, Linger, Cancellation);
        if (lingers)
        {
            await Until.TrueAsync("the queue waits for the linger time", TimeSpan.FromSeconds(10), () =>
                _clock.PendingTimers > 0
            );
            _clock.Advance(Linger + TimeSpan.FromMilliseconds(2));
        }
        await filled.WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
        return queue.Take(records, bytes);
    }

    static (long, long) OffsetRange(RecordBatch batch) => (batch.From, batch.Next);
}
