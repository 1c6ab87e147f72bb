using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Uploads.Held;
using Pipeline.Features.Imports.Uploads.Rows;
using Pipeline.Features.Pay.Statements;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>A row as it is read. It has work, an error, or a reason to be ignored.</summary>
sealed record ReadRow(TableRow Source)
{
    const RowFacts LeftOut = RowFacts.Corrected | RowFacts.Settled | RowFacts.Repeated;

    /// <summary>How its sheet is read. Null for a row that doesn't come from a file.</summary>
    public TablePlan? Plan { get; init; }

    public WorkEntry? Work { get; init; }

    public RowError? Error { get; init; }

    public StatedWork Stated { get; init; } = StatedWork.Nothing;

    /// <summary>One of <see cref="IgnoredRows"/>, if the row doesn't describe any work.</summary>
    public string? Ignored { get; init; }

    public ImportWarning? Warning { get; init; }

    /// <summary>A status that may mean that the row isn't payable work, in a table without tasks.</summary>
    public string? UnusedStatus { get; init; }

    /// <summary>Why the row may be paid wrongly, each with the text that shows it.</summary>
    public IReadOnlyList<(RowDoubt Doubt, string Example)> Doubts { get; init; } = [];

    public (DateTimeOffset Begin, DateTimeOffset End) Time { get; init; }

    /// <summary>
    /// The start as it is written in the row's cells. It can differ from the start of <see cref="Time"/>, which is the
    /// end minus the duration.
    /// </summary>
    public DateTimeOffset? WrittenStart { get; init; }

    /// <summary>What the comparison with stored rows has found.</summary>
    public RowFacts Facts { get; private init; }

    /// <summary>Whether the row is paid for the time that it specifies. Unlisted rows may be paid by active time.</summary>
    public bool IsStated => !Has(RowFacts.Unlisted);

    /// <summary>Whether a cell marks the row as time off or gives it a doubtful status.</summary>
    public bool IsMarked => Doubts.Any(d => RowDoubt.IsFromCell(d.Doubt.Reason));

    /// <summary>Why the row waits for a lead's decision, or null.</summary>
    public LeftOutReason? HeldFor =>
        Work is null || Has(LeftOut) ? null
        : Has(RowFacts.Conflicting) ? HeldRows.Conflict
        : Doubts is [var (doubt, example), ..] && !Has(RowFacts.Passed)
            ? new(doubt.Reason, $"{RowDoubt.DescribeHeld(doubt.Reason)} The cell is {NearNames.Shown(example)}.")
        : null;

    /// <summary>Whether the row's work counts.</summary>
    public bool Counts => Work is not null && !Has(LeftOut) && HeldFor is null;

    /// <summary>Whether the row should state its working time, but doesn't. It then pays nothing.</summary>
    public bool LacksTime { get; init; }

    public TimeZoneInfo Zone { get; init; } = TimeZoneInfo.Utc;

    public string Key { get; init; } = "";

    public string? AlternateKey { get; init; }

    /// <summary>A key that differs from that of another row with the same id. It must never change.</summary>
    public string OwnKey => Work!.Id is null ? Key : $"{Key}\nversion {RowKeys.Digest(Work.Identity):x32}";

    /// <summary>The digest of a held row, whose user id may be a pseudonym by now.</summary>
    public Guid? Digest { get; init; }

    /// <summary>The value of the id column, which may be a row number. Null if it is missing or empty.</summary>
    public string? WrittenId { get; init; }

    /// <summary>
    /// The time that is reserved for a row with only a date. Unlike <see cref="Time"/>, it may have pauses.
    /// </summary>
    public RowPlace? Place { get; init; }

    /// <summary>Whether the row has any of these facts.</summary>
    public bool Has(RowFacts facts) => (Facts & facts) != 0;

    /// <summary>Adds facts. With its own key, the row's id no longer identifies an object either.</summary>
    public ReadRow With(RowFacts facts) =>
        facts.HasFlag(RowFacts.OwnKey)
            ? this with
            {
                Facts = Facts | facts,
                Key = OwnKey,
                AlternateKey = null,
                Work = Work! with { Id = null },
            }
            : this with
            {
                Facts = Facts | facts,
            };

    /// <summary>The same row with its times read in another zone.</summary>
    public ReadRow In(TimeZoneInfo zone)
    {
        var shift = Work!.End.In(zone) - Work.End.In(Zone);
        var time = (Time.Begin + shift, Time.End + shift);
        if (!Work.HasOnlyDate && new WorkTimeline(zone, time.Item2).Place(Work, zone, out var placed) is null)
            time = placed;
        return this with { Zone = zone, Time = time, WrittenStart = Work.Start?.In(zone) };
    }

    /// <summary>The events that carry the row's hours and objects.</summary>
    public IEnumerable<ImportedEvent> WorkEvents(ImportSession session) =>
        Events(session).Where(e => e.Type != EventType.TaskStatus);

    public IEnumerable<ImportedEvent> Events(ImportSession session) =>
        RowEvents
            .Create(this, session.SystemUser)
            .Select(e =>
                e with
                {
                    At = DayEnd.KeepBefore(this, Place?.Move(e.At) ?? e.At),
                    Location = Source.Location,
                    MayHavePseudonym = Plan is null,
                    IsKnown = Has(RowFacts.Frozen) && e.Type != EventType.TaskStatus,
                    AlternateKey = AlternateKey is null ? null : AlternateKey + e.SourceKey[Key.Length..],
                }
            );

    /// <summary>The event ids to look up. If the row was imported, at least one of them is stored.</summary>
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
