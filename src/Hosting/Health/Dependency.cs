using Pipeline.Contracts.Tls;

namespace Pipeline.Hosting.Health;

/// <summary>A server that a host depends on, and its health probe.</summary>
/// <param name="ask">The probe, which throws if the server is unhealthy.</param>
sealed class Dependency(string name, TimeProvider clock, Func<CancellationToken, Task> ask)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The timeout for a probe's own request. It is shorter than the overall timeout, so that the probe can report a
    /// specific error.
    /// </summary>
    public static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(2.5);

    readonly double?[] _recentMs = new double?[10];
    uint _probeCount;

    public string Name => name;

    /// <summary>
    /// The duration of the fastest of the last 10 probes, or null if they all failed. The minimum measures the network,
    /// because a busy process delays only some probes.
    /// </summary>
    internal double? RoundTripMs => _recentMs.Min();

    internal bool IsStable => Array.TrueForAll(_recentMs, ms => ms is not null);

    /// <summary>The result of the last probe, or null until the first probe completes.</summary>
    public DependencyState? State { get; private set; }

    /// <summary>Runs the probe and updates <see cref="State"/>.</summary>
    public async Task AskAsync(CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(Timeout);
        var started = clock.GetTimestamp();
        try
        {
            await ask(deadline.Token).WaitAsync(Timeout, clock, stop);
            State = new DependencyState(
                true,
                clock.GetElapsedTime(started).TotalMilliseconds,
                State?.LastError,
                State?.LastErrorAt
            );
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            State = new DependencyState(
                false,
                clock.GetElapsedTime(started).TotalMilliseconds,
                Reason.Of(e),
                clock.GetUtcNow()
            );
        }
        _recentMs[_probeCount++ % _recentMs.Length] = State.Healthy ? State.LatencyMs : null;
    }
}

/// <param name="LatencyMs">The duration of the last probe.</param>
/// <param name="LastError">The most recent failure. It is kept after recovery, for troubleshooting.</param>
sealed record DependencyState(bool Healthy, double LatencyMs, string? LastError, DateTimeOffset? LastErrorAt);
