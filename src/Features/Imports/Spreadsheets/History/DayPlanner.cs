using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// Assigns times to new rows that have only a date. They must avoid the time that earlier imports have reserved on that
/// day, because overlapping time would count only once.
/// </summary>
sealed class DayPlanner(TimeZoneInfo zone, ImportSession session)
{
    /// <summary>
    /// The time that this import has reserved so far. A dry run stores no reservations, so it can't read them back from
    /// the history.
    /// </summary>
    readonly Dictionary<UserDay, List<(DateTimeOffset Begin, DateTimeOffset End)>> _taken = [];

    /// <summary>Where each day's latest row ended, so that rows without a duration keep their order.</summary>
    readonly Dictionary<UserDay, DateTimeOffset> _latest = [];

    /// <returns>The rows with their final times, or with an error if their day is full.</returns>
    public async Task<ReadRow[]> PlaceAsync(IReadOnlyList<ReadRow> rows, CancellationToken cancellationToken)
    {
        var placed = rows.ToArray();
        Task Reserve() => ReserveAsync(placed, cancellationToken);
        await (session.Upload?.Rows.AddAsync(session, zone, placed, Reserve, cancellationToken) ?? Reserve());
        return placed;
    }

    async Task ReserveAsync(ReadRow[] rows, CancellationToken cancellationToken)
    {
        List<UserDay> days = [.. rows.Where(TakesTime).Select(DayOf).Distinct()];
        if (days.Count == 0 || session.TableHistory is null)
            Place(rows, []);
        else
            await session.TableHistory.RecordAsync(session, days, stored => Place(rows, stored), cancellationToken);
    }

    static bool TakesTime(ReadRow row) =>
        row is { Counts: true, Work.HasOnlyDate: true } && row.Time.End > row.Time.Begin;

    UserDay DayOf(ReadRow row) =>
        new(row.Work!.UserId, row.Work.End.Date, (row.Work.End with { TimeOfDay = WorkTimeline.DayStart }).In(zone));

    List<RecordedRow> Place(ReadRow[] rows, Dictionary<UserDay, StoredDay> stored)
    {
        List<RecordedRow> records = [];
        for (var i = 0; i < rows.Length; i++)
        {
            if (rows[i] is not { Counts: true, Work.HasOnlyDate: true })
                continue;
            var (day, isNew) = (DayOf(rows[i]), !rows[i].Has(RowFacts.Stored));
            stored.TryAdd(day, new StoredDay());
            var row = rows[i] = Place(rows[i], isNew, day, stored[day]);
            if (isNew && TakesTime(row))
                records.Add(new(UploadRow.IdOf(row, session), day.UserId, day.Date, row.Place!));
        }
        return records;
    }

    ReadRow Place(ReadRow row, bool isNew, UserDay day, StoredDay stored)
    {
        var (id, duration) = (UploadRow.IdOf(row, session), row.Time.End - row.Time.Begin);
        RowPlace? place = null;
        if (duration > TimeSpan.Zero && !stored.Rows.TryGetValue(id, out place) && isNew)
        {
            stored.Take(_taken.GetValueOrDefault(day, []));
            if (stored.Length + duration > WorkTimeline.DurationMax)
                return row with { Work = null, Error = WorkTimeline.DayTooLong(row.Work!) };
            stored.Rows[id] = place = stored.Taken is [] ? new([row.Time]) : FindPlace(row, day, stored);
            stored.Take(place.Parts);
            _taken[day] = stored.Taken;
        }
        var begin =
            duration == TimeSpan.Zero ? _latest.GetValueOrDefault(day, row.Time.Begin) : place?.Begin ?? row.Time.Begin;
        _latest[day] = place?.Move(begin + duration) ?? begin + duration;
        return row with { Time = (begin, begin + duration), Place = place };
    }

    /// <summary>
    /// Finds free time for a row. The work must stay on its own day, and today's work should end before now.
    /// </summary>
    RowPlace FindPlace(ReadRow row, UserDay day, StoredDay stored)
    {
        DateTimeOffset Midnight(DateOnly date) => new WallTime(date, null, null).In(zone);
        var (dayStart, dayEnd, now) = (Midnight(day.Date), Midnight(day.Date.AddDays(1)), session.ReceivedAt);
        var duration = row.Time.End - row.Time.Begin;
        var morning =
            stored.Taken[0].Begin < day.Morning && stored.Taken[0].Begin >= dayStart
                ? stored.Taken[0].Begin
                : day.Morning;
        foreach (var limit in new[] { now >= dayStart && now < dayEnd ? now : dayEnd, dayEnd })
        {
            foreach (var (begin, end) in stored.Gaps(morning, limit))
                if (end - begin >= duration)
                    return new([(begin, begin + duration)]);
            foreach (var (begin, end) in stored.Gaps(dayStart, limit))
                if (end - begin >= duration)
                    return new([(end - duration, end)]);
        }
        // No gap is long enough, so split the row across several gaps, cutting only between its events. The last gap
        // has no end, so everything fits.
        var step = Math.Min((double)duration.Ticks / Math.Max(1, row.Work!.Objects), RowEvents.HeartbeatInterval.Ticks);
        List<(DateTimeOffset, DateTimeOffset)> parts = [];
        foreach (var (begin, end) in stored.Gaps(dayStart, DateTimeOffset.MaxValue))
        {
            var length =
                end - begin >= duration
                    ? duration
                    : TimeSpan.FromTicks((long)(Math.Floor((end - begin).Ticks / step) * step));
            if (length > TimeSpan.Zero)
                parts.Add((begin, begin + length));
            duration -= length;
        }
        return new(parts);
    }
}
