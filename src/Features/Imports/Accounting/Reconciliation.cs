namespace Pipeline.Features.Imports.Accounting;

/// <summary>Accounts for a whole file: <c>InFile</c> equals <c>Counted</c> plus the sum of <c>LeftOut</c>.</summary>
/// <param name="InFile">The work in the file's rows. A total row counts as a row without hours and objects.</param>
/// <param name="Counted">What this import adds to the timesheet.</param>
/// <param name="People">The number of people whose work counts.</param>
sealed record Reconciliation(WorkAmount InFile, WorkAmount Counted, int People, IReadOnlyList<LeftOutWork> LeftOut);

/// <param name="Rows">Rows of a table, annotations of Label Studio, or events of CVAT.</param>
sealed record WorkAmount(int Rows, double Hours, long Objects);

/// <summary>Everything that is left out for one reason.</summary>
/// <param name="Reason">A stable code.</param>
/// <param name="Detail">Why, and what to do. For rejected rows, it describes the first one.</param>
/// <param name="Rows">The rows that are left out as a whole.</param>
/// <param name="PartialRows">The counted rows that lose some of their hours or objects.</param>
/// <param name="Hours">Negative only for <c>active_time</c>, if that adds time.</param>
/// <param name="Where">Such as <c>rows 2-5, 9</c>. Empty if the entry isn't about particular rows.</param>
/// <param name="NeedsAttention">Whether someone's work may go unpaid.</param>
sealed record LeftOutWork(
    string Reason,
    string Detail,
    int Rows,
    int PartialRows,
    double Hours,
    long Objects,
    string Where,
    bool NeedsAttention
);

/// <summary>A row, or part of one, that won't count and needs attention. Unknown values are null.</summary>
/// <param name="UserId">As in the file, so it is never a pseudonym.</param>
/// <param name="Digest">A hash that identifies the row if it has no person or no hours.</param>
sealed record UncountedWork(
    string Where,
    string Reason,
    string Detail,
    string? UserId,
    string? ProjectId,
    DateTimeOffset? At,
    double? Hours,
    int? Objects,
    UInt128? Digest = null
);
