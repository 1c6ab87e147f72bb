namespace Pipeline.Features.Imports.Uploads.Earlier;

/// <param name="IsTruncated">Whether there is more. Choose a person or a shorter time to see it.</param>
sealed record EarlierList(IReadOnlyList<EarlierDay> Days, bool IsTruncated);

/// <summary>One person's imported work on one day that belongs to no listed upload.</summary>
/// <param name="Hours">The sum of the durations, including overlaps and outliers.</param>
sealed record EarlierDay(string Source, string UserId, DateOnly Date, double Hours, long Objects, long Events);

/// <param name="From">A date, or an RFC 3339 time.</param>
/// <param name="To">A date, which is included, or an RFC 3339 time, which isn't.</param>
/// <param name="UserId">Null for everyone.</param>
sealed record EarlierUndoRequest(string? Source, string? From, string? To, string? UserId = null, string? Tz = null);

/// <param name="State"><c>undone</c>, or <c>undoing</c> if it continues in the background.</param>
sealed record EarlierUndo(string State, long EventsRemoved);
