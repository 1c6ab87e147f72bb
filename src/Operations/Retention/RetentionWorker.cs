using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Operations.Retention;

/// <summary>
/// Determines the ledger window and runs a <see cref="RetentionPass"/>. At startup it stops the host if the configured
/// window is too short for the topics.
/// </summary>
sealed class RetentionWorker(
    RetentionOptions options,
    [FromKeyedServices(RetentionServices.Sessions)] WorkSessions sessions,
    IConfiguredTopics topics,
    RetentionPass pass,
    RetentionStatus status,
    IHostApplicationLifetime lifetime,
    TimeProvider clock,
    ILogger<RetentionWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    const int RetrySecondsMax = 60;

    /// <summary>
    /// After this time, a window that is too short no longer stops the host. The ids are kept instead.
    /// </summary>
    static readonly TimeSpan StartupPeriod = TimeSpan.FromMinutes(10);

    long? _startedAt;
    bool _isWindowChecked;
    int _incompleteRuns;

    protected override TimeSpan Interval => options.Interval;

    protected override string FailureMessage => "The retention pass failed. Expired data stays until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        _incompleteRuns == 0
            ? Interval
            : TimeSpan.FromSeconds(
                Math.Min(Math.Pow(2, _incompleteRuns - 1), Math.Min(RetrySecondsMax, Interval.TotalSeconds))
            );

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        _startedAt ??= Clock.GetTimestamp();
        _incompleteRuns++;
        try
        {
            // 1. Check that ids are kept long enough. Nothing is trimmed until that is known.
            var window = await ReadWindowAsync(cancellationToken);
            if (window is not null && StartupError(window) is { } error)
            {
                Logger.RetentionRejected(error);
                ProcessContext.Current.ExitCode = 1;
                lifetime.StopApplication();
                await Task.Delay(Timeout.InfiniteTimeSpan, Clock, cancellationToken);
            }
            _isWindowChecked |= window is not null;
            // 2. Remove what has expired.
            var isComplete = await pass.RunAsync(window, cancellationToken);
            // A lagging partition may catch up in seconds, and only another pass clears its finding.
            if (isComplete && window is not null && status.State.LedgerHeldBy == window.Error)
                _incompleteRuns = 0;
            status.Update(s => s with { LastPassAt = isComplete ? Clock.GetUtcNow() : s.LastPassAt, LastError = null });
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            status.Update(s => s with { LastError = e.Message });
            throw;
        }
    }

    /// <summary>A topic that this process doesn't consume blocks the trimming, but doesn't stop the host.</summary>
    string? StartupError(LedgerWindow window) =>
        _isWindowChecked || Clock.GetElapsedTime(_startedAt!.Value) >= StartupPeriod
            ? null
            : LedgerWindow
                .Of(options.Ledger, [.. window.Topics.Where(t => topics.EventTopics.Contains(t.Topic))])
                .Error;

    /// <returns>Null while the retention of the topics is unknown.</returns>
    async Task<LedgerWindow?> ReadWindowAsync(CancellationToken cancellationToken)
    {
        string? heldBy;
        try
        {
            if (!await topics.IsEmbeddedBrokerAsync(cancellationToken))
            {
                var stored = await ReadStoredTopicsAsync(cancellationToken);
                var window = LedgerWindow.Of(
                    options.Ledger,
                    await topics.ReadRetentionAsync(stored, cancellationToken)
                );
                var kept = window.Length > options.Rows || window.Length is null ? window.Length : options.Rows;
                status.Update(s => s with { LedgerS = kept?.TotalSeconds, LedgerHeldBy = window.Error });
                if (!_isWindowChecked && window.Error is null)
                    Logger.LedgerWindow(kept is { } length ? $"for {length.TotalDays:0.##} days" : "forever");
                return window;
            }
            // This broker never deletes by age, so ids are kept. That is only a problem if a limit is configured.
            heldBy = options.Ledger is null
                ? null
                : "Pipeline:Retention:Ledger has no effect on the embedded broker, which has no retention time.";
        }
        catch (TopicUnavailableException e)
        {
            heldBy = $"Event ids are kept until Kafka reports the retention of its topics. Error: {e.Message}";
        }
        if (heldBy is not null && status.State.LedgerHeldBy != heldBy)
            Logger.RetentionBlocked(heldBy);
        status.Update(s => s with { LedgerHeldBy = heldBy });
        return null;
    }

    /// <summary>
    /// The topics with open partitions in any revision, including those that other processes consume.
    /// </summary>
    async Task<HashSet<string>> ReadStoredTopicsAsync(CancellationToken cancellationToken)
    {
        await using var session = await sessions.OpenAsync(cancellationToken);
        var store = new RetentionStore(session);
        var stored = new HashSet<string>(StringComparer.Ordinal);
        foreach (var revision in await store.RevisionsAsync(cancellationToken))
            stored.UnionWith(await store.TopicsAsync(revision, cancellationToken));
        return stored;
    }
}
