using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.Quality;

/// <summary>
/// Converts rows of slots, ordered by user, into sessions, and counts those with a performance event. A session counts
/// in the bucket where it starts. A user whose session may continue past the rows is not counted but added to <see
/// cref="Open"/>, and must be read again with a later end.
/// </summary>
/// <param name="edges">The boundaries of the buckets.</param>
sealed class SessionCoverage(IReadOnlyList<DateTime> edges)
{
    const long Gap = TimeLimits.SessionGapSeconds / ActiveTime.SlotSeconds;

    /// <param name="Bucket">The bucket where it starts, or −1 outside the window.</param>
    /// <param name="IsCovered">Whether it has a performance event.</param>
    readonly record struct Session(int Bucket, long Last, bool IsCovered);

    readonly long[] _edges = [.. edges.Select(SlotUnion.SlotOf)];
    readonly SlotUnion _present = new(),
        _performance = new();
    string? _user;

    public long[] Sessions { get; } = new long[edges.Count - 1];

    public long[] Covered { get; } = new long[edges.Count - 1];

    public List<string> Open { get; } = [];

    /// <param name="end">The end of the range that was read.</param>
    public void Add(string user, DateTime bucket, bool isPerformance, ReadOnlySpan<byte> slots, DateTime end)
    {
        if (user != _user)
            EndUser(end);
        _user = user;
        _present.Add(bucket, slots);
        if (isPerformance)
            _performance.Add(bucket, slots);
    }

    /// <summary>Counts the last user.</summary>
    public void EndUser(DateTime end)
    {
        if (_user is null)
            return;
        var sessions = Fold();
        // An unread bucket can hold slots from the 30 minutes before its start.
        var known = SlotUnion.SlotOf(end) - SlotBits.SlotsBefore;
        if (sessions.Exists(s => s is { Bucket: >= 0, IsCovered: false } && known - s.Last <= Gap))
            Open.Add(_user);
        else
            foreach (var session in sessions.Where(s => s.Bucket >= 0))
            {
                Sessions[session.Bucket]++;
                Covered[session.Bucket] += session.IsCovered ? 1 : 0;
            }
        _present.Clear();
        _performance.Clear();
        _user = null;
    }

    List<Session> Fold()
    {
        var sessions = new List<Session>();
        var next = 0;
        foreach (var slot in _present.Slots)
        {
            if (sessions.Count == 0 || slot - sessions[^1].Last > Gap)
                sessions.Add(new Session(ActiveTime.BucketOf(slot, _edges), slot, false));
            while (next < _performance.Slots.Count && _performance.Slots[next] < slot)
                next++;
            sessions[^1] = sessions[^1] with
            {
                Last = slot,
                IsCovered =
                    sessions[^1].IsCovered || (next < _performance.Slots.Count && _performance.Slots[next] == slot),
            };
        }
        return sessions;
    }
}
