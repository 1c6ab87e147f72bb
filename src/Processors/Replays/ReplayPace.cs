using Pipeline.Hosting;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Leaves the stores to live events. With a rate, a replay keeps to that. Without one it takes all that is there while
/// nothing arrives, and gives way while live events are stored: small parts, one at a time, with rests between them.
/// </summary>
/// <param name="live">Null where nothing has to be given way to.</param>
sealed class ReplayPace(TimeProvider clock, LiveWork? live = null)
{
    /// <summary>
    /// Of a batch, while it gives way: live events wait behind it in PostgreSQL and for a core. More where that is less than
    /// what arrives in <see cref="PartTime"/>.
    /// </summary>
    const int PartRecords = 250;

    /// <summary>Rests last so many times as long as the part before them, at most.</summary>
    const double Rest = 4;

    /// <summary>
    /// However long it rests, it is so many times as fast as live stores events: else it would never catch up. Not while live
    /// has a backlog, which it stores as fast as it can.
    /// </summary>
    const double FasterThanLive = 2;

    static readonly TimeSpan PartTime = TimeSpan.FromMilliseconds(100),
        Look = TimeSpan.FromMilliseconds(100);

    readonly Lock _sync = new();
    readonly Turns _turns = new(1);
    readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    DateTimeOffset _next;

    /// <summary>Records a second; null for giving way.</summary>
    public double? Rate { get; set; }

    /// <summary>Live waits for the replay, or is about to.</summary>
    public bool IsAwaited { get; set; }

    bool GivesWay => Rate is null && !IsAwaited && live?.IsUnderWay == true && !_ended.Task.IsCompleted;

    /// <summary>Lets everybody go on who waits: the batch in hand is the last.</summary>
    public void End() => _ended.TrySetResult();

    /// <param name="records">How many wait to be stored.</param>
    /// <param name="store">Stores so many of them.</param>
    public async Task StoreAsync(int records, Func<int, Task> store, CancellationToken stop)
    {
        if (!GivesWay)
        {
            await TakeAsync(records, stop);
            await store(records);
            return;
        }
        using var turn = await _turns.TakeAsync(alone: false, stop);
        var started = clock.GetTimestamp();
        var arriving = live!.HasBacklog ? 0 : live.PerSecond;
        var part = Math.Min(records, Math.Max(PartRecords, (int)(arriving * PartTime.TotalSeconds)));
        await store(part);
        var took = clock.GetElapsedTime(started);
        var due = TimeSpan.FromSeconds(part / (FasterThanLive * Math.Max(1, arriving))) - took;
        for (var left = due < took * Rest ? due : took * Rest; GivesWay && left > TimeSpan.Zero; left -= Look)
            await WaitAsync(left < Look ? left : Look, stop);
    }

    /// <summary>Waits until so many records may come, where there is a rate.</summary>
    public async Task TakeAsync(int records, CancellationToken stop)
    {
        if (IsAwaited || Rate is not { } rate || records == 0 || _ended.Task.IsCompleted)
            return;
        TimeSpan wait;
        lock (_sync)
        {
            var now = clock.GetUtcNow();
            wait = _next - now;
            _next = (wait > TimeSpan.Zero ? _next : now) + TimeSpan.FromSeconds(records / rate);
        }
        if (wait > TimeSpan.Zero)
            await WaitAsync(wait, stop);
    }

    async Task WaitAsync(TimeSpan time, CancellationToken stop)
    {
        await Task.WhenAny(Task.Delay(time, clock, stop), _ended.Task);
        stop.ThrowIfCancellationRequested();
    }
}
