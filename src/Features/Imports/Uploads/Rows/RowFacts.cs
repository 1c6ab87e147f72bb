namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>What the review has found out about a row.</summary>
[Flags]
enum RowFacts
{
    None = 0,

    /// <summary>An upload has recorded it, or its events are stored.</summary>
    Stored = 1 << 0,

    /// <summary>Its events are stored, but not by a listed upload.</summary>
    Unlisted = 1 << 1,

    /// <summary>The stored events may differ from it. They stay, and it adds only the status of its task.</summary>
    Frozen = 1 << 2,

    /// <summary>Another row has its id, so it has <see cref="ReadRow.OwnKey"/>.</summary>
    OwnKey = 1 << 3,

    /// <summary>A manual entry has corrected it.</summary>
    Corrected = 1 << 4,

    /// <summary>It was held before, so there is an item of uncounted work for it.</summary>
    HasItem = 1 << 5,

    /// <summary>It was held, and a lead has dismissed it or entered the right work.</summary>
    Settled = 1 << 6,

    /// <summary>It counts although it has doubts, because it is stored or was in a replaced upload.</summary>
    Passed = 1 << 7,

    /// <summary>No lead has accepted those doubts, so the month's statement lists them.</summary>
    ListsDoubts = 1 << 8,

    /// <summary>It conflicts with stored rows, and its sender can't be asked.</summary>
    Conflicting = 1 << 9,

    /// <summary>An earlier row of the file has its id and another key, so it is left out.</summary>
    Repeated = 1 << 10,
}
