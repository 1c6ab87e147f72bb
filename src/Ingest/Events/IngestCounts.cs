using Pipeline.Hosting.Workers;
using Pipeline.Sinks.IngestCounts;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Counts rejections, batch warnings and the events that clients report as dropped. The counts are saved to PostgreSQL
/// every 10 seconds and at shutdown, so no request waits for them. They are approximate: a crash loses the unsaved
/// counts, and a connection failure during a save can add them twice.
/// </summary>
sealed class IngestCounts(IngestCountWriter writer, TimeProvider clock, ILogger<IngestCounts> log)
    : PeriodicWorker(clock, log)
{
    /// <summary>
    /// Limits memory use while PostgreSQL is unavailable. It is enough for one day of buckets for every reason. Further
    /// counts are discarded, and their total is logged.
    /// </summary>
    public const int HeldMax = 10_000;

    static readonly TimeSpan Patience = TimeSpan.FromSeconds(3),
        Quarter = TimeSpan.FromMinutes(15);

    readonly Lock _sync = new();
    Dictionary<IngestCount, long> _counts = [];
    Dictionary<(string Tenant, Guid Batch), ClientDrops> _drops = [];
    long _dropped;

    /// <summary>The number of entries that have not been saved yet.</summary>
    public int Held
    {
        get
        {
            lock (_sync)
                return _counts.Count + _drops.Count;
        }
    }

    public void Add(string tenant, string kind, string reason, long n)
    {
        if (n == 0)
            return;
        var count = new IngestCount(tenant, Now(), kind, reason);
        lock (_sync)
            Add(count, n);
    }

    /// <summary>Records the number of events that a client reports having dropped.</summary>
    /// <param name="batch">Identifies the batch, so that a resent batch is not counted twice.</param>
    public void AddDropped(string tenant, Guid batch, long n)
    {
        if (n == 0)
            return;
        var drops = new ClientDrops(tenant, batch, Now(), n);
        lock (_sync)
            Add(drops);
    }

    DateTime Now()
    {
        var now = Clock.GetUtcNow().UtcDateTime;
        return now.AddTicks(-(now.Ticks % Quarter.Ticks));
    }

    protected override TimeSpan Interval => TimeSpan.FromSeconds(10);

    protected override string FailureMessage =>
        $"Saving the counts of rejected and dropped events failed. They stay in memory; {_dropped} did not fit and were lost.";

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
            (counts, _counts, drops, _drops) = (_counts, [], _drops, []);
        if (counts.Count + drops.Count == 0)
            return;
        try
        {
            using var deadline = new CancellationTokenSource(Patience, Clock);
            await writer.AddAsync(counts, drops.Values, deadline.Token);
        }
        catch
        {
            lock (_sync)
            {
                foreach (var (count, n) in counts)
                    Add(count, n);
                foreach (var said in drops.Values)
                    Add(said);
            }
            throw;
        }
    }

    void Add(ClientDrops drops)
    {
        if (_drops.Count >= HeldMax)
            _dropped += drops.Count;
        else
            _drops.TryAdd((drops.Tenant, drops.Batch), drops);
    }

    void Add(IngestCount count, long n)
    {
        if (_counts.Count >= HeldMax && !_counts.ContainsKey(count))
            _dropped += n;
        else
            _counts[count] = _counts.GetValueOrDefault(count) + n;
    }
}
