using Pipeline.Features.Pay.Statements;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>A row as it is read. It has work, an error, or a reason to be ignored.</summary>
sealed record ReadRow(TableRow Source)
{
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
