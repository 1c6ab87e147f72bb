using Pipeline.Features.People.Names;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.People.Team;

/// <summary>People's names and teams, and whether they are archived.</summary>
static class ProfileEndpoints
{
    const int PageDefault = 500;
    const string Example = """{"user_name":"Ada","team":"Vendor A","archived":false}""";

    public static void Map(IEndpointRouteBuilder team)
    {
        team.MapLazyGet("people", ListAsync)
            .WithName("GetPersonProfiles")
            .WithSummary("List all people with their ids and teams, including archived ones")
            .Produces<PersonProfiles>()
            .ProducesProblems(400, 503);
        team.MapLazyGet("people/{user_id}", ([AsParameters] PersonRoute route) => route.RespondAsync())
            .WithName("GetPersonProfile")
            .WithSummary("Get a person's name, team and ids, by any of those ids")
            .Produces<PersonProfile>()
            .ProducesProblems(400, 404, 503);
        team.MapLazyPut("people/{user_id}", PutAsync)
            .WithName("SetPersonProfile")
            .WithSummary("Rename, archive or restore a person, or set their team")
            .Accepts<ProfileChange>("application/json")
            .Produces<PersonProfile>()
            .ProducesProblems(400, 404, 409, 413, 415, 503);
        team.MapLazyGet("teams", TeamsAsync)
            .WithName("GetTeamNames")
            .WithSummary("List the teams and vendors that people belong to")
            .Needs(Scope.Figures)
            .ConfinedBy("project_id")
            .Produces<TeamNames>()
            .ProducesProblems(400, 503);
    }

    static async Task<JsonHttpResult<PersonProfiles>> ListAsync(
        [Range(1, 5000), Description("The page size, 1 to 5000. Default 500.")] int? limit,
        [Description("The next_cursor of the previous page.")] Cursor<MemberKey>? cursor,
        HttpContext http,
        PeopleStore people
    )
    {
        var size = limit ?? PageDefault;
        var found = await people.ListAsync(http.Tenant(), cursor?.After.Id, size + 1, http.RequestAborted);
        var (page, next) = Pager.Page(found, size, person => new MemberKey(person.UserId));
        return TypedResults.Json(new PersonProfiles(page, next), ApiJson.Options);
    }

    static async Task<Results<JsonHttpResult<PersonProfile>, Problem>> PutAsync(
        [AsParameters] PersonRoute route,
        HttpContext http,
        NameStore names,
        Pseudonyms pseudonyms
    )
    {
        var (change, unreadable) = await JsonBody.ReadAsync<ProfileChange>(http, Example);
        if (unreadable is not null)
            return unreadable;
        var (name, team) = (change.UserName?.Trim(), change.Team is null ? null : IdText.Normal(change.Team.Trim()));
        if (name is { Length: > 0 } && CheckName(name, pseudonyms) is { } invalidName)
            return invalidName;
        if (team is { Length: > 0 } && TeamFilter.CheckName(team) is { } invalidTeam)
            return invalidTeam;
        var (_, person, unknown) = await route.FindAsync();
        if (unknown is not null)
            return unknown;

        if (name is not null)
            await names.SetAsync(
                http.Tenant(),
                [new(NamedKind.User, person.UserId, name.Length == 0 ? null : name)],
                http.RequestAborted
            );
        if (team is not null || change.Archived is not null)
            await route.Store.SetAsync(http.Tenant(), person.UserId, team, change.Archived, http.RequestAborted);
        // A team can be named after a person.
        var redacted = new ProfileChange(name is null ? null : "...", team is null ? null : "...", change.Archived);
        AuditBody.RecordJson(http, redacted);
        return await route.RespondAsync();
    }

    static Problem? CheckName(string name, Pseudonyms pseudonyms)
    {
        if (pseudonyms.IsEnabled)
            return new Problem(409, "names_not_stored", "Pseudonyms are on, so Pipeline doesn't store people's names.");
        return DisplayName.Clean(name) == name
            ? null
            : Problem.InvalidParameter(
                "user_name",
                $"must have at most {DisplayName.MaxLength} characters and no control characters."
            );
    }

    static async Task<Results<JsonHttpResult<TeamNames>, Problem>> TeamsAsync(
        [FromQuery(Name = "project_id"), Description("Include only this project's people.")] string? projectId,
        HttpContext http,
        PeopleStore people
    )
    {
        if (IdRules.Check(projectId) is { } invalidId)
            return invalidId;
        var project = projectId is null ? null : IdText.Normal(projectId);
        var teams = await people.ReadTeamsAsync(http.Tenant(), project, http.RequestAborted);
        return TypedResults.Json(new TeamNames(teams), ApiJson.Options);
    }
}
