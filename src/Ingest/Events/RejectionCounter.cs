using Pipeline.Hosting.Workers;
using Pipeline.Operations.Rejections;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Counts rejections by reason and field for the live tail, and saves them every second. They only matter while they
/// are fresh, so a failed save isn't repeated. <see cref="IngestCounts"/> keeps the lasting totals.
/// </summary>
sealed class RejectionCounter(RejectionStore store, TimeProvider clock, ILogger<RejectionCounter> log)
    : PeriodicWorker(clock, log)
{
    /// <summary>Reasons and fields come from fixed lists, so only a flood of tenants can reach this.</summary>
    const int PendingKeysMax = 1000;

    static readonly TimeSpan SaveTimeout = TimeSpan.FromSeconds(10);

    readonly Lock _sync = new();
    Dictionary<RejectionKey, long> _counts = [];

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage => "Saving recent rejections failed, so the live tail won't show them.";

    /// <summary>Leaves out the events that the client will resend.</summary>
    public void AddEvents(string tenant, BatchAnswer response)
    {
        foreach (var result in response.Results)
            if (result.Verdict == "rejected")
                Add(new(tenant, IsRequest: false, result.Reason, result.Field ?? ""));
    }

    /// <summary>Leaves out the requests that the client will resend.</summary>
    public void AddRequest(string tenant, Problem problem)
    {
        if (problem.Status < 500)
            Add(new(tenant, IsRequest: true, problem.Code, ""));
    }

    void Add(RejectionKey key)
    {
        lock (_sync)
            if (_counts.TryGetValue(key, out var count) || _counts.Count < PendingKeysMax)
                _counts[key] = count + 1;
    }

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        Dictionary<RejectionKey, long> counts;
        lock (_sync)
        {
            if (_counts.Count == 0)
                return;
            (counts, _counts) = (_counts, []);
        }
        using var deadline = new CancellationTokenSource(SaveTimeout, Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        await store.AddAsync(counts, either.Token);
    }
}
