namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>The values in a row, even if it is rejected or ignored. A missing or unreadable value is null.</summary>
/// <param name="Date">The day on which the work started, as the table writes it.</param>
/// <param name="Hours">The duration, or else the time from start to end, without a deducted break.</param>
sealed record StatedWork(string? UserId, string? ProjectId, DateOnly? Date, double? Hours, int? Objects)
{
    public static readonly StatedWork Nothing = new(null, null, null, null, null);
}
