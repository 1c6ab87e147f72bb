using System.Globalization;

namespace Pipeline.Oracle;

/// <summary>
/// Generates small traces of valid events that are full of edge cases. The same seed gives the same trace.
/// </summary>
public static class Traces
{
    /// <summary>
    /// The time zones for which the traces have edge cases: clock changes of 60 and 30 minutes, and an offset of 5:45.
    /// </summary>
    public static readonly IReadOnlyList<string> Zones =
    [
        "UTC",
        "Europe/Berlin",
        "America/New_York",
        "Asia/Kathmandu",
        "Australia/Lord_Howe",
    ];

    /// <summary>
    /// Returns events in arrival order, which differs from time order. Some arrive twice as exact copies. About one in
    /// twenty belongs to tenant <c>other</c>, sometimes with an id that tenant <c>default</c> also uses.
    /// </summary>
    /// <param name="events">The number of events, not counting copies.</param>
    /// <param name="durationMsMax">
    /// The longest duration that counts. Most events stay within it, and some exceed it slightly.
    /// </param>
    public static IReadOnlyList<TraceEvent> Of(int seed, int events = 300, int durationMsMax = 30 * 60 * 1000) =>
        new TraceWriter(new Random(seed), durationMsMax).Write(events);
}

sealed class TraceWriter
{
    const long MsUs = 1000,
        MinuteUs = 60 * Times.SecondUs,
        HourUs = 60 * MinuteUs,
        DayUs = 24 * HourUs;

    /// <summary>Clock changes in both directions, and midnights that start a week or a year.</summary>
    static readonly string[] Instants =
    [
        "2024-03-10T07:00:00Z",
        "2024-11-03T06:00:00Z",
        "2024-03-31T01:00:00Z",
        "2024-10-27T01:00:00Z",
        "2024-04-06T15:00:00Z",
        "2024-10-05T15:30:00Z",
        "2024-05-05T18:15:00Z",
        "2024-05-06T00:00:00Z",
        "2023-12-31T23:00:00Z",
    ];

    /// <summary>
    /// The gaps between a user's events, in µs. They include exactly 100 s and 30 min, and one slot more than each.
    /// </summary>
    static readonly long[] Steps =
    [
        0,
        1,
        3 * Times.SecondUs,
        9_999_999,
        10 * Times.SecondUs,
        25 * Times.SecondUs,
        30 * Times.SecondUs,
        40 * Times.SecondUs,
        60 * Times.SecondUs,
        100 * Times.SecondUs,
        100 * Times.SecondUs,
        110 * Times.SecondUs,
        110 * Times.SecondUs,
        600 * Times.SecondUs,
        610 * Times.SecondUs,
        30 * MinuteUs,
        (30 * MinuteUs) + (10 * Times.SecondUs),
        3 * HourUs,
    ];

    static readonly string?[] BatchTools = [null, null, "brush", "Ж-tool", "batch \"tool\""];

    readonly Random _random;
    readonly TraceBodies _bodies;
    readonly Dictionary<string, long> _clocks = [];
    readonly List<long> _times = [];
    readonly List<Guid> _ids = [];
    readonly long _start;

    readonly int _durationMsMax;

    public TraceWriter(Random random, int durationMsMax)
    {
        (_random, _durationMsMax) = (random, durationMsMax);
        _bodies = new TraceBodies(random, durationMsMax);
        _start = Times.Parse(Pick(Instants)) - random.NextInt64(8 * HourUs / Times.SecondUs) * Times.SecondUs;
    }

    public IReadOnlyList<TraceEvent> Write(int count)
    {
        var events = Enumerable.Range(0, count).Select(_ => Next()).ToList();
        events.AddRange(events.Where(_ => _random.Next(12) == 0).ToList());
        var arrivals = events.ToArray();
        _random.Shuffle(arrivals);
        return arrivals;
    }

    TraceEvent Next()
    {
        var user = Pick(_bodies.Users);
        var occurredAt = NextTime(user);
        var tenant = _random.Next(20) == 0 ? "other" : "default";
        var id = Guid.Empty;
        if (tenant == "other" && _ids.Count > 0 && _random.Next(2) == 0)
            id = Pick(_ids.ToArray());
        else
            _ids.Add(id = NewId());
        var (timestamp, received, sent, attempt) = Sent(occurredAt);
        var json = _bodies.Json(id, user, Timestamp(timestamp));
        return new TraceEvent(json, Times.At(received))
        {
            SentAt = At(sent),
            AttemptSentAt = At(attempt),
            BatchTool = Pick(BatchTools),
            Tenant = tenant,
            DurationMsMax = _durationMsMax,
        };

        static DateTimeOffset? At(long? us) => us is { } at ? Times.At(at) : null;
    }

    /// <summary>
    /// Usually returns a time shortly after the user's last event, and sometimes the exact time of any earlier event.
    /// </summary>
    long NextTime(string user)
    {
        if (_times.Count > 0 && _random.Next(7) == 0)
            return Pick(_times.ToArray());
        var step = _random.Next(4) == 0 ? _random.NextInt64(90 * Times.SecondUs) : Pick(Steps);
        var time = _clocks.TryGetValue(user, out var last)
            ? last + step
            : _start + _random.NextInt64(30) * 10 * Times.SecondUs;
        _clocks[user] = time;
        _times.Add(time);
        return time;
    }

    /// <summary>
    /// Picks the timestamp and the times of receipt and sending for an event. A detectably wrong clock still gives the
    /// event's true age, so the corrected time equals <paramref name="occurredAt"/>.
    /// </summary>
    (long Timestamp, long Received, long? Sent, long? Attempt) Sent(long occurredAt)
    {
        var soon = UpToMs(occurredAt) + (_random.NextInt64(60_000) * MsUs);
        switch (_random.Next(10))
        {
            case 0 or 1 or 2:
                return (occurredAt, soon, null, null);
            case 3 or 4 or 5:
                return (
                    occurredAt,
                    soon,
                    soon + Pick([-5 * Times.SecondUs, 5 * Times.SecondUs, 0, -80 * MsUs, -HourUs, -3 * DayUs]),
                    null
                );
            case 6:
                // Delayed by five minutes, by just over five minutes, by hours or by days.
                return (
                    occurredAt,
                    UpToMs(occurredAt) + Pick([5 * MinuteUs, (5 * MinuteUs) + MsUs, 2 * HourUs, 2 * DayUs]),
                    null,
                    null
                );
            case 7:
                // The timestamp is after the time of receipt, and is not corrected.
                return (occurredAt, UpToMs(occurredAt) - Pick([MsUs, HourUs, 23 * HourUs]), null, null);
            case 8:
                // The request's send time takes precedence over the batch's. Here it shows that the clock is correct.
                return (
                    occurredAt,
                    soon,
                    soon + Pick([-HourUs, HourUs, 3 * DayUs]),
                    soon + Pick([5 * Times.SecondUs, 0, -5 * MinuteUs])
                );
            default:
                var ahead = Pick([5_001 * MsUs, HourUs, 3 * DayUs]);
                var behind = Pick([(-5 * MinuteUs) - MsUs, -HourUs, -3 * DayUs]);
                return _random.Next(2) == 0
                    ? (occurredAt + ahead, soon, soon + ahead, null)
                    : (occurredAt + behind, soon, _random.Next(2) == 0 ? soon - DayUs : null, soon + behind);
        }
    }

    static long UpToMs(long us) => (us + MsUs - 1) / MsUs * MsUs;

    /// <summary>Formats the time in one of many equivalent notations.</summary>
    string Timestamp(long us)
    {
        var offset = Pick([0, 0, 0, 60, 345, -210]);
        var local = Times.At(us).ToOffset(TimeSpan.FromMinutes(offset));
        var micros = us % Times.SecondUs;
        var fraction =
            micros == 0 ? Pick(["", ".0", ".000"])
            : micros % MsUs == 0 ? "." + (micros / MsUs).ToString("D3", CultureInfo.InvariantCulture)
            : "." + micros.ToString("D6", CultureInfo.InvariantCulture) + Pick(["", "9", "999"]);
        var zone = offset == 0 ? Pick(["Z", "Z", "z", "+00:00"]) : local.ToString("zzz", CultureInfo.InvariantCulture);
        return local.ToString("yyyy-MM-dd'T'HH:mm:ss", CultureInfo.InvariantCulture) + fraction + zone;
    }

    Guid NewId()
    {
        Span<byte> bytes = stackalloc byte[16];
        _random.NextBytes(bytes);
        return new Guid(bytes, bigEndian: true);
    }

    T Pick<T>(T[] from) => from[_random.Next(from.Length)];
}
