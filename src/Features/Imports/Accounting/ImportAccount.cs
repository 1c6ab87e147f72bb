using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Features.Imports.Accounting;

/// <summary>
/// Reconciles one import by comparing the work in the file's rows with the work in the delivered events. Any difference
/// is reported as left out, with a reason.
/// </summary>
sealed class ImportAccount(string systemUser)
{
    /// <summary>
    /// The number of event keys that are remembered to detect repeats within the file. They take about 20 MB.
    /// </summary>
    const int KeysMax = 1_000_000;

    const int PeopleMax = 100_000;

    /// <summary>
    /// The durations that a tool measures often overlap slightly. A shorter overlap than this is reported under
    /// <c>active_time</c> instead of <c>overlap</c>.
    /// </summary>
    const double OverlapMsMin = 60_000;

    readonly LeftOutList _leftOut = new();
    readonly PayableTimeEstimate _time = new();
    readonly HashSet<string> _people = [];
    readonly HashSet<long> _keys = [];
    readonly Dictionary<ImportedEvent, LeftOutReason> _skipped = new(ReferenceEqualityComparer.Instance);
    OpenRow? _open;
    Tally _inFile,
        _counted;

    /// <summary>
    /// The sum of the durations that a tool measured. Such work is paid by active time, so <see cref="Reconcile"/>
    /// reports the difference between the two.
    /// </summary>
    double _measuredMs;

    static readonly ImportWarning LargeFile = new(
        "large_file",
        $"The file has more than {PersonPeriods.PeriodsMax} separate periods of work, so rows that are far apart "
            + "weren't checked for overlaps. The timesheet may show fewer hours than this report."
    );

    /// <summary>The installation's limit above which a duration is an outlier. If null, the default applies.</summary>
    public TimeSpan? LongestDuration { get; set; }

    public IReadOnlyList<UncountedWork> Uncounted => _leftOut.Uncounted;

    /// <summary>Accounts for a row that has no events.</summary>
    public void LeaveOut(FileRow row, LeftOutReason reason)
    {
        _inFile += Tally.Of(row);
        _leftOut.Add(row, reason, Tally.Of(row));
    }

    /// <summary>Records that an event of the chunk that is being delivered won't be stored.</summary>
    public void Skip(ImportedEvent e, LeftOutReason reason) => _skipped[e] = reason;

    /// <summary>Accounts for an event after its delivery.</summary>
    public void Add(ImportedEvent e, WorkTotal work)
    {
        var reason = WhyNotCounted(e);
        var statedMs = (double?)e.Data[DataField.StatedMs.Name()];
        var extraMs = (double?)e.Data[DataField.StatedExtraMs.Name()] ?? 0;
        var part = new Tally(0, (statedMs + extraMs) ?? work.Hours * TimeSpan.MillisecondsPerHour, work.Objects);
        var row = e.Row ?? (part.IsEmpty ? null : FileRow.Of(e, part.Milliseconds, work.Objects));
        if (row != _open?.Row)
        {
            CloseRow();
            _open = row is null ? null : new OpenRow(row, reason);
        }
        if (reason is not null)
        {
            // Record the time of an already imported row too, because a new row may overlap it.
            if (statedMs is not null && reason == LeftOutReason.AlreadyImported)
                _time.AddStated(e, statedMs.Value);
            _open?.Lose(reason, part);
            return;
        }
        if (_people.Count < PeopleMax)
            _people.Add(e.UserId);
        part = part with
        {
            Milliseconds = statedMs is { } ms
                ? DeductOverlap(ms, _time.AddStated(e, ms)) + extraMs
                : Measure(e, part.Milliseconds),
        };
        part = _open?.Count(part) ?? default;
        _measuredMs += statedMs is null ? part.Milliseconds : 0;
        _counted += part;
    }

    /// <summary>Completes the accounting of the current row. Call it after the last event.</summary>
    public void CloseRow()
    {
        if (_open is null)
            return;
        _inFile += Tally.Of(_open.Row);
        _counted += new Tally(_open.IsCounted ? 1 : 0, 0, 0);
        foreach (var (reason, part) in _open.Close())
            _leftOut.Add(_open.Row, reason, part);
        // An omission doesn't change the totals, because its amount is unknown.
        if (_open.Row.Omission is { } omission)
            _leftOut.Add(_open.Row, omission, default);
        _open = null;
    }

    public Reconciliation Reconcile()
    {
        var difference = new Tally(0, _measuredMs - _time.ActiveMs, 0);
        List<LeftOutWork> leftOut = [.. _leftOut.Entries];
        var (code, detail, needsAttention) = LeftOutReason.ActiveTime;
        if (difference.Hours != 0)
            leftOut.Add(new(code, detail, 0, 0, difference.Hours, 0, "", needsAttention));
        return new(_inFile.ToAmount(), (_counted - difference).ToAmount(), _people.Count, leftOut);
    }

    public IEnumerable<ImportWarning> Warnings()
    {
        foreach (var entry in _leftOut.Entries)
            if (entry.Reason == LeftOutReason.OutlierCode)
                yield return new("outliers", Describe(entry));
            else if (entry.Reason == LeftOutReason.Overlap.Code)
                yield return new("overlapping_rows", Describe(entry));
        if (_time.IsSplit)
            yield return LargeFile;
    }

    static string Describe(LeftOutWork entry) =>
        $"{entry.Hours:0.00##} hours in {entry.Rows + entry.PartialRows} of the file's rows or annotations won't count. "
        + $"{entry.Detail} See {entry.Where}.";

    LeftOutReason? WhyNotCounted(ImportedEvent e)
    {
        if (_keys.Count == KeysMax)
            _keys.Clear();
        var isRepeated = !_keys.Add((long)RowKeys.Digest(e.SourceKey));
        _skipped.Remove(e, out var skipped);
        // Check for a repeat before using the skip reason. The first occurrence may be stored by now, which would make
        // the repeat look as if an earlier import had stored it.
        return e.UserId == systemUser ? LeftOutReason.Automatic
            : isRepeated ? e.Row?.Repetition ?? LeftOutReason.Duplicate
            : skipped;
    }

    /// <returns>The part of a measured duration that is neither an outlier nor an overlap.</returns>
    double Measure(ImportedEvent e, double ms)
    {
        var limit = LongestDuration ?? TimeSpan.FromMilliseconds(CountingRules.DefaultLimitMs);
        if (Math.Round(ms, 3) > limit.TotalMilliseconds)
        {
            _open?.Lose(LeftOutReason.Outlier(limit), new(0, ms, 0));
            ms = 0;
        }
        var overlap = _time.Add(e, ms);
        return overlap < OverlapMsMin ? ms : DeductOverlap(ms, overlap);
    }

    double DeductOverlap(double ms, double overlap)
    {
        _open?.Lose(LeftOutReason.Overlap, new(0, overlap, 0));
        return ms - overlap;
    }
}
