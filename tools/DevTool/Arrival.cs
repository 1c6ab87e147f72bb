using System.Diagnostics;
using Npgsql;

namespace Pipeline.DevTool;

/// <summary>A partition of which events are not stored yet.</summary>
/// <param name="Next">The first offset that is not stored; null where nothing of the partition is.</param>
/// <param name="UpTo">Before which offset everything is to be stored.</param>
sealed record Behind(string Store, long? Next, LogEnd Log, long UpTo)
{
    /// <summary>A place beyond the log's end is one in a log that is gone: this log has yet to be begun.</summary>
    public long Events => Next > Log.High ? Next.Value - Log.High : Math.Max(0, UpTo - (Next ?? Log.Low));

    public override string ToString()
    {
        var has = Next is null ? "nothing" : $"the events before offset {Next}";
        return $"{Store} is missing {Events} events of partition {Log.Partition}: it has stored {has}, and the partition ends at offset {Log.High}";
    }
}

/// <summary>What has arrived, at one look.</summary>
/// <param name="Balance">Null where PostgreSQL could not be asked.</param>
/// <param name="Behind">Partitions that PostgreSQL lacks events of; where it has everything, those of InfluxDB.</param>
/// <param name="Missing">What is waited for, in words; null when everything has arrived.</param>
sealed record Arrived(ConservationSnapshot? Balance, IReadOnlyList<Behind> Behind, string? Missing)
{
    /// <summary>Events that are not in PostgreSQL yet.</summary>
    public long InFlight =>
        Behind.Where(partition => partition.Store == Arrival.Postgres).Sum(partition => partition.Events);

    /// <summary>Grows with whatever is stored.</summary>
    public long Done { get; init; }
}

/// <summary>Waits until PostgreSQL, and InfluxDB where it is given, have taken everything that a topic holds.</summary>
sealed class Arrival(ConservationReader books, LogEnds log)
{
    public const string Postgres = "PostgreSQL";

    /// <summary>To count all points is work for InfluxDB, which has enough of it now.</summary>
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(200),
        CountsEvery = TimeSpan.FromSeconds(4);

    long _points,
        _counted;

    /// <summary>How many events must have an outcome: not all of them may be in the topic yet.</summary>
    public long Wanted { get; init; }

    /// <summary>Ends at which to stop though others still write to the log; null: the log's own ends.</summary>
    public IReadOnlyList<LogEnd>? UpTo { get; init; }

    /// <summary>
    /// Null, or the InfluxDB to which the log's consumer group writes. It has everything when the group is at the log's
    /// end, though some points may have been refused or too old, or when there is a point for each stored event.
    /// </summary>
    public InfluxPoints? Influx { get; init; }

    /// <summary>Hears every few seconds what is waited for.</summary>
    public required Action<string> Say { get; init; }

    /// <returns>What was seen last: something is missing when nothing has moved for too long.</returns>
    public async Task<Arrived> Wait(Patience patience, CancellationToken stop)
    {
        while (true)
        {
            var started = Stopwatch.GetTimestamp();
            var seen = await Look(stop);
            if (seen.Missing is null || patience.IsOver(seen.Done))
                return seen;
            if (patience.IsTimeToSpeak())
                Say($"waiting: {seen.Missing}");
            // Questions that take long are a burden for those who are waited for: half of the time is theirs.
            var pause = Stopwatch.GetElapsedTime(started);
            await Task.Delay(pause > Step ? pause : Step, TimeProvider.System, stop);
        }
    }

    async Task<Arrived> Look(CancellationToken stop)
    {
        try
        {
            // Before the log's ends: what is stored meanwhile is then behind at worst, and seen at the next look.
            var balance = await books.ReadAsync(stop);
            var ends = log.Read();
            var behind = BehindOf(Postgres, ends, balance.NextOffsets);
            if (behind.Count > 0)
                return new Arrived(
                    balance,
                    behind,
                    $"PostgreSQL has processed {balance.Outcomes} events, and {behind.Sum(p => p.Events)} are in flight"
                )
                {
                    Done = balance.Outcomes,
                };
            if (balance.Outcomes < Wanted)
                return new Arrived(
                    balance,
                    [],
                    $"expected {Wanted} events, but only {balance.Outcomes} have arrived in topic {books.Topic}"
                )
                {
                    Done = balance.Outcomes,
                };
            return Influx is null ? new Arrived(balance, [], null) : await LookAtInflux(Influx, balance, ends, stop);
        }
        // Servers that start or are busy are a matter of waiting.
        catch (Exception e) when (!stop.IsCancellationRequested && e is NpgsqlException or FailureException)
        {
            return new Arrived(null, [], e is NpgsqlException ? $"PostgreSQL: {e.Message}" : e.Message);
        }
    }

    async Task<Arrived> LookAtInflux(
        InfluxPoints influx,
        ConservationSnapshot balance,
        List<LogEnd> ends,
        CancellationToken stop
    )
    {
        var (places, stored) = (
            log.Committed(ends),
            balance.CountOf("stored") - await books.CountEventsWithoutPointsAsync(stop)
        );
        var behind = BehindOf("InfluxDB", ends, places);
        if (behind.Count > 0 && (_counted == 0 || Stopwatch.GetElapsedTime(_counted) > CountsEvery))
            (_points, _counted) = (await influx.CountIfItAnswers(stop) ?? _points, Stopwatch.GetTimestamp());
        if (behind.Count == 0 || _points >= stored)
            return new Arrived(balance, [], null);
        return new Arrived(
            balance,
            behind,
            $"PostgreSQL has processed all events, but InfluxDB has {_points} of {stored} points"
        )
        {
            // The group's place moves in long steps; the points show that something moves between them.
            Done = balance.Outcomes + places.Values.Sum() + _points,
        };
    }

    List<Behind> BehindOf(string store, List<LogEnd> ends, Dictionary<int, long> next) =>
        [
            .. from end in ends
            let upTo = UpTo?.Where(e => e.Partition == end.Partition).Select(e => (long?)e.High).SingleOrDefault()
                ?? end.High
            let partition = new Behind(
                store,
                next.TryGetValue(end.Partition, out var offset) ? offset : null,
                end,
                upTo
            )
            where partition.Events > 0
            select partition,
        ];
}
