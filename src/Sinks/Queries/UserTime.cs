using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Sinks.Queries;

/// <summary>
/// Computes active time and session time from rows of time slots, which must be ordered by user. A user's slots are
/// merged across projects and partitions before short gaps are filled.
/// </summary>
sealed class UserTime(MetricsQuery query)
{
    readonly long[] _edges = [.. query.Edges.Select(SlotUnion.SlotOf)];
    readonly Dictionary<(string Part, int Bucket), TimeSums> _time = [];
    readonly SlotUnion _active = new(),
        _present = new();
    string? _user;

    /// <param name="isWork">Whether the slots come from events that count as work.</param>
    public void Add(string user, DateTime bucket, bool isWork, ReadOnlySpan<byte> slots)
    {
        Begin(user);
        if (query.HasSessions)
            _present.Add(bucket, slots);
        if (isWork)
            _active.Add(bucket, slots);
    }

    /// <summary>Adds a rolled-up day.</summary>
    public void AddDay(string user, DateTime day, ReadOnlySpan<byte> work, ReadOnlySpan<byte> other)
    {
        Begin(user);
        _active.AddDay(day, work);
        if (!query.HasSessions)
            return;
        _present.AddDay(day, work);
        _present.AddDay(day, other);
    }

    void Begin(string user)
    {
        // One user's rows can be stored under several ids, in any order.
        user = query.PersonOf(user);
        if (user != _user)
            EndUser();
        _user = user;
    }

    public Dictionary<(string Part, int Bucket), TimeSums> End()
    {
        EndUser();
        return _time;
    }

    void EndUser()
    {
        if (_user is null)
            return;
        var buckets = _edges.Length - 1;
        long[] active = new long[buckets],
            session = new long[buckets],
            sessions = new long[buckets];
        ActiveTime.Count(_active.GetRuns(query.GapSeconds), _edges, active, []);
        ActiveTime.Count(_present.GetRuns(TimeLimits.SessionGapSeconds), _edges, session, sessions);
        for (var i = 0; i < buckets; i++)
            Add(i, new TimeSums(active[i], session[i], sessions[i], active[i] > 0 ? 1 : 0));
        Add(
            MetricsResult.WholeWindow,
            new TimeSums(active.Sum(), session.Sum(), sessions.Sum(), active.Any(a => a > 0) ? 1 : 0)
        );
        _active.Clear();
        _present.Clear();
        _user = null;
    }

    void Add(int bucket, TimeSums time)
    {
        var key = (query.Split == MetricsSplit.User ? _user! : "", bucket);
        if (time != default)
            _time[key] = _time.GetValueOrDefault(key) + time;
    }
}
