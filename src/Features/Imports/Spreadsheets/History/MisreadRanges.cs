using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// Releases up to 0.4.0 read a range such as <c>09:00-13:00</c> as a time with a UTC offset, and suggested its column
/// as the start or the end. The table now needs other parameters, so its rows have other keys. This adds the readings
/// under which those releases may have stored a row's hours, so that they aren't paid twice. It takes rows in order.
/// </summary>
sealed class MisreadRanges(WorkTimeline timeline)
{
    readonly RowKeys _keys = new();

    /// <param name="cells">The row as it is written.</param>
    public ReadRow AddTo(ReadRow row, IReadOnlyList<string> cells)
    {
        // A row with an id has the same key, however it is read.
        if (row.Work is not { HasOnlyDate: true, Milliseconds: not null, Id: null } work)
            return row;
        foreach (var old in Readings(work, cells).Distinct())
            if (timeline.Place(old, row.Zone, out var time) is null)
                row = row with
                {
                    Legacy = row with
                    {
                        Source = row.Source with { Cells = [] },
                        Work = old,
                        Time = time,
                        WrittenStart = old.Start?.In(row.Zone),
                        Key = _keys.Next(old),
                        AlternateKey = null,
                    },
                };
        return row;
    }

    static IEnumerable<WorkEntry> Readings(WorkEntry work, IReadOnlyList<string> cells)
    {
        WallTime? TimeOf(string text) =>
            ClockText.MisreadRange(text) is { } range ? new(work.End.Date, range.TimeOfDay, range.Offset) : null;
        foreach (var time in cells.Select(TimeOf).OfType<WallTime>().Take(3))
        {
            yield return work with
            {
                Start = time,
            };
            yield return work with
            {
                End = time,
            };
            // Without default_count=0, a row with only an end was also one object.
            if (work.Objects == 0)
                yield return work with
                {
                    End = time,
                    Objects = 1,
                    ObjectsInKey = 1,
                };
            // A second range was the duration or the end.
            foreach (
                var other in cells
                    .Where(text => InformalDurations.RangeOf(text) is not null && TimeOf(text) != time)
                    .Take(2)
            )
            {
                yield return work with
                {
                    Start = time,
                    Milliseconds = InformalDurations.RangeOf(other)!.Value.Length.TotalMilliseconds,
                };
                if (TimeOf(other) is not { } end)
                    continue;
                yield return work with
                {
                    Start = time,
                    End = end,
                };
                yield return work with
                {
                    Start = time,
                    End = end,
                    Milliseconds = null,
                };
            }
        }
    }
}
