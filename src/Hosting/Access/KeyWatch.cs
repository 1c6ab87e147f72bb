using Pipeline.Hosting.Workers;

namespace Pipeline.Hosting.Access;

/// <summary>The storage operations for API keys. The hosts supply them, because Hosting has no SQL code.</summary>
/// <param name="Read">Reads all active keys.</param>
/// <param name="NoteUse">Records when each key was last used.</param>
/// <param name="EnterFailure">Writes a failed login to the audit log.</param>
sealed record KeySource(
    Func<CancellationToken, Task<IEnumerable<AccessKey>>> Read,
    Func<IReadOnlyDictionary<string, DateTime>, CancellationToken, Task> NoteUse,
    Func<FailedLogin, CancellationToken, Task> EnterFailure
);

/// <summary>Reloads the API keys every few seconds, so that new keys and revocations take effect.</summary>
sealed class KeyWatch(KeySource source, KnownKeys keys, TimeProvider clock, ILogger<KeyWatch> log)
    : PeriodicWorker(clock, log),
        IUpkeep
{
    static readonly TimeSpan MinReloadInterval = TimeSpan.FromSeconds(1);

    const int ReadsPerUsageUpdate = 12;

    static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    readonly Lock _sync = new();
    Task<bool> _reload = Task.FromResult(true);
    long _reloadStartedAt,
        _lastStartedRead,
        _lastAppliedRead,
        _periodicReads;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage =>
        "Reading the API keys from PostgreSQL failed. The last known keys stay in effect.";

    public async Task ReadAsync(CancellationToken stop)
    {
        var readNumber = Interlocked.Increment(ref _lastStartedRead);
        var loadedKeys = await source.Read(stop);
        // Reads can finish out of order. An older result must not restore a revoked key.
        lock (_sync)
            if (readNumber > _lastAppliedRead)
            {
                keys.Replace(loadedKeys);
                Volatile.Write(ref _lastAppliedRead, readNumber);
            }
    }

    /// <summary>
    /// Reloads the keys after a change. A failure returns false instead of throwing, because the change is already
    /// committed.
    /// </summary>
    public async Task<bool> TryReadAsync()
    {
        try
        {
            using var deadline = new CancellationTokenSource(ReadTimeout, Clock);
            await ReadAsync(deadline.Token);
            return true;
        }
        catch (Exception)
        {
            // The last known keys stay in effect. The periodic reload logs the cause.
            return false;
        }
    }

    /// <summary>Reloads the keys at most once a second. Concurrent callers share one reload.</summary>
    /// <returns>False if the keys can't be read.</returns>
    public Task<bool> ReadSoonAsync(CancellationToken stop)
    {
        lock (_sync)
            return (_reload.IsCompleted ? _reload = ReloadThrottledAsync() : _reload).WaitAsync(stop);
    }

    /// <summary>
    /// Loads a key if it exists. This can take two reads, because a read that is in progress may have started before
    /// the key was created.
    /// </summary>
    /// <returns>False if the keys can't be read.</returns>
    internal async Task<bool> LoadAsync(string id, CancellationToken cancellationToken)
    {
        var lastStarted = Volatile.Read(ref _lastStartedRead);
        while (!keys.Has(id) && Volatile.Read(ref _lastAppliedRead) <= lastStarted)
            if (!await ReadSoonAsync(cancellationToken))
                return false;
        return true;
    }

    async Task<bool> ReloadThrottledAsync()
    {
        if (_reloadStartedAt != 0 && MinReloadInterval - Clock.GetElapsedTime(_reloadStartedAt) is { Ticks: > 0 } pause)
            await Task.Delay(pause, Clock);
        _reloadStartedAt = Clock.GetTimestamp();
        return await TryReadAsync();
    }

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        await ReadAsync(cancellationToken);
        if (++_periodicReads % ReadsPerUsageUpdate == 0)
            await RecordUsageAsync(cancellationToken);
    }

    async Task RecordUsageAsync(CancellationToken cancellationToken)
    {
        if (keys.TakeUsed() is not { Count: > 0 } lastUsed)
            return;
        try
        {
            await source.NoteUse(lastUsed, cancellationToken);
        }
        catch
        {
            keys.PutBack(lastUsed);
            throw;
        }
    }
}
