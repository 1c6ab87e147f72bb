using System.Text.Json.Serialization;
using Pipeline.Features.People.Names;
using Pipeline.Features.People.Team;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Statistics.Workloads;

/// <param name="Projects">The number of projects in which the user has events.</param>
/// <param name="LastActivityTimeUnknown">Whether the last activity is from a table row with only a date.</param>
sealed record KnownUser(
    string UserId,
    string? UserName,
    long Projects,
    DateTime? LastActivity,
    bool LastActivityTimeUnknown
)
{
    /// <summary>Omitted if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Archived { get; init; }
}

/// <param name="NextCursor">Pass it as <c>cursor</c> to get the next page; null on the last page.</param>
sealed record KnownUsers(IReadOnlyList<KnownUser> Users, string? NextCursor);

/// <param name="Users">The number of users with events in the project.</param>
/// <param name="LastActivityTimeUnknown">Whether the last activity is from a table row with only a date.</param>
sealed record KnownProject(
    string ProjectId,
    string? ProjectName,
    long Users,
    DateTime? LastActivity,
    bool LastActivityTimeUnknown
)
{
    /// <summary>Omitted if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Archived { get; init; }
}

/// <inheritdoc cref="KnownUsers"/>
sealed record KnownProjects(IReadOnlyList<KnownProject> Projects, string? NextCursor);

/// <summary>The parameters of a list of users or projects.</summary>
sealed class DirectoryQuery
{
    [FromQuery(Name = "search"), Description("Part of the id or the name. Case-insensitive.")]
    public string? Search { get; init; }

    [FromQuery(Name = "limit"), Range(1, 500), Description("The page size, 1 to 500. Default 50.")]
    public int? Limit { get; init; }

    [FromQuery(Name = "cursor"), Description("The next_cursor of the previous page.")]
    public Cursor<MemberKey>? Cursor { get; init; }

    [FromServices]
    public required Pseudonyms Pseudonyms { get; init; }

    public required HttpContext Http { get; init; }

    /// <param name="within">The project whose users are listed, or the user whose projects are listed.</param>
    internal async Task<(IReadOnlyList<DirectoryEntry> Rows, string? NextCursor)> ReadPageAsync(
        DirectoryReader directory,
        NamedKind kind,
        string? within
    )
    {
        var (isUsers, caller, limit) = (kind == NamedKind.User, Http.Caller(), Limit ?? 50);
        var search = string.IsNullOrWhiteSpace(Search) ? null : Search.Trim();
        // A search for a user's id also finds that user's pseudonym.
        var pseudonym = isUsers ? Pseudonyms.AlternateId(Http.Tenant(), search) : null;
        var rows = await directory.ReadAsync(
            Http.Tenant(),
            kind,
            search,
            within is null ? null
                : isUsers ? [IdText.Normal(within)]
                : Http.PersonQuery(IdText.Normal(within)).UserIds,
            Cursor?.After.Id,
            limit + 1,
            Http.RequestAborted,
            searchedId: pseudonym,
            onlyId: isUsers ? null : caller.ProjectId,
            Http.People()
        );
        // A bound caller must not learn how many other projects a user has, or how many other users a project has.
        if ((isUsers ? caller.ProjectId : caller.UserId) is not null)
            rows = [.. rows.Select(entry => entry with { Others = 1 })];
        return Pager.Page(rows, limit, entry => new MemberKey(entry.Id));
    }
}

/// <summary>Lists users and projects.</summary>
static class DirectoryEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapLazyGet("users", UsersAsync)
            .WithName("GetUsers")
            .WithMetadata(new NeedsArchive())
            .ConfinedBy("project_id")
            .WithSummary("List all users who have events, with their last activity")
            .AsReport<KnownUsers>();
        api.MapLazyGet("projects", ProjectsAsync)
            .WithName("GetProjects")
            .WithMetadata(new NeedsArchive())
            .ConfinedBy("user_id")
            .WithMetadata(new FiltersByCaller("project_id"))
            .WithSummary("List all projects that have events, with their last activity")
            .AsReport<KnownProjects>();
    }

    static async Task<Results<JsonHttpResult<KnownUsers>, Problem>> UsersAsync(
        [AsParameters] DirectoryQuery parameters,
        [FromQuery(Name = "project_id"), Description("Include only the users of this project.")] string? projectId,
        DirectoryReader directory
    )
    {
        if (IdRules.Check(projectId) is { } invalidId)
            return invalidId;
        var (page, next) = await parameters.ReadPageAsync(directory, NamedKind.User, projectId);
        var users = page.Select(e => new KnownUser(e.Id, e.Name, e.Others, e.LastActivity, e.TimeUnknown)
        {
            Archived = parameters.Http.Archive().UserIds.Contains(e.Id),
        });
        return TypedResults.Json(new KnownUsers([.. users], next), ApiJson.Options);
    }

    static async Task<Results<JsonHttpResult<KnownProjects>, Problem>> ProjectsAsync(
        [AsParameters] DirectoryQuery parameters,
        [FromQuery(Name = "user_id"), Description("Include only the projects of this user.")] string? userId,
        DirectoryReader directory
    )
    {
        if (IdRules.Check(userId) is { } invalidId)
            return invalidId;
        var (page, next) = await parameters.ReadPageAsync(directory, NamedKind.Project, userId);
        var projects = page.Select(e => new KnownProject(e.Id, e.Name, e.Others, e.LastActivity, e.TimeUnknown)
        {
            Archived = parameters.Http.Archive().ProjectIds.Contains(e.Id),
        });
        return TypedResults.Json(new KnownProjects([.. projects], next), ApiJson.Options);
    }
}
