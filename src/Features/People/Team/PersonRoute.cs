namespace Pipeline.Features.People.Team;

/// <summary>The parameters of a route that ends with any id of a person.</summary>
sealed class PersonRoute
{
    [FromRoute(Name = "user_id")]
    public required string UserId { get; init; }

    [FromServices]
    public required StoredIds StoredIds { get; init; }

    [FromServices]
    public required PeopleStore Store { get; init; }

    public required HttpContext Http { get; init; }

    /// <param name="userId">Null for the id in the route.</param>
    /// <returns>The stored id and its person, which are valid only if there is no problem.</returns>
    internal async Task<(string Id, PersonProfile Person, Problem? Problem)> FindAsync(string? userId = null)
    {
        userId ??= Http.GetRawSegment() ?? UserId;
        if (IdRules.Check(userId) is { } invalidId)
            return (userId, null!, invalidId);
        var id = await StoredIds.ResolveAsync(Http.Tenant(), userId, Http.RequestAborted);
        if (await Store.FindAsync(Http.Tenant(), id, Http.RequestAborted) is { } person)
            return (id, person, null);
        var detail = $"No person has the id '{userId}'. A person appears when their first work is stored.";
        return (id, null!, new Problem(404, "unknown_user", detail));
    }

    /// <summary>Responds with the person's current profile.</summary>
    internal async Task<Results<JsonHttpResult<PersonProfile>, Problem>> RespondAsync()
    {
        var (_, person, problem) = await FindAsync();
        return problem is null ? TypedResults.Json(person, ApiJson.Options) : problem;
    }
}
