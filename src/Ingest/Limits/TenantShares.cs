using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Events;

namespace Pipeline.Ingest.Limits;

/// <summary>
/// Limits the bytes in flight per tenant. Once half of the total limit is in use, each active tenant gets an equal
/// share, so a tenant that sends too much can't starve the others.
/// </summary>
sealed class TenantShares(InFlightBytes all, IOptions<IngestOptions> options, TimeProvider clock)
{
    public const string Code = RequestBody.OverloadedCode,
        Why = "Ingest is overloaded and is accepting other events before performance samples. Resend this event later.";

    /// <summary>A tenant counts as active for this long after its last batch.</summary>
    static readonly TimeSpan SendsFor = TimeSpan.FromSeconds(5),
        CountedEvery = TimeSpan.FromMilliseconds(100);

    readonly ConcurrentDictionary<string, Share> _shares = new(StringComparer.Ordinal);
    readonly AdaptiveLimit _limit = new(
        all.Max,
        Math.Clamp(options.Value.BodyBytesMax + 1L, all.Max / 4, all.Max),
        clock
    );
    long _countedAt = clock.GetTimestamp();
    long _each = all.Max;

    /// <summary>The current limit on the bytes in flight of all tenants together.</summary>
    public long Limit => _limit.Current;

    /// <inheritdoc cref="AdaptiveLimit.Note"/>
    public void Note(TimeSpan took) => _limit.Note(took);

    public InFlightBytes Of(string tenant) => _shares.GetOrAdd(tenant, _ => new Share(this));

    /// <summary>
    /// Marks performance samples for retry while three quarters of the limit are in use, to leave capacity for other
    /// events.
    /// </summary>
    public void PutWorkFirst(EventBatch batch)
    {
        // Exclude the batch's own bytes. Otherwise a large batch would never be accepted.
        if (all.Bytes - batch.Reserved < _limit.Current / 4 * 3)
            return;
        for (var i = 0; i < batch.Count; i++)
            if (batch[i].Verdict == Verdict.Pending && batch[i].Type == EventType.Performance)
                batch[i].Verdict = Verdict.AfterWork;
    }

    /// <summary>Returns the limit for one tenant, which is always enough for one body of the maximum size.</summary>
    long Each()
    {
        if (clock.GetElapsedTime(Volatile.Read(ref _countedAt)) < CountedEvery)
            return Volatile.Read(ref _each);
        Volatile.Write(ref _countedAt, clock.GetTimestamp());
        var sending = 0;
        foreach (var (tenant, share) in _shares)
            if (clock.GetElapsedTime(share.AskedAt) < SendsFor)
                sending++;
            else if (share.Bytes == 0)
                _shares.TryRemove(tenant, out _);
        var each = Math.Max(_limit.Current / Math.Max(1, sending), options.Value.BodyBytesMax + 1L);
        Volatile.Write(ref _each, each);
        return each;
    }

    sealed class Share(TenantShares shares) : InFlightBytes(long.MaxValue)
    {
        long _askedAt;

        public long AskedAt => Volatile.Read(ref _askedAt);

        public override bool TryReserve(long bytes)
        {
            Volatile.Write(ref _askedAt, shares.Now);
            base.TryReserve(bytes);
            // Let the limit recover while nothing is in flight. Otherwise a body that needs more than the current limit
            // would be rejected forever, because no batch would complete and raise it.
            if (shares.All.Bytes == 0)
                shares.Note(TimeSpan.Zero);
            var (then, limit) = (shares.All.Bytes + bytes, shares.Limit);
            // The per-tenant limit applies only above half of the total limit.
            if ((then <= limit / 2 || then <= limit && Bytes <= shares.Each()) && shares.All.TryReserve(bytes))
                return true;
            base.Release(bytes);
            return false;
        }

        public override void Release(long bytes)
        {
            base.Release(bytes);
            shares.All.Release(bytes);
        }
    }

    InFlightBytes All => all;

    long Now => clock.GetTimestamp();
}
