using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// Releases up to 0.4.0 read a range such as <c>09:00-13:00</c> as a time with a UTC offset, and suggested its column
/// as the start or the end. The table now needs other parameters, so its rows have other keys. This adds the readings
/// under which those releases may have stored a row's hours, so that they aren't paid twice. It takes rows in order.
/// </summary>
/// <param name="columns">The columns with ranges. Their plain times were starts or ends too.</param>
sealed class MisreadRanges(IReadOnlyList<int> columns, WorkTimeline timeline)
{
    readonly RowKeys _keys = new();

    public ReadRow AddTo(ReadRow row, TableRow written)
    {
        if (columns.Count == 0 || row.Work is not { HasOnlyDate: true, Milliseconds: not null } work)
            return row;
        // An end at midnight has the identity of the date alone, so it could match another row's current key.
        foreach (var old in Readings(work, written).Distinct().Where(old => old.Identity != work.Identity))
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

    IEnumerable<WorkEntry> Readings(WorkEntry work, TableRow written)
    {
        WallTime? TimeOf(string text) =>
            (ClockText.MisreadRange(text) ?? ClockText.Parse(TableField.Start, text, TableReading.Current, false))
                is { TimeOfDay: { } clock } time
                ? new(work.End.Date, clock, time.Offset)
                : null;
        foreach (var time in columns.Select(index => TimeOf(written.At(index))).OfType<WallTime>().Take(3))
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
                var other in written
                    .Cells.Where(text => InformalDurations.RangeOf(text) is not null && TimeOf(text) != time)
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
