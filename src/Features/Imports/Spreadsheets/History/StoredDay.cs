using Period = (System.DateTimeOffset Begin, System.DateTimeOffset End);

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// The time that is reserved for a row. It has several parts only if its day had no gap that was long enough.
/// </summary>
sealed record RowPlace(IReadOnlyList<Period> Parts)
{
    /// <summary>The event at the end of a part may be a few microseconds late.</summary>
    static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(1);

    public DateTimeOffset Begin => Parts[0].Begin;

    public DateTimeOffset End => Parts[^1].End;

    /// <summary>The start and the end of each pause between the parts.</summary>
    public DateTimeOffset[] Pauses => Parts.SelectMany(part => new[] { part.Begin, part.End }).ToArray()[1..^1];

    public static RowPlace Of(DateTime begin, DateTime[] pauses, DateTime end) =>
        new([.. pauses.Prepend(begin).Append(end).Chunk(2).Select(part => new Period(part[0], part[1]))]);

    /// <summary>
    /// Maps a time within the row, computed as if the row were one continuous period, to its actual time by adding the
    /// pauses before it.
    /// </summary>
    public DateTimeOffset Move(DateTimeOffset time)
    {
        for (var i = 1; i < Parts.Count && time > Parts[i - 1].End + Rounding; i++)
            time += Parts[i].Begin - Parts[i - 1].End;
        return time;
    }
}

/// <summary>The time on one day that is already reserved for a person's rows without a time of day.</summary>
sealed class StoredDay
{
    /// <summary>The place of each recorded row.</summary>
    public Dictionary<Guid, RowPlace> Rows { get; } = [];

    /// <summary>
    /// The reserved periods, in order. Adjacent periods are merged. There can be gaps between them, for example after
    /// an undo.
    /// </summary>
    public List<Period> Taken { get; private set; } = [];

    public TimeSpan Length => TimeSpan.FromTicks(Taken.Sum(period => (period.End - period.Begin).Ticks));

    public void Take(DateTimeOffset begin, DateTimeOffset end)
    {
        Period[] joined = [(begin, end), .. Taken.Where(period => period.Begin <= end && period.End >= begin)];
        Taken = [.. Taken.Except(joined).Append((joined.Min(p => p.Begin), joined.Max(p => p.End))).Order()];
    }

    public void Take(IEnumerable<Period> periods)
    {
        foreach (var (begin, end) in periods)
            Take(begin, end);
    }

    public void Release(IEnumerable<Period> periods)
    {
        foreach (var (begin, end) in periods)
            Taken =
            [
                .. Taken
                    .SelectMany(p =>
                        new Period[]
                        {
                            (p.Begin, p.End < begin ? p.End : begin),
                            (p.Begin > end ? p.Begin : end, p.End),
                        }
                    )
                    .Where(p => p.Begin < p.End),
            ];
    }

    /// <summary>The free periods between two times, in order.</summary>
    public List<Period> Gaps(DateTimeOffset from, DateTimeOffset to)
    {
        var free = new StoredDay { Taken = [(from, to)] };
        free.Release(Taken);
        return free.Taken;
    }
}
