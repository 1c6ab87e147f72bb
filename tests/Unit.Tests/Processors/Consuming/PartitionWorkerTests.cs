using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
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
    public async Task A_wrong_set_up_stops_the_process_and_the_log_is_released_because_no_record_ended_it()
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
    public async Task A_session_that_cannot_be_released_is_closed_all_the_same()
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
    public async Task Records_wait_for_their_limit_and_one_that_stays_has_the_partition_acquired_again()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var limited = new Limited();
        var settings = Settings(services, _ => { });
        var worker = new PartitionWorker(new TopicPartition("t", 0), limited, new Log(5), settings);
        worker.Start();
        await Until.TrueAsync("all are processed", TimeSpan.FromSeconds(10), () => limited.Next == 5);
        await worker.StopAsync();
        Assert.Equal(["acquired at 0", "0 to 2", "2 to 3", "acquired at 3", "3 to 5"], limited.Calls);
    }

    /// <summary>May go to 2, then to 3, then no further until it is acquired again.</summary>
    sealed class Limited : IPartitionProcessor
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

    /// <summary>Gives so many records at once.</summary>
    sealed class Log(int records) : IRecordSource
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
    public async Task A_partition_is_tended_every_hour_whether_records_come_or_not()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var (clock, quiet) = (new ManualClock(DateTimeOffset.UnixEpoch), new Quiet());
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
        var worker = new PartitionWorker(new TopicPartition("t", 0), quiet, new NoSource(), settings);
        worker.Start();
        for (var hour = 1; hour <= 3; hour++)
        {
            await Until.TrueAsync("it waits for records", TimeSpan.FromSeconds(10), () => clock.Waiting == 1);
            clock.Advance(TimeSpan.FromHours(1));
            await Until.TrueAsync($"it is tended {hour} times", TimeSpan.FromSeconds(10), () => quiet.Tended == hour);
        }
        worker.Queue.Restart(5);
        worker.Queue.Add(Record(5));
        await Until.TrueAsync("the record is processed", TimeSpan.FromSeconds(10), () => worker.NextOffset == 6);
        await worker.StopAsync();
        Assert.Equal((1, 3), (quiet.Acquired, quiet.Tended));
    }

    [Fact]
    public async Task A_partition_that_keeps_failing_says_so_until_it_stores_a_batch_even_with_the_longest_linger()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var (clock, quiet) = (new ManualClock(DateTimeOffset.UnixEpoch), new Quiet { IsUnavailable = true });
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
        var worker = new PartitionWorker(new TopicPartition("t", 0), quiet, new NoSource(), settings);
        Task AdvanceUntilAsync(string what, Func<bool> condition) =>
            Until.TrueAsync(what, TimeSpan.FromSeconds(10), () =>
            {
                clock.Advance(TimeSpan.FromSeconds(4));
                return condition();
            });
        worker.Start();
        await Until.TrueAsync("it has failed", TimeSpan.FromSeconds(10), () => worker.Failures.Count > 0);
        Assert.False(worker.KeepsFailing);
        clock.Advance(TimeSpan.FromMinutes(3));
        Assert.True(worker.KeepsFailing);

        quiet.IsUnavailable = false;
        await AdvanceUntilAsync("it is acquired", () => worker.HasOffset);
        worker.Queue.Restart(5);
        worker.Queue.Add(Record(5));
        await AdvanceUntilAsync("the record is processed", () => worker is { NextOffset: 6, KeepsFailing: false });
        await worker.StopAsync();
    }

    sealed class Quiet : IPartitionProcessor
    {
        public bool IsUnavailable { get; set; }

        public int Acquired { get; private set; }

        public int Tended { get; private set; }

        public PartitionCounts Counts => PartitionCounts.None;

        public Task<long> AcquireAsync(CancellationToken cancellationToken) =>
            IsUnavailable ? throw new NpgsqlException("unavailable") : Task.FromResult((long)++Acquired);

        public Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken) =>
            Task.FromResult(batch.Next);

        public Task MaintainAsync(CancellationToken cancellationToken)
        {
            Tended++;
            return Task.CompletedTask;
        }

        public Task ReleaseAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    /// <summary>Its store lacks what it writes to.</summary>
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
