using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Sinks.Queries;

/// <summary>
/// Computes active time and session time from rows of time slots, which must be ordered by user. A user's slots are
/// merged across projects and partitions before short gaps are filled.
/// </summary>
sealed class UserTimeAccumulator(MetricsQuery query)
{
    readonly long[] _edges = [.. query.Edges.Select(SlotUnion.SlotOf)];
    readonly Dictionary<(string Part, int Bucket), TimeSums> _time = [];
    readonly SlotUnion _activeSlots = new(),
        _sessionSlots = new();
    string? _user;

    /// <param name="isWork">Whether the slots come from events that count as work.</param>
    public void Add(string user, DateTime bucket, bool isWork, ReadOnlySpan<byte> slots)
    {
        BeginUser(user);
        if (query.IncludesSessions)
            _sessionSlots.Add(bucket, slots);
        if (isWork)
            _activeSlots.Add(bucket, slots);
    }

    /// <summary>Adds a rolled-up day.</summary>
    public void AddDay(string user, DateTime day, ReadOnlySpan<byte> work, ReadOnlySpan<byte> other)
    {
        BeginUser(user);
        _activeSlots.AddDay(day, work);
        if (!query.IncludesSessions)
            return;
        _sessionSlots.AddDay(day, work);
        _sessionSlots.AddDay(day, other);
    }

    void BeginUser(string user)
    {
        // One user's rows can be stored under several ids, in any order.
        user = query.PersonOf(user);
        if (user != _user)
            EndUser();
        _user = user;
    }

    public Dictionary<(string Part, int Bucket), TimeSums> Finish()
    {
        EndUser();
        return _time;
    }

    void EndUser()
    {
        if (_user is null)
            return;
        var buckets = _edges.Length - 1;
        long[] activeTime = new long[buckets],
            sessionTime = new long[buckets],
            sessionCounts = new long[buckets];
        ActiveTime.Count(_activeSlots.GetRuns(query.GapSeconds), _edges, activeTime, []);
        ActiveTime.Count(_sessionSlots.GetRuns(TimeLimits.SessionGapSeconds), _edges, sessionTime, sessionCounts);
        for (var i = 0; i < buckets; i++)
            Add(i, new TimeSums(activeTime[i], sessionTime[i], sessionCounts[i], activeTime[i] > 0 ? 1 : 0));
        Add(
            MetricsResult.WholeWindow,
            new TimeSums(activeTime.Sum(), sessionTime.Sum(), sessionCounts.Sum(), activeTime.Any(a => a > 0) ? 1 : 0)
        );
        _activeSlots.Clear();
        _sessionSlots.Clear();
        _user = null;
    }

    void Add(int bucket, TimeSums time)
    {
        var key = (query.Split == MetricsSplit.User ? _user! : "", bucket);
        if (time != default)
            _time[key] = _time.GetValueOrDefault(key) + time;
    }
}
