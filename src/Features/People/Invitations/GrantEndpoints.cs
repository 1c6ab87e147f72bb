using Pipeline.Operations.Keys;

namespace Pipeline.Features.People.Invitations;

/// <summary>An open invitation or an active key of an annotator or a client.</summary>
/// <param name="State">invited or active.</param>
/// <param name="UserId">Null for a client.</param>
/// <param name="PersonId">The id that user_id is merged into, or else user_id.</param>
/// <param name="ExpiresAt">When the link or the key expires. Null for never.</param>
sealed record Grant(
    string Id,
    string State,
    string Name,
    string? UserId,
    string? PersonId,
    IReadOnlyList<string> ProjectIds,
    string MadeBy,
    DateTime MadeAt,
    DateTime? ExpiresAt,
    DateTime? LastUsedAt
)
{
    public static Grant Of(StoredKey key, PersonMap people) =>
        new(
            key.Id,
            key.State,
            key.Name,
            key.UserId,
            key.UserId is null ? null : people.PersonOf(key.UserId),
            key.ProjectIds ?? (key.ProjectId is null ? [] : [key.ProjectId]),
            key.MadeBy,
            key.MadeAt,
            key.ExpiresAt,
            key.LastUsedAt
        );
}

sealed record GrantList(IReadOnlyList<Grant> Grants);

/// <param name="Secret">Returned only once. The link is /console/invitation#SECRET.</param>
sealed record Invitation(Grant Grant, string Secret);

/// <param name="Name">Who the client is, such as a company. The client sees it too.</param>
sealed record NewClient(string Name, string[] ProjectIds);

/// <summary>Lets a lead invite annotators and clients, and list and revoke their access.</summary>
static class GrantEndpoints
{
    /// <summary>Every host keeps all keys in memory.</summary>
    const int GrantsMax = 5000;

    const int ProjectsMax = 100,
        BodyBytesMax = 128 * 1024;

    const string Days = "The number of days until the link expires, 1 to 30. Default 7.";

    public static void MapGrants(this IEndpointRouteBuilder audited)
    {
        var leads = audited.MapGroup("").Needs(Scope.Team);
        leads
            .MapLazyGet("access", ListAsync)
            .WithName("ListGrants")
            .WithSummary("List the open invitations and active keys of annotators and clients, newest first")
            .Produces<GrantList>()
            .ProducesProblems(400, 503);
        leads
            .MapLazyPost("access/annotators", InviteAnnotatorAsync)
            .WithName("InviteAnnotator")
            .WithSummary("Invite a person to see their own work and pay")
            // The caller could redeem the link and read the person's statement.
            .Needs(Scope.Team | Scope.Pay)
            .Produces<Invitation>(201)
            .ProducesProblems(400, 404, 409, 503);
        leads
            .MapLazyPost("access/clients", InviteClientAsync)
            .WithName("InviteClient")
            .WithSummary("Invite a client to see the progress of some projects")
            .Accepts<NewClient>("application/json")
            .Produces<Invitation>(201)
            .ProducesProblems(400, 404, 409, 413, 415, 503);
        leads
            .MapLazyDelete("access/{id}", RevokeAsync)
            .WithName("RevokeGrant")
            .WithSummary("Revoke the invitation or key of an annotator or a client")
            .Produces(204)
            .ProducesProblems(404, 503);
    }

    static async Task<Results<JsonHttpResult<GrantList>, Problem>> ListAsync(
        [FromQuery(Name = "user_id"), Description("Include only this person, with all their ids.")] string? userId,
        HttpContext http,
        InvitationStore invitations,
        Invitees invitees
    )
    {
        if (IdRules.Check(userId) is { } invalidId)
            return invalidId;
        var keys = await invitations.ListGrantsAsync(http.Tenant(), http.RequestAborted);
        if (userId is not null)
            keys = await invitees.KeysOfAsync(http.Tenant(), userId, keys, http.RequestAborted);
        var people = await invitees.ReadPeopleAsync(http.Tenant(), http.RequestAborted);
        return TypedResults.Json(new GrantList([.. keys.Select(key => Grant.Of(key, people))]), ApiJson.Options);
    }

    static async Task<Results<JsonHttpResult<Invitation>, Problem>> InviteAnnotatorAsync(
        [FromQuery(Name = "user_id"), Description("The person to invite. Required.")] string? userId,
        [FromQuery(Name = "days"), Range(1, 30), Description(Days)] int? days,
        HttpContext http,
        InvitationStore invitations,
        Invitees invitees
    )
    {
        if (userId is null)
            return Problem.InvalidParameter("user_id", "is required.");
        if (IdRules.Check(userId) is { } invalidId)
            return invalidId;
        if (await invitees.FindUserAsync(http.Tenant(), userId, http.RequestAborted) is not { } storedId)
            return Invitees.UnknownUser(userId);
        var people = await invitees.ReadPeopleAsync(http.Tenant(), http.RequestAborted);
        return await CreateAsync(NewInvitation.ForAnnotator(storedId), days, http, invitations, people);
    }

    static async Task<Results<JsonHttpResult<Invitation>, Problem>> InviteClientAsync(
        [FromQuery(Name = "days"), Range(1, 30), Description(Days)] int? days,
        HttpContext http,
        InvitationStore invitations,
        Invitees invitees
    )
    {
        const string Example = """{"name": "Acme", "project_ids": ["atlas"]}""";
        var (client, unreadable) = await JsonBody.ReadAsync<NewClient>(http, Example, BodyBytesMax);
        if ((unreadable ?? KeyQuery.CheckName(client.Name.Trim()) ?? IdRules.Check(client.ProjectIds)) is { } problem)
            return problem;
        if (client.ProjectIds.Length is 0 or > ProjectsMax || client.ProjectIds.Any(string.IsNullOrEmpty))
            return Problem.InvalidParameter("project_ids", $"must list 1 to {ProjectsMax} project ids.");
        string[] projectIds = [.. client.ProjectIds.Select(id => IdText.Normal(id)).Distinct()];
        if (await invitees.FindUnknownProjectAsync(http.Tenant(), projectIds, http.RequestAborted) is { } unknown)
            return new Problem(
                404,
                "unknown_project",
                $"The project id '{unknown}' has no work and no plan. Check its spelling and case, or set a plan first."
            );
        var invitation = NewInvitation.ForClient(client.Name.Trim(), projectIds);
        return await CreateAsync(invitation, days, http, invitations, PersonMap.Empty);
    }

    static async Task<Results<JsonHttpResult<Invitation>, Problem>> CreateAsync(
        NewInvitation invitation,
        int? days,
        HttpContext http,
        InvitationStore invitations,
        PersonMap people
    )
    {
        if ((await invitations.ListGrantsAsync(http.Tenant(), http.RequestAborted)).Count >= GrantsMax)
            return new Problem(
                409,
                "too_many_grants",
                $"A tenant can have {GrantsMax} invitations and keys for annotators and clients. Revoke unused ones."
            );
        var (key, secret) = await invitations.CreateAsync(invitation, http.Caller(), days ?? 7, http.RequestAborted);
        AuditBody.RecordJson(
            http,
            new
            {
                key.Id,
                key.Tenant,
                key.ProjectIds,
            }
        );
        return TypedResults.Json(new Invitation(Grant.Of(key, people), secret), ApiJson.Options, statusCode: 201);
    }

    static async Task<Results<NoContent, Problem>> RevokeAsync(
        string id,
        HttpContext http,
        InvitationStore invitations,
        KeyStore keys,
        KeyWatch watch
    )
    {
        if (!(await invitations.ListGrantsAsync(http.Tenant(), http.RequestAborted)).Exists(key => key.Id == id))
            return new Problem(
                404,
                "no_such_grant",
                "No annotator or client has an open invitation or an active key with this id."
            );
        await keys.RevokeAsync(id, http.RequestAborted);
        await watch.TryReadAsync();
        return TypedResults.NoContent();
    }
}
