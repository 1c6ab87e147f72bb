namespace Pipeline.Hosting.Kafka.Watchdog;

/// <summary>
/// Decides whether one client is stuck. It counts checks instead of elapsed time, so that clients don't appear stuck
/// after the process was suspended.
/// </summary>
sealed class StallCounter
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The number of checks without progress after which a client counts as stuck. They span 15 s, because a working
    /// client may wait 10 s before it reconnects after an outage.
    /// </summary>
    public const int MaxChecks = 6;

    /// <summary>
    /// The number of checks that a new client must pass to count as recovered. They last long enough for a stall to
    /// recur.
    /// </summary>
    public const int RecoveryChecks = 4;

    const int MaxDoublings = 5;

    readonly Dictionary<string, (long Progress, int Checks)> _waits = [];
    int _recreations,
        _checksWithoutStall;

    /// <summary>The action that the client was stuck on, or null once it has recovered.</summary>
    public string? FailedAction { get; private set; }

    public bool IsStalled(ClientWait wait) =>
        _waits.TryGetValue(wait.Action, out var last) && last.Progress == wait.Progress;

    /// <summary>
    /// Records one check. An operation that isn't pending at this check keeps its stall count, because a request may
    /// time out and be retried later.
    /// </summary>
    /// <returns>Whether to recreate the client now.</returns>
    public bool Record(IEnumerable<ClientWait> waits, Func<ClientWait, bool> canProgress)
    {
        _checksWithoutStall++;
        foreach (var wait in waits)
        {
            if (!canProgress(wait))
            {
                _waits.Remove(wait.Action);
                continue;
            }
            var checks = IsStalled(wait) ? _waits[wait.Action].Checks + 1 : 1;
            _waits[wait.Action] = (wait.Progress, checks);
            if (checks > 1)
                _checksWithoutStall = 0;
            // Double the limit after each recreation that didn't help, because the client may only be slow.
            if (checks < (MaxChecks << Math.Min(_recreations, MaxDoublings)) + (wait.GracePeriod / Interval))
                continue;
            FailedAction = wait.Action;
            _recreations++;
            _waits.Clear();
            return true;
        }
        if (_checksWithoutStall >= RecoveryChecks)
            (FailedAction, _recreations) = (null, 0);
        return false;
    }
}
