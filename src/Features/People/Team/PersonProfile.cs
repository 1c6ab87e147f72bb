namespace Pipeline.Features.People.Team;

/// <param name="UserId">The kept id.</param>
/// <param name="Team">The team or vendor.</param>
/// <param name="MergedIds">The person's other ids.</param>
sealed record PersonProfile(
    string UserId,
    string? UserName,
    string? Team,
    bool Archived,
    IReadOnlyList<MergedId> MergedIds
);

/// <param name="UserName">The id's own name, which applies again if the merge is undone.</param>
/// <param name="MergedInto">The id that it was merged into, which may itself be merged.</param>
sealed record MergedId(string UserId, string? UserName, string? MergedInto);

/// <param name="NextCursor">Pass it as <c>cursor</c> to get the next page; null on the last page.</param>
sealed record PersonProfiles(IReadOnlyList<PersonProfile> People, string? NextCursor);

/// <summary>A property that is missing or null stays as it is. An empty text removes the name or the team.</summary>
sealed record ProfileChange(string? UserName = null, string? Team = null, bool? Archived = null);

sealed record TeamNames(IReadOnlyList<string> Teams);
