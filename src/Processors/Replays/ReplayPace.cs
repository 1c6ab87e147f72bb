using Pipeline.Hosting;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Throttles a replay so that it doesn't slow down live events. If a rate is set, the replay is limited to that rate.
/// Otherwise it runs at full speed while no live events arrive. While they do, it yields by storing one small part of a
/// batch at a time, with pauses in between.
/// </summary>
/// <param name="live">The live consumer's load, or null to never yield.</param>
sealed class ReplayPace(TimeProvider clock, LiveWork? live = null)
{
    /// <summary>
    /// The size of a part while the replay yields. It is small because live events compete with it for PostgreSQL and
    /// the CPU. If more live events than this arrive within <see cref="PartTime"/>, that number is used instead.
    /// </summary>
    const int PartRecords = 250;

    /// <summary>The longest pause, as a multiple of the time that the previous part took.</summary>
    const double Rest = 4;

    /// <summary>
    /// The replay's minimum speed as a multiple of the live rate, so that it eventually catches up. This doesn't apply
    /// while the live consumer is working through a backlog at full speed.
    /// </summary>
    const double FasterThanLive = 2;

    static readonly TimeSpan PartTime = TimeSpan.FromMilliseconds(100),
        Look = TimeSpan.FromMilliseconds(100);

    readonly Lock _sync = new();
    readonly Turns _turns = new(1);
    readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    DateTimeOffset _next;

    /// <summary>The limit in records per second, or null to yield to live events instead.</summary>
    public double? Rate { get; set; }

    /// <summary>
    /// Whether the live consumer is waiting for the replay, or is about to. This disables throttling.
    /// </summary>
    public bool IsAwaited { get; set; }

    bool GivesWay => Rate is null && !IsAwaited && live?.IsUnderWay == true && !_ended.Task.IsCompleted;

    /// <summary>Ends all waits, so that the current batches can finish before the replay stops.</summary>
    public void End() => _ended.TrySetResult();

    /// <param name="records">The number of records that are ready to be stored.</param>
    /// <param name="store">Stores the given number of records, which may be only some of them.</param>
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

    /// <summary>Waits until the rate limit, if any, allows this many records.</summary>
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
