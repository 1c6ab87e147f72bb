namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>
/// A "reading" is the set of rules by which one release interprets tables. A row's key depends on how the row is read,
/// so the earlier readings are kept to find the rows that were stored under them. They must never change: add new rules
/// only to the current one.
/// </summary>
enum TableReading
{
    /// <summary>Release 0.1.0, also called the legacy reading.</summary>
    First,

    /// <summary>Release 0.2.0.</summary>
    Second,

    Current,
}
