namespace Pipeline.Sinks.Postgres.Schema.Declarations;

enum TableKind
{
    /// <summary>Data that a sender reported, such as an event.</summary>
    Fact,

    /// <summary>A choice that a person made through the API. Replays preserve and apply it.</summary>
    Decision,

    /// <summary>Computed from facts and decisions.</summary>
    Derived,

    /// <summary>Pipeline's own progress, leases and measurements.</summary>
    State,
}

/// <summary>
/// Describes a table's purpose, and how erasure, backup, restore, replay and retention treat it. By default, a table
/// has no personal data, is backed up and never expires. See "Add a table" in CONTRIBUTING.md.
/// </summary>
/// <param name="FullName"><c>control.NAME</c>, or <c>revision.NAME</c> for a table that every revision has.</param>
sealed record TableDeclaration(string FullName, TableKind Kind, string Purpose)
{
    /// <summary>The columns with user ids. Erasures, their verification and restores search them.</summary>
    public UserColumn[] Users { get; init; } = [];

    /// <summary>An SQL condition for the rows whose user ids belong to tenant <c>$1</c>.</summary>
    public string TenantFilter { get; init; } = "tenant = $1";

    /// <summary>Other columns with personal data, such as names, hashes and raw events.</summary>
    public string[] PersonalData { get; init; } = [];

    /// <summary>Columns that may mention a user in anyone's rows. Erasing a whole user redacts them.</summary>
    public MentionColumn[] Mentions { get; init; } = [];

    /// <summary>Columns whose names suggest a person, but that identify nobody.</summary>
    public string[] NotPersonal { get; init; } = [];

    /// <summary>Required if the table has personal data.</summary>
    public ErasureRule? Erasure { get; init; }

    /// <summary>If false, backups contain the table's definition but not its rows.</summary>
    public bool IsBackedUp { get; init; } = true;

    /// <summary>
    /// An SQL condition. If any row matches, the database counts as in use, and a restore must not overwrite it. Use
    /// null for a table that is filled by a migration or an idle host.
    /// </summary>
    public string? InUseFilter { get; init; } = "true";

    /// <summary>Corrects outdated rows after a restore. The rule runs again if the restore is resumed.</summary>
    public TableRule? AfterRestore { get; init; }

    /// <summary>Required for a revision's table. Replays don't change tables in <c>control</c>.</summary>
    public ReplayRule? Replay { get; init; }

    /// <summary>The column that names a revision. Rows are deleted when their revision is gone.</summary>
    public string? RevisionColumn { get; init; }

    public RetentionRule? Retention { get; init; }

    public bool IsInRevision => FullName.StartsWith("revision.", StringComparison.Ordinal);

    public string Name => FullName[(FullName.IndexOf('.') + 1)..];

    /// <summary>Returns the schema-qualified name. The revision is ignored for a <c>control</c> table.</summary>
    public string NameIn(string revision) => IsInRevision ? $"{revision}.{Name}" : FullName;
}
