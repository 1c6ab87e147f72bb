using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Throttles a replay so that it doesn't slow down live events. If a rate is set, the replay is limited to that rate.
/// Otherwise it runs at full speed, but yields while live events arrive, by storing each batch in small parts with
/// pauses in between.
/// </summary>
/// <param name="liveLoad">The live consumer's load, or null to never yield.</param>
sealed class ReplayThrottle(TimeProvider clock, LiveLoad? liveLoad = null)
{
    /// <summary>
    /// The minimum size of a part while the replay yields. Parts are small to leave PostgreSQL and the CPU to live
    /// events, but grow to the number of live events per <see cref="PartWindow"/>.
    /// </summary>
    const int MinPartRecords = 250;

    /// <summary>The longest pause, as a multiple of the time that the previous part took.</summary>
    const double MaxPauseFactor = 4;

    /// <summary>
    /// The replay's minimum speed as a multiple of the live rate, so that it eventually catches up. This doesn't apply
    /// while the live consumer is working through a backlog at full speed.
    /// </summary>
    const double MinSpeedFactor = 2;

    static readonly TimeSpan PartWindow = TimeSpan.FromMilliseconds(100),
        PollInterval = TimeSpan.FromMilliseconds(100);

    readonly Lock _sync = new();
    readonly ConcurrencyLimiter _limiter = new(1);
    readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    DateTimeOffset _nextAllowedAt;

    /// <summary>The limit in records per second, or null to yield to live events instead.</summary>
    public double? Rate { get; set; }

    /// <summary>Whether the live consumer is waiting for the replay, or is about to. Turns throttling off.</summary>
    public bool IsUrgent { get; set; }

    bool ShouldYield => Rate is null && !IsUrgent && liveLoad?.IsActive == true && !_stopped.Task.IsCompleted;

    /// <summary>Ends all waits, so that the current batches can finish before the replay stops.</summary>
    public void Stop() => _stopped.TrySetResult();

    /// <param name="records">The number of records that are ready to be stored.</param>
    /// <param name="store">Stores the given number of records, which may be fewer than are ready.</param>
    public async Task StoreAsync(int records, Func<int, Task> store, CancellationToken cancellationToken)
    {
        if (!ShouldYield)
        {
            await WaitForRateLimitAsync(records, cancellationToken);
            await store(records);
            return;
        }
        using var permit = await _limiter.AcquireAsync(exclusive: false, cancellationToken);
        var started = clock.GetTimestamp();
        var liveRate = liveLoad!.HasBacklog ? 0 : liveLoad.RecordsPerSecond;
        var partSize = Math.Min(records, Math.Max(MinPartRecords, (int)(liveRate * PartWindow.TotalSeconds)));
        await store(partSize);
        var elapsed = clock.GetElapsedTime(started);
        var slack = TimeSpan.FromSeconds(partSize / (MinSpeedFactor * Math.Max(1, liveRate))) - elapsed;
        for (
            var remaining = slack < elapsed * MaxPauseFactor ? slack : elapsed * MaxPauseFactor;
            ShouldYield && remaining > TimeSpan.Zero;
            remaining -= PollInterval
        )
            await WaitAsync(remaining < PollInterval ? remaining : PollInterval, cancellationToken);
    }

    /// <summary>Waits until the rate limit, if any, allows this many records.</summary>
    public async Task WaitForRateLimitAsync(int records, CancellationToken cancellationToken)
    {
        if (IsUrgent || Rate is not { } rate || records == 0 || _stopped.Task.IsCompleted)
            return;
        TimeSpan wait;
        lock (_sync)
        {
            var now = clock.GetUtcNow();
            wait = _nextAllowedAt - now;
            _nextAllowedAt = (wait > TimeSpan.Zero ? _nextAllowedAt : now) + TimeSpan.FromSeconds(records / rate);
        }
        if (wait > TimeSpan.Zero)
            await WaitAsync(wait, cancellationToken);
    }

    async Task WaitAsync(TimeSpan delay, CancellationToken cancellationToken)
    {
        await Task.WhenAny(Task.Delay(delay, clock, cancellationToken), _stopped.Task);
        cancellationToken.ThrowIfCancellationRequested();
    }
}
