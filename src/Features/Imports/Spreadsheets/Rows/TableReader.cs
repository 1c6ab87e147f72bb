using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Pay.Statements;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>
/// A row as it is read under one <see cref="TableReading"/>. It has work, an error, or a reason to be ignored.
/// </summary>
sealed record ReadRow(TableRow Source)
{
    public TableReading Reading { get; init; } = TableReading.Current;

    public WorkEntry? Work { get; init; }

    public RowError? Error { get; init; }

    public StatedWork Stated { get; init; } = StatedWork.Nothing;

    /// <summary>One of <see cref="IgnoredRows"/>, if the row doesn't describe any work.</summary>
    public string? Ignored { get; init; }

    public ImportWarning? Warning { get; init; }

    /// <summary>Why the row may be paid wrongly, each with the text that shows it.</summary>
    public IReadOnlyList<(RowDoubt Doubt, string Example)> Doubts { get; init; } = [];

    public (DateTimeOffset Begin, DateTimeOffset End) Time { get; init; }

    /// <summary>
    /// The start as it is written in the row's cells. It can differ from the start of <see cref="Time"/>, which is the
    /// end minus the duration.
    /// </summary>
    public DateTimeOffset? WrittenStart { get; init; }

    /// <summary>
    /// Whether the row is paid for the time that it specifies. False for a row that an earlier release stored, which is
    /// still paid by active time.
    /// </summary>
    public bool IsStated { get; init; } = true;

    /// <summary>Whether the row should state its working time, but doesn't. It then pays nothing.</summary>
    public bool LacksTime { get; init; }

    public TimeZoneInfo Zone { get; init; } = TimeZoneInfo.Utc;

    public string Key { get; init; } = "";

    public string? AlternateKey { get; init; }

    /// <summary>The value of the id column, which may be a row number. Null if it is missing or empty.</summary>
    public string? WrittenId { get; init; }

    /// <summary>The range of times that the row's duration is written as, or null.</summary>
    public (TimeSpan Start, TimeSpan Length)? WrittenRange { get; init; }

    /// <summary>
    /// The time that is reserved for a row with only a date. Unlike <see cref="Time"/>, it may have pauses.
    /// </summary>
    public Features.Imports.Spreadsheets.History.RowPlace? Place { get; init; }

    /// <summary>
    /// The same row under the latest earlier reading that gives different work, or null. That row's own <c>Legacy</c>
    /// links to the next older reading.
    /// </summary>
    public ReadRow? Legacy { get; init; }

    /// <summary>All earlier readings that differ, newest first.</summary>
    public IEnumerable<ReadRow> Earlier => Legacy?.Earlier.Prepend(Legacy) ?? [];

    public IEnumerable<ImportedEvent> Events(ImportSession session) =>
        RowEvents
            .Create(this, session.SystemUser)
            .Select(e =>
                e with
                {
                    At = DayEnd.KeepBefore(this, Place?.Move(e.At) ?? e.At),
                    Location = Source.Location,
                    AlternateKey = AlternateKey is null ? null : AlternateKey + e.SourceKey[Key.Length..],
                }
            );

    /// <summary>
    /// The event ids to look up. If the row was imported under this reading, at least one of them is stored.
    /// </summary>
    public Guid[] ProbeIds(string source) =>
        Work is null
            ? []
            :
            [
                .. new[] { Key, AlternateKey }
                    .OfType<string>()
                    .SelectMany(key => RowEvents.ProbeKeys(Work, key))
                    .Select(key => EventIdentity.OfSource(source, key)),
            ];
}

/// <summary>Reads the rows of a table in order, because a row's key and time depend on the rows before it.</summary>
/// <param name="legacy">The plans of the earlier readings, newest first.</param>
sealed class TableReader(TablePlan plan, IReadOnlyList<TablePlan> legacy, ImportFile file, WorkTimeline timeline)
{
    readonly RowReader _reader = new(plan);
    readonly RowKeys _keys = new();
    readonly AlternateKeys _alternateKeys = new(plan, file);
    readonly RowLayout _layout = new(plan.Names, plan.Fields, plan.Mapping);
    readonly EarlierReader[] _oldestFirst =
    [
        .. legacy.Reverse().Select(old => new EarlierReader(old, new(old, [], file, timeline.Restart()))),
    ];
    readonly MisreadRanges _misreadRanges = new(plan.Formats.RangeColumns, timeline);
    int _position;

    public ReadRow Read(TableRow source) =>
        _misreadRanges.AddTo(Read(source, plan.RowZones.GetValueOrDefault(_position++, plan.Formats.Zone)), source);

    public ReadRow Read(TableRow source, TimeZoneInfo zone)
    {
        var row = ReadOwn(source, zone);
        foreach (var earlier in _oldestFirst)
            if (earlier.Read(source, row) is { } old)
                row = row with { Legacy = old with { Legacy = row.Legacy } };
        return row;
    }

    ReadRow ReadOwn(TableRow written, TimeZoneInfo zone)
    {
        var (source, ignored) = _layout.Read(written);
        var row = new ReadRow(source) { Reading = plan.Mapping.Reading, Zone = zone };
        if (source.Error is not null)
            return row with { Error = new RowError("unreadable_row", source.Error) };
        var work = _reader.Read(source.Cells, out var error);
        row = row with { Stated = _reader.Stated, Ignored = ignored };
        // The default count applies only to rows of work.
        if (row.Ignored is not null)
            return plan.Fields.Cell(TableField.Count, source.Cells).Length > 0
                ? row
                : row with
                {
                    Stated = row.Stated with { Objects = null },
                };
        if (plan.RowError is not null)
            return row with { Error = plan.RowError, Stated = row.Stated with { Objects = null } };
        if (work is null)
            return row with { Error = error };
        if (timeline.Place(work, zone, out var time) is { } misplaced)
            return row with { Error = misplaced };
        var key = _keys.Next(work);
        return row with
        {
            Work = work,
            Time = time,
            WrittenStart = work.Start?.In(zone),
            Key = key,
            WrittenId = plan.Fields.Cell(TableField.Id, source.Cells) is { Length: > 0 } id ? id : null,
            WrittenRange = InformalDurations.RangeOf(plan.Fields.Cell(TableField.Duration, written.Cells)),
            AlternateKey = _alternateKeys.KeyOf(work, key),
            Warning = _reader.Warning,
        };
    }
}
