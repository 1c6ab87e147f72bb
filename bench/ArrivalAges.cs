using System.Diagnostics;
using Confluent.Kafka;
using Npgsql;

namespace Pipeline.Benchmarks;

/// <summary>
/// Events that arrive at a steady rate, and how old each is when it is stored: seen by counting, because events are stored
/// in about the order in which they came.
/// </summary>
sealed class ArrivalAges(Servers servers, Trace trace, string topic, NpgsqlDataSource store, int perSecond)
    : IDisposable
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    /// <summary>One for all measurements: what it takes to connect is no event's age.</summary>
    readonly IProducer<byte[], byte[]> _producer = RawProducer.Build(servers.Kafka);

    int _seed = 1000;

    /// <returns>Ages in ms at each look, and the longest time in which nothing was stored.</returns>
    public async Task<(IReadOnlyList<double> Ages, TimeSpan Pause)> MeasureAsync(
        TimeSpan time,
        Func<Task>? meanwhile = null
    )
    {
        var before = await Progress.StoredAsync(store);
        var count = (int)(perSecond * time.TotalSeconds);
        var sentAt = new long[count];
        var sent = 0;
        var arriving = Task.Factory.StartNew(
            () => Send(sentAt, ref sent),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        var doing = meanwhile?.Invoke() ?? Task.CompletedTask;
        var (ages, pause, seen, movedAt) = (new List<double>(), TimeSpan.Zero, 0L, Stopwatch.GetTimestamp());
        while (seen < count)
        {
            await Task.Delay(Step);
            var stored = await Progress.StoredAsync(store) - before;
            // All that came is stored: the next one has not been sent.
            if (stored == seen && stored < Volatile.Read(ref sent))
                pause = Max(pause, Stopwatch.GetElapsedTime(movedAt));
            if (stored == seen)
                continue;
            ages.Add(Stopwatch.GetElapsedTime(sentAt[Math.Min(stored, count) - 1]).TotalMilliseconds);
            (seen, movedAt) = (stored, Stopwatch.GetTimestamp());
        }
        await arriving;
        await doing;
        return (ages, pause);
    }

    void Send(long[] sentAt, ref int sent)
    {
        var (started, seed) = (Stopwatch.GetTimestamp(), _seed++);
        for (var i = 0; i < sentAt.Length; i++)
        {
            var due = TimeSpan.FromSeconds((double)i / perSecond) - Stopwatch.GetElapsedTime(started);
            if (due > TimeSpan.FromMilliseconds(1))
                Thread.Sleep(due);
            sentAt[i] = Stopwatch.GetTimestamp();
            RawProducer.Produce(_producer, topic, trace.User(i), trace.Event(i, seed), null, null);
            Volatile.Write(ref sent, i + 1);
        }
        _producer.Flush(TimeSpan.FromMinutes(1));
    }

    public void Dispose() => _producer.Dispose();

    static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
