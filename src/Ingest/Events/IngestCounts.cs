using Pipeline.Hosting.Workers;
using Pipeline.Sinks.IngestCounts;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Counts rejections, batch warnings and the events that clients report as dropped. The counts are saved every 10
/// seconds and at shutdown, so no request waits for PostgreSQL. The totals are approximate: a crash loses unsaved
/// counts, and a connection failure during a save can add counts twice.
/// </summary>
sealed class IngestCounts(IngestCountWriter writer, TimeProvider clock, ILogger<IngestCounts> log)
    : PeriodicWorker(clock, log)
{
    /// <summary>
    /// Limits memory use while PostgreSQL is unavailable. The limit allows a day of 15-minute buckets for each reason
    /// code. Further counts are discarded, and their total is logged.
    /// </summary>
    public const int MaxPendingEntries = 10_000;

    static readonly TimeSpan SaveTimeout = TimeSpan.FromSeconds(3),
        BucketSize = TimeSpan.FromMinutes(15);

    readonly Lock _sync = new();
    Dictionary<IngestCount, long> _counts = [];
    Dictionary<(string Tenant, Guid Batch), ClientDrops> _clientDrops = [];
    long _discarded;

    public int PendingEntries
    {
        get
        {
            lock (_sync)
                return _counts.Count + _clientDrops.Count;
        }
    }

    public void Add(string tenant, string kind, string reason, long amount)
    {
        if (amount == 0)
            return;
        var key = new IngestCount(tenant, GetCurrentBucket(), kind, reason);
        lock (_sync)
            Add(key, amount);
    }

    /// <summary>Records the number of events that a client reports having dropped.</summary>
    /// <param name="batchId">Identifies the batch, so that a resent batch is not counted twice.</param>
    public void AddClientDrops(string tenant, Guid batchId, long amount, string reason)
    {
        if (amount == 0)
            return;
        var drops = new ClientDrops(tenant, batchId, GetCurrentBucket(), amount, reason);
        lock (_sync)
            Add(drops);
    }

    DateTime GetCurrentBucket()
    {
        var now = Clock.GetUtcNow().UtcDateTime;
        return now.AddTicks(-(now.Ticks % BucketSize.Ticks));
    }

    protected override TimeSpan Interval => TimeSpan.FromSeconds(10);

    protected override string FailureMessage =>
        $"Saving the counts of rejected and dropped events failed. They stay in memory; {_discarded} did not fit and were lost.";

    protected override Task RunOnceAsync(CancellationToken cancellationToken) => FlushAsync();

    /// <summary>Saves the final counts. The web server has already stopped, so no more can arrive.</summary>
    protected override async Task FinishAsync()
    {
        try
        {
            await FlushAsync();
        }
        catch (Exception e)
        {
            Logger.CountsLost(e.Message);
        }
    }

    /// <summary>Saves the counts. On failure, keeps them for the next attempt and rethrows.</summary>
    internal async Task FlushAsync()
    {
        Dictionary<IngestCount, long> counts;
        Dictionary<(string, Guid), ClientDrops> drops;
        lock (_sync)
            (counts, _counts, drops, _clientDrops) = (_counts, [], _clientDrops, []);
        if (counts.Count + drops.Count == 0)
            return;
        try
        {
            using var deadline = new CancellationTokenSource(SaveTimeout, Clock);
            await writer.AddAsync(counts, drops.Values, deadline.Token);
        }
        catch
        {
            lock (_sync)
            {
                foreach (var (key, amount) in counts)
                    Add(key, amount);
                foreach (var unsaved in drops.Values)
                    Add(unsaved);
            }
            throw;
        }
    }

    void Add(ClientDrops drops)
    {
        if (_clientDrops.Count >= MaxPendingEntries)
            _discarded += drops.Count;
        else
            _clientDrops.TryAdd((drops.Tenant, drops.Batch), drops);
    }

    void Add(IngestCount key, long amount)
    {
        if (_counts.Count >= MaxPendingEntries && !_counts.ContainsKey(key))
            _discarded += amount;
        else
            _counts[key] = _counts.GetValueOrDefault(key) + amount;
    }
}
