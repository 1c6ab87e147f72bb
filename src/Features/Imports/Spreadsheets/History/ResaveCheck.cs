using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Rows;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// Warns if new rows look like work that is already stored. A spreadsheet program may drop seconds or leading zeros
/// when it saves a file, which changes the keys of rows without an id. The check compares the file's events with the
/// stored sums of each 15-minute bucket, or of each day for rows without a time, so it must run before the import.
/// </summary>
sealed class ResaveCheck(TimeZoneInfo zone, ImportSession session)
{
    /// <summary>Only the start of a large file is checked.</summary>
    const int EventsMax = 20_000;

    static readonly TimeSpan Bucket = TimeSpan.FromMinutes(15),
        Minute = TimeSpan.FromMinutes(1),
        Second = TimeSpan.FromSeconds(1);

    /// <summary>Longer durations are outliers, and missing from the stored sums.</summary>
    readonly double _longestMs = session.Account.LongestDuration?.TotalMilliseconds ?? CountingRules.DefaultLimitMs;

    readonly List<ReadRow> _rows = [];
    readonly List<(WorkRange Range, FileEvent Event)> _events = [];

    /// <param name="Row">An index into the checked rows.</param>
    sealed record FileEvent(int Row, DateTimeOffset At, double Milliseconds);

    public void Add(ReadRow row)
    {
        if (_events.Count >= EventsMax || _rows.Count >= EventsMax)
            return;
        var work = row.Work!;
        foreach (var e in row.Events(session).Where(e => e.UserId == work.UserId))
        {
            var bucket = new DateTimeOffset(e.At.UtcTicks - (e.At.UtcTicks % Bucket.Ticks), TimeSpan.Zero);
            var (from, to) = work.HasOnlyDate
                ? (work.End.In(zone), (work.End with { Date = work.End.Date.AddDays(1) }).In(zone))
                : (bucket, bucket + Bucket);
            var duration = (double?)e.Data["duration"] ?? 0;
            _events.Add(
                (
                    new(work.UserId, work.ProjectId, from, to),
                    new(_rows.Count, e.At, duration > _longestMs ? 0 : duration)
                )
            );
        }
        _rows.Add(
            row with
            {
                Source = row.Source with { Cells = [] },
                Legacy = row.Legacy is { } old ? old with { Source = default } : null,
            }
        );
    }

    public async Task WarnAsync(CancellationToken cancellationToken)
    {
        var states = await RowStates.FindAsync(_rows, session, cancellationToken);
        bool IsNew(FileEvent e) => states[e.Row] == RowState.New;
        var changed = session.Upload?.Rows.Numbered is { } numbered
            ? await numbered.FindChangedAsync(session, _rows, states, cancellationToken)
            : [];
        var leftOut = changed.Select(row => row.Index).ToHashSet();
        var ranges = _events
            .Where(e => !leftOut.Contains(e.Event.Row))
            .GroupBy(e => e.Range, e => e.Event)
            .Where(events => events.Any(IsNew))
            .ToList();
        var sums = await session.TableHistory.SumAsync(session, [.. ranges.Select(r => r.Key)], cancellationToken);
        ReadRow? copy = null,
            addition = null;
        HashSet<int> overlapping = [];
        foreach (var events in ranges)
            // The range has more stored events than the file's already imported rows account for.
            if (sums.TryGetValue(events.Key, out var stored) && stored.Events > events.Count(e => !IsNew(e)))
            {
                var row = _rows[events.First(IsNew).Row];
                if (IsCopy([.. events], stored))
                    copy ??= row;
                // A row with clock times must overlap stored work in two buckets, because consecutive shifts can share
                // one.
                else if (row.Work!.HasOnlyDate || !overlapping.Add(events.First(IsNew).Row))
                    addition ??= row;
            }
        ImportWarning? warning =
            copy is not null
                ? new(
                    ChangeWarnings.SavedAgainCode,
                    $"This file looks like an earlier import that was saved again: {Describe(copy)} matches stored work, "
                        + "but isn't identical, so it counts again. Spreadsheet programs drop seconds and leading zeros. "
                        + "Replace the earlier import, or send only the new rows."
                )
            : addition is not null
                ? new(
                    ChangeWarnings.AddsCode,
                    $"An earlier import has other rows for the same person, project and day as {Describe(addition)}. Both "
                        + "count. If this is a correction, undo that import, or take back its work by source, person and "
                        + "day if it isn't listed."
                )
            : null;
        if (session.Upload is { } upload)
            upload.Comparison.Warnings.Resemblance = warning;
        else if (warning is not null)
            session.Warn(warning.Reason, warning.Detail);
    }

    static string Describe(ReadRow row) =>
        $"{row.Source.Location} ({NearNames.Shown(row.Work!.UserId)}, {row.Work.End.Date:yyyy-MM-dd})";

    bool IsCopy(List<FileEvent> events, StoredWork stored)
    {
        var first = events.MinBy(e => e.At)!;
        var work = _rows[first.Row].Work!;
        var surplus = events.Sum(e => e.Milliseconds) - stored.Milliseconds;
        var rows = events.DistinctBy(e => e.Row).Count();
        if (work.HasOnlyDate)
            return events.Count == stored.Events && Math.Abs(surplus) <= rows * Minute.TotalMilliseconds / 2;
        // If seconds were dropped, a duration that is computed from a start and an end can be off by a minute.
        var slack = rows * (work.Milliseconds is null ? Minute : Second).TotalMilliseconds;
        var written = (work.End.TimeOfDay ?? work.Start!.Value.TimeOfDay)!.Value;
        var hasLostSeconds = written.Ticks % Minute.Ticks == 0 || stored.First.UtcTicks % Minute.Ticks == 0;
        // More events than are stored are allowed, because rows may have been added since the earlier import.
        return (first.At - stored.First).Duration() < (hasLostSeconds ? Minute : Second)
            && surplus >= -slack
            && (events.Count > stored.Events || (events.Count == stored.Events && surplus <= slack));
    }
}
