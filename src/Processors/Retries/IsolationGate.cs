namespace Pipeline.Processors.Retries;

/// <summary>
/// Delays an isolated record until other redelivered messages have moved to the isolation queue. Otherwise a poison
/// record could crash the process before those messages are acknowledged. Each crash would raise their delivery counts,
/// until harmless messages reached the delivery limit too.
/// </summary>
sealed class IsolationGate(TimeProvider clock)
{
    /// <summary>
    /// The time allowed for more redeliveries to arrive and for acks to reach RabbitMQ. RabbitMQ doesn't confirm acks.
    /// </summary>
    public static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The longest that a record waits at the gate. Without this limit, a full isolation queue would never drain,
    /// because the moves that keep the gate closed couldn't finish.
    /// </summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    readonly Lock _lock = new();
    int _movesInProgress;
    long? _quietSince;

    /// <summary>Closes the gate for the quiet period.</summary>
    public void Close() => RestartQuietPeriod(movesDelta: 0);

    /// <summary>Closes the gate until the move has ended and the quiet period has passed.</summary>
    public async Task CloseDuringAsync(Func<Task> move)
    {
        RestartQuietPeriod(movesDelta: +1);
        try
        {
            await move();
        }
        finally
        {
            RestartQuietPeriod(movesDelta: -1);
        }
    }

    /// <summary>Returns when the gate is open, after <see cref="MaxWait"/>, or when the receiver stops.</summary>
    public async Task WaitAsync(CancellationToken stopping)
    {
        var started = clock.GetTimestamp();
        while (!stopping.IsCancellationRequested && clock.GetElapsedTime(started) < MaxWait && !IsOpen())
            await Task.Delay(QuietPeriod / 10, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    void RestartQuietPeriod(int movesDelta)
    {
        lock (_lock)
        {
            _movesInProgress += movesDelta;
            _quietSince = clock.GetTimestamp();
        }
    }

    bool IsOpen()
    {
        lock (_lock)
        {
            // The first record always waits, because this process may be replacing one that crashed.
            _quietSince ??= clock.GetTimestamp();
            return _movesInProgress == 0 && clock.GetElapsedTime(_quietSince.Value) >= QuietPeriod;
        }
    }
}
