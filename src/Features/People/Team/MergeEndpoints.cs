namespace Pipeline.Features.People.Team;

/// <param name="Into">Any id of the person whose name, team and rates are kept.</param>
sealed record MergeRequest(string Into);

/// <param name="IsTruncated">Whether there are more. They appear as these are merged.</param>
sealed record MergeSuggestions(IReadOnlyList<MergeSuggestion> Suggestions, bool IsTruncated);

/// <summary>Makes several ids one person.</summary>
static class MergeEndpoints
{
    const int SuggestionsMax = 200,
        ComparedPeopleMax = 50_000;

    public static void Map(IEndpointRouteBuilder team)
    {
        var guard = team.ServiceProvider.GetRequiredService<IMergeGuard>();
        team.MapLazyPut("merges/{user_id}", MergeAsync)
            .WithName("MergePerson")
            .AddEndpointFilter(guard)
            .WithSummary("Merge an id into another person, so that reports show them as one")
            .Accepts<MergeRequest>("application/json")
            .Produces<PersonProfile>()
            .ProducesProblems(400, 404, 409, 413, 415, 503);
        team.MapLazyDelete("merges/{user_id}", UndoAsync)
            .WithName("UndoMerge")
            .AddEndpointFilter(guard)
            .WithSummary("Make a merged id a person of its own again")
            .Produces<PersonProfile>()
            .ProducesProblems(400, 404, 409, 503);
        team.MapLazyGet("suggestions", SuggestAsync)
            .WithName("GetMergeSuggestions")
            .WithSummary("List people with similar names, who may be the same person")
            .Produces<MergeSuggestions>()
            .ProducesProblems(400, 503);
    }

    static async Task<Results<JsonHttpResult<PersonProfile>, Problem>> MergeAsync(
        [AsParameters] PersonRoute route,
        HttpContext http,
        MergeStore merges
    )
    {
        var (request, unreadable) = await JsonBody.ReadAsync<MergeRequest>(http, """{"into":"ada"}""");
        if (unreadable is not null)
            return unreadable;
        var (user, into) = (await route.FindAsync(), await route.FindAsync(request.Into));
        if ((user.Problem ?? into.Problem) is { } unknown)
            return unknown;
        http.Features.Set(new AuditOtherUser(request.Into));
        if (await merges.MergeAsync(http.Tenant(), user.Id, into.Id, http.RequestAborted) is { } conflict)
            return conflict;
        return await route.RespondAsync();
    }

    static async Task<Results<JsonHttpResult<PersonProfile>, Problem>> UndoAsync(
        [AsParameters] PersonRoute route,
        HttpContext http,
        MergeStore merges
    )
    {
        var (id, _, unknown) = await route.FindAsync();
        if (unknown is not null)
            return unknown;
        await merges.UndoAsync(http.Tenant(), id, http.RequestAborted);
        return await route.RespondAsync();
    }

    static async Task<JsonHttpResult<MergeSuggestions>> SuggestAsync(HttpContext http, PeopleStore people)
    {
        var everyone = await people.ListAsync(http.Tenant(), null, ComparedPeopleMax, http.RequestAborted);
        var tables = await people.ReadTablesAsync(http.Tenant(), http.RequestAborted);
        var found = SimilarNames.Find(everyone, tables).Take(SuggestionsMax + 1).ToList();
        return TypedResults.Json(
            new MergeSuggestions([.. found.Take(SuggestionsMax)], found.Count > SuggestionsMax),
            ApiJson.Options
        );
    }
}
