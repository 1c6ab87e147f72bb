namespace Pipeline.Features.People.Team;

/// <summary>The parameter that limits a report to the people of one team or vendor.</summary>
sealed class TeamFilter
{
    [FromQuery(Name = "team"), Description("Include only the people who are now in this team or vendor.")]
    public string? Name { get; init; }

    [FromServices]
    public required PeopleStore Store { get; init; }

    public required HttpContext Http { get; init; }

    internal static Problem? CheckName(string name) =>
        IdRules.IsValid(IdText.Normal(name))
            ? null
            : Problem.InvalidParameter("team", "must have 1 to 128 characters and no control characters.");

    internal Problem? Check(MetricsQuery query) =>
        Name is null ? null
        : query.UserId is not null ? Problem.InvalidParameter("team", "can't be combined with user_id.")
        : CheckName(Name);

    internal async Task<MetricsQuery> ApplyAsync(MetricsQuery query)
    {
        if (Name is null)
            return query;
        var ids = await Store.ReadIdsOfTeamAsync(query.Tenant, IdText.Normal(Name), Http.RequestAborted);
        return query with { Users = ids };
    }
}
