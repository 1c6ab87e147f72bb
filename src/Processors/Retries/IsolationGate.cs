namespace Pipeline.Processors.Retries;

/// <summary>
/// Holds back an isolated record while redelivered messages are still moving to the isolation queue. If the record
/// crashed the process before they were acknowledged, the crash would count against them again, and they would reach
/// the delivery limit together with it.
/// </summary>
sealed class IsolationGate(TimeProvider clock)
{
    /// <summary>
    /// Time for further redeliveries to arrive and for acknowledgements to reach RabbitMQ, which doesn't confirm them.
    /// </summary>
    public static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(1);

    /// <summary>A move can't finish while the isolation queue is full, so that queue must keep draining.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    readonly Lock _lock = new();
    int _movesInProgress;
    long? _quietSince;

    /// <summary>Closes the gate for the quiet period.</summary>
    public void Close() => RestartQuietPeriod(moves: 0);

    /// <summary>Closes the gate until the move has ended and the quiet period has passed.</summary>
    public async Task CloseDuringAsync(Func<Task> move)
    {
        RestartQuietPeriod(moves: +1);
        try
        {
            await move();
        }
        finally
        {
            RestartQuietPeriod(moves: -1);
        }
    }

    /// <summary>Returns when the gate is open, after <see cref="MaxWait"/>, or when the receiver stops.</summary>
    public async Task WaitAsync(CancellationToken stopping)
    {
        var started = clock.GetTimestamp();
        while (!stopping.IsCancellationRequested && clock.GetElapsedTime(started) < MaxWait && !IsOpen())
            await Task.Delay(QuietPeriod / 10, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    void RestartQuietPeriod(int moves)
    {
        lock (_lock)
        {
            _movesInProgress += moves;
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
