using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Polling;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class PartitionWorkerTests
{
    static WorkerSettings Settings(IServiceProvider services, Action<Exception> failed) =>
        new(
            "road",
            new ProcessorsOptions { BatchLinger = TimeSpan.Zero },
            new ConcurrencyLimiter(1),
            TimeProvider.System,
            ActivatorUtilities.CreateInstance<ProcessorMetrics>(services, TimeProvider.System),
            NullLogger.Instance,
            CancellationToken.None,
            failed
        );

    [Fact]
    public async Task A_misconfiguration_stops_the_process_and_releases_the_partition_because_no_record_caused_it()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var failed = new TaskCompletionSource<Exception>();
        var consumer = new MisconfiguredProcessor();
        var settings = Settings(services, e => failed.TrySetResult(e));
        var worker = new PartitionWorker(new TopicPartition("t", 0), consumer, new NoSource(), settings);
        worker.Start();
        Assert.IsType<PostgresException>(
            await failed.Task.WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken)
        );
        await worker.StopAsync();
        Assert.Equal(["release", "dispose"], consumer.Calls);
        Assert.Equal(PartitionState.Stopped, worker.State);
    }

    [Fact]
    public async Task A_session_is_closed_even_if_its_release_fails()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var consumer = new MisconfiguredProcessor { ReleaseFails = true };
        var settings = Settings(services, _ => { });
        var worker = new PartitionWorker(new TopicPartition("t", 0), consumer, new NoSource(), settings);
        worker.Start();
        await worker.StopAsync();
        Assert.Equal(["release", "dispose"], consumer.Calls);
    }

    [Fact]
    public async Task A_batch_that_the_shutdown_aborts_before_the_worker_is_stopped_is_not_a_fatal_error()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        using var abort = new CancellationTokenSource();
        var (processor, errors) = (new HangingProcessor(), new List<Exception>());
        var settings = Settings(services, errors.Add) with { AbortToken = abort.Token };
        var worker = new PartitionWorker(new TopicPartition("t", 0), processor, new FixedRecordSource(1), settings);
        worker.Start();
        await Until.TrueAsync("the batch has started", TimeSpan.FromSeconds(10), () => processor.HasBatch);

        await abort.CancelAsync();
        await Until.TrueAsync("the worker has ended", TimeSpan.FromSeconds(10), () => processor.IsDisposed);
        await worker.StopAsync();

        Assert.Empty(errors);
    }

    sealed class HangingProcessor : IPartitionProcessor
    {
        public bool HasBatch { get; private set; }

        public bool IsDisposed { get; private set; }

        public PartitionCounts Counts => PartitionCounts.None;

        public Task<long> AcquireAsync(CancellationToken cancellationToken) => Task.FromResult(0L);

        public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
        {
            HasBatch = true;
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return batch.Next;
        }

        public ValueTask DisposeAsync()
        {
            IsDisposed = true;
            return ValueTask.CompletedTask;
        }
    }

    [Fact]
    public async Task Records_wait_for_the_offset_limit_and_a_stalled_limit_reacquires_the_partition()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var limited = new OffsetLimitedProcessor();
        var settings = Settings(services, _ => { });
        var worker = new PartitionWorker(new TopicPartition("t", 0), limited, new FixedRecordSource(5), settings);
        worker.Start();
        await Until.TrueAsync("all records are processed", TimeSpan.FromSeconds(10), () => limited.Next == 5);
        await worker.StopAsync();
        Assert.Equal(["acquired at 0", "0 to 2", "2 to 3", "acquired at 3", "3 to 5"], limited.Calls);
    }

    /// <summary>Allows offsets up to 2, then up to 3, and then no more until the partition is reacquired.</summary>
    sealed class OffsetLimitedProcessor : IPartitionProcessor
    {
        readonly Queue<long> _limits = new([2, 3, 3, 9]);
        long _next;

        public List<string> Calls { get; } = [];

        public long Next => Volatile.Read(ref _next);

        public PartitionCounts Counts => PartitionCounts.None;

        public Task<long> AcquireAsync(CancellationToken cancellationToken)
        {
            Calls.Add($"acquired at {Next}");
            return Task.FromResult(Next);
        }

        public Task<long> WaitForOffsetLimitAsync(long from, CancellationToken cancellationToken) =>
            Task.FromResult(_limits.Dequeue());

        public Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
        {
            Calls.Add($"{batch.From} to {batch.Next}");
            Volatile.Write(ref _next, batch.Next);
            return Task.FromResult(batch.Next);
        }
    }

    /// <summary>Delivers the given number of records at once.</summary>
    sealed class FixedRecordSource(int records) : IRecordSource
    {
        public void Start(PartitionWorker worker, long offset)
        {
            worker.Queue.Restart(offset);
            for (var next = offset; next < records; next++)
                worker.Queue.Add(Records.Record(next));
        }

        public void Suspend(PartitionWorker worker) { }

        public void Resume(PartitionWorker worker) { }

        public void StoreOffset(PartitionWorker worker, long nextOffset) { }

        public Task<long?> ReadCommittedOffsetAsync(TopicPartition partition, CancellationToken cancellationToken) =>
            Task.FromResult<long?>(null);
    }

    [Fact]
    public async Task An_idle_partition_is_maintained_every_hour()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var (clock, processor) = (new ManualClock(DateTimeOffset.UnixEpoch), new CountingProcessor());
        var metrics = ActivatorUtilities.CreateInstance<ProcessorMetrics>(services, TimeProvider.System);
        var options = new ProcessorsOptions { BatchLinger = TimeSpan.Zero };
        var settings = new WorkerSettings(
            "quiet",
            options,
            new ConcurrencyLimiter(1),
            clock,
            metrics,
            NullLogger.Instance,
            CancellationToken.None,
            e => Assert.Fail(e.ToString())
        );
        var worker = new PartitionWorker(new TopicPartition("t", 0), processor, new NoSource(), settings);
        worker.Start();
        for (var hour = 1; hour <= 3; hour++)
        {
            await Until.TrueAsync("the worker waits for records", TimeSpan.FromSeconds(10), () =>
                clock.PendingTimers == 1
            );
            clock.Advance(TimeSpan.FromHours(1));
            await Until.TrueAsync($"maintenance has run {hour} times", TimeSpan.FromSeconds(10), () =>
                processor.MaintenanceCount == hour
            );
        }
        worker.Queue.Restart(5);
        worker.Queue.Add(Record(5));
        await Until.TrueAsync("the record is processed", TimeSpan.FromSeconds(10), () => worker.NextOffset == 6);
        await worker.StopAsync();
        Assert.Equal((1, 3), (processor.Acquired, processor.MaintenanceCount));
    }

    [Fact]
    public async Task A_partition_reports_repeated_failures_until_it_stores_a_batch_even_with_the_longest_linger()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var (clock, processor) = (
            new ManualClock(DateTimeOffset.UnixEpoch),
            new CountingProcessor { IsUnavailable = true }
        );
        var metrics = ActivatorUtilities.CreateInstance<ProcessorMetrics>(services, TimeProvider.System);
        var options = new ProcessorsOptions { BatchLinger = TimeSpan.FromSeconds(10) };
        var settings = new WorkerSettings(
            "quiet",
            options,
            new ConcurrencyLimiter(1),
            clock,
            metrics,
            NullLogger.Instance,
            default,
            e => Assert.Fail(e.ToString())
        );
        var worker = new PartitionWorker(new TopicPartition("t", 0), processor, new NoSource(), settings);
        Task AdvanceUntilAsync(string what, Func<bool> condition) =>
            Until.TrueAsync(what, TimeSpan.FromSeconds(10), () =>
            {
                clock.Advance(TimeSpan.FromSeconds(4));
                return condition();
            });
        worker.Start();
        await Until.TrueAsync("the worker has failed", TimeSpan.FromSeconds(10), () => worker.Failures.Count > 0);
        Assert.False(worker.KeepsFailing);
        clock.Advance(TimeSpan.FromMinutes(3));
        Assert.True(worker.KeepsFailing);

        processor.IsUnavailable = false;
        await AdvanceUntilAsync("the partition is acquired", () => worker.HasOffset);
        worker.Queue.Restart(5);
        worker.Queue.Add(Record(5));
        await AdvanceUntilAsync("the record is processed", () => worker is { NextOffset: 6, KeepsFailing: false });
        await worker.StopAsync();
    }

    sealed class CountingProcessor : IPartitionProcessor
    {
        public bool IsUnavailable { get; set; }

        public int Acquired { get; private set; }

        public int MaintenanceCount { get; private set; }

        public PartitionCounts Counts => PartitionCounts.None;

        public Task<long> AcquireAsync(CancellationToken cancellationToken) =>
            IsUnavailable ? throw new NpgsqlException("unavailable") : Task.FromResult((long)++Acquired);

        public Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken) =>
            Task.FromResult(batch.Next);

        public Task MaintainAsync(CancellationToken cancellationToken)
        {
            MaintenanceCount++;
            return Task.CompletedTask;
        }

        public Task ReleaseAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    /// <summary>Fails to acquire the partition, because it has no permission for a table that it writes to.</summary>
    sealed class MisconfiguredProcessor : IPartitionProcessor
    {
        public bool ReleaseFails { get; init; }

        public List<string> Calls { get; } = [];

        public PartitionCounts Counts => PartitionCounts.None;

        public Task<long> AcquireAsync(CancellationToken cancellationToken) =>
            throw new PostgresException("permission denied for table activity", "ERROR", "ERROR", "42501");

        public Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken) =>
            throw new InvalidOperationException("nothing was acquired");

        public Task ReleaseAsync(CancellationToken cancellationToken)
        {
            Calls.Add("release");
            return ReleaseFails ? throw new NpgsqlException("gone") : Task.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            Calls.Add("dispose");
            return ValueTask.CompletedTask;
        }
    }

    sealed class NoSource : IRecordSource
    {
        public void Start(PartitionWorker worker, long offset) { }

        public void Suspend(PartitionWorker worker) { }

        public void Resume(PartitionWorker worker) { }

        public void StoreOffset(PartitionWorker worker, long nextOffset) { }

        public Task<long?> ReadCommittedOffsetAsync(TopicPartition partition, CancellationToken cancellationToken) =>
            Task.FromResult<long?>(null);
    }
}
