namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Why a row is ignored. These are the keys of <c>ignored</c> in the report.</summary>
static class IgnoredRows
{
    public const string Totals = "totals",
        TimeOff = "breaks and time off",
        NotStarted = "tasks that aren't started",
        Unfinished = "abandoned submissions",
        Headings = "headings",
        WithoutPersonAndTime = "rows without a person and a time";
}
