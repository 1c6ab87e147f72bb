using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Api;

namespace Pipeline.Features.Imports.Uploads.Entries;

/// <param name="IsTruncated">Whether there are more. Choose a person or a shorter time to see them.</param>
sealed record EntryList(IReadOnlyList<ImportEntry> Entries, bool IsTruncated);

/// <summary>A row of an uploaded table, or a manual entry.</summary>
/// <param name="ImportId">The first upload that has it.</param>
/// <param name="Reason">Why a manual entry was made.</param>
/// <param name="StartsAt">A placeholder if the row has only a date.</param>
sealed record ImportEntry(
    Guid Id,
    Guid ImportId,
    string Source,
    string? File,
    string Where,
    string? Reason,
    string UserId,
    string ProjectId,
    DateOnly Date,
    double Hours,
    int Objects,
    DateTime StartsAt,
    bool HasTimes
);

sealed record PersonHours(string? UserId, double? Hours, int? Objects = null);

/// <summary>Hours that are entered by hand.</summary>
/// <param name="Hours">The hours worked. With <paramref name="Replaces"/>, 0 removes that row.</param>
/// <param name="Objects">Default: those of the replaced row, or 0.</param>
/// <param name="TimeZone">The zone of the date. Default: that of the replaced row, or else the team's.</param>
/// <param name="Replaces">The id of the entry that this one corrects.</param>
/// <param name="Resolves">The id of the uncounted work that this entry makes up for.</param>
/// <param name="Id">Any new UUID. If the request is repeated with it, the first entry is returned.</param>
/// <param name="People">
/// With <paramref name="Resolves"/>, several people who each get an entry, instead of the user, hours and objects.
/// </param>
sealed record NewEntry(
    string? UserId,
    string? ProjectId,
    DateOnly? Date,
    double? Hours,
    string? Reason,
    int? Objects = null,
    string? TimeZone = null,
    Guid? Replaces = null,
    Guid? Resolves = null,
    Guid? Id = null,
    IReadOnlyList<PersonHours>? People = null
)
{
    const int ReasonCharactersMax = 500,
        PeopleMax = 100;

    /// <summary>One entry for each person.</summary>
    internal IEnumerable<NewEntry> Split() =>
        People?.Select(p => this with { UserId = p?.UserId, Hours = p?.Hours, Objects = p?.Objects, People = null })
        ?? [this];

    internal Problem? Validate()
    {
        if (People is not null)
            return
                this is { People.Count: > 0 and <= PeopleMax, Resolves: not null, Replaces: null }
                && People.DistinctBy(p => IdText.Normal(p?.UserId?.Trim() ?? "")).Count() == People.Count
                ? Split().Select(entry => entry.Validate()).FirstOrDefault(problem => problem is not null)
                : Problem.InvalidParameter(
                    "people",
                    $"must have 1 to {PeopleMax} different people, and needs resolves."
                );
        var hoursMax = WorkTimeline.DurationMax.TotalHours;
        if (Date?.Year is not (>= 2001 and < 9999))
            return Problem.InvalidParameter("date", "must be a day from 2001 on, such as 2026-11-03.");
        if (!(Hours >= 0 && Hours <= hoursMax))
            return Problem.InvalidParameter("hours", $"must be a number from 0 to {hoursMax}.");
        if (Objects is < 0 or > RowEvents.ObjectsMax)
            return Problem.InvalidParameter("objects", $"must be a whole number from 0 to {RowEvents.ObjectsMax}.");
        if (Milliseconds == 0 && Objects is null or 0 && Replaces is null)
            return Problem.InvalidParameter(
                "hours",
                "must be more than 0, unless the entry has objects or replaces one."
            );
        if (Reason?.Trim() is not { Length: > 0 and <= ReasonCharactersMax } reason || reason.Any(char.IsControl))
            return Problem.InvalidParameter("reason", $"must be one line of 1 to {ReasonCharactersMax} characters.");
        return WorkQuery.CheckId("user_id", UserId?.Trim() ?? "")
            ?? WorkQuery.CheckId("project_id", ProjectId?.Trim() ?? "")
            ?? WorkQuery.ReadZone("time_zone", TimeZone, out _);
    }

    internal double Milliseconds => Math.Round(Hours!.Value * TimeSpan.MillisecondsPerHour);
}
