using System.Text.Json.Serialization;

namespace Pipeline.Operations.Keys;

/// <param name="Id">The public part of the key.</param>
/// <param name="Tenant">Null for all tenants.</param>
/// <param name="Key">The secret. It is returned only once, when the key is created.</param>
/// <param name="State">active, expired, revoked, or invited for an open invitation.</param>
sealed record KeyResponse(
    string Id,
    string Name,
    string Role,
    string? Tenant,
    string? UserId,
    string? ProjectId,
    string MadeBy,
    DateTime MadeAt,
    DateTime? ExpiresAt,
    DateTime? LastUsedAt,
    string? Key,
    string State
)
{
    /// <summary>The projects of an invited client.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ProjectIds { get; init; }

    /// <summary>Set if a new key's user id may be mistyped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }
}

sealed record KeyList(IReadOnlyList<KeyResponse> Keys);

/// <summary>Lists, creates, rotates and revokes API keys.</summary>
static class KeyEndpoints
{
    public static IServiceCollection AddKeys(this IServiceCollection services) => services.AddOnQueryPool<KeyStore>();

    public static void MapKeys(this IEndpointRouteBuilder operations)
    {
        operations
            .MapLazyGet("keys", ListAsync)
            .WithName("ListKeys")
            .WithSummary("List API keys, newest first, without their secrets")
            .Produces<KeyList>()
            .ProducesProblems(401, 403, 503);
        operations
            .MapLazyPost("keys", AddAsync)
            .WithName("AddKey")
            .WithSummary("Create an API key; only this response contains its secret")
            .Produces<KeyResponse>(201)
            .ProducesProblems(400, 401, 403, 503);
        operations
            .MapLazyPost("keys/{id}/rotation", RotateAsync)
            .WithName("RotateKey")
            .WithSummary("Replace an API key; the old one stays valid during an overlap")
            .Produces<KeyResponse>(201)
            .ProducesProblems(400, 401, 403, 404, 503);
        operations
            .MapLazyDelete("keys/{id}", RevokeAsync)
            .WithName("RevokeKey")
            .WithSummary("Revoke an API key; all hosts reject it within seconds")
            .Produces<KeyResponse>()
            .ProducesProblems(401, 403, 404, 503);
    }

    static async Task<JsonHttpResult<KeyList>> ListAsync(HttpContext http, KeyStore keys)
    {
        var stored = await keys.ListAsync(http.Caller().Shows, http.RequestAborted);
        return TypedResults.Json(new KeyList([.. stored.Select(key => ToResponse(key))]), ApiJson.Options);
    }

    static async Task<Results<JsonHttpResult<KeyResponse>, Problem>> AddAsync(
        [AsParameters] KeyQuery query,
        HttpContext http,
        KeyStore keys,
        KeyWatch watch,
        IPeopleDirectory people,
        TimeProvider clock
    )
    {
        var secret = NewKeyText.Make();
        if (query.TryCreate(http.Caller(), secret, clock, out var key) is { } problem)
            return problem;
        var warning = key is { Tenant: { } tenant, UserId: { } user }
            ? await people.CheckUserAsync(tenant, user, http.RequestAborted)
            : null;
        return await CreatedAsync(http, await keys.AddAsync(key, http.RequestAborted), secret, watch, warning);
    }

    static async Task<Results<JsonHttpResult<KeyResponse>, Problem>> RotateAsync(
        string id,
        [FromQuery(Name = "overlap_hours"), Range(0, 24 * 90)]
        [Description("How many hours the old key stays valid. Default 24.")]
            int? overlapHours,
        HttpContext http,
        KeyStore keys,
        KeyWatch watch
    )
    {
        if (await AuthorizeAsync(http, keys, id) is { } problem)
            return problem;
        var (secret, overlap) = (NewKeyText.Make(), TimeSpan.FromHours(overlapHours ?? 24));
        var key = await keys.RotateAsync(id, (secret.Id, secret.Hash), overlap, http.Caller(), http.RequestAborted);
        return key is null ? NotFound() : await CreatedAsync(http, key, secret, watch);
    }

    static async Task<Results<JsonHttpResult<KeyResponse>, Problem>> RevokeAsync(
        string id,
        HttpContext http,
        KeyStore keys,
        KeyWatch watch
    )
    {
        if (await AuthorizeAsync(http, keys, id) is { } problem)
            return problem;
        if (await keys.RevokeAsync(id, http.RequestAborted) is not { } revoked)
            return NotFound();
        await watch.TryReadAsync();
        return TypedResults.Json(ToResponse(revoked), ApiJson.Options);
    }

    /// <summary>Keys of other tenants look like missing keys, and a caller can't change a more powerful key.</summary>
    static async Task<Problem?> AuthorizeAsync(HttpContext http, KeyStore keys, string id)
    {
        var caller = http.Caller();
        if ((await keys.ListAsync(caller.Tenant, http.RequestAborted)).Find(k => k.Id == id) is not { } key)
            return NotFound();
        // A role of a later release may have any scope.
        var scopes = Rights.TryRead(key.Role, out var known) ? known : Rights.All;
        return caller.Covers(new Caller(key.Name, scopes, key.Tenant, key.UserId, key.ProjectId))
            ? null
            : new Problem(403, "more_than_own", "You cannot change a key with scopes that your own key lacks.");
    }

    static async Task<JsonHttpResult<KeyResponse>> CreatedAsync(
        HttpContext http,
        StoredKey key,
        NewKeyText secret,
        KeyWatch watch,
        string? warning = null
    )
    {
        // The id links this entry to the changes that the key makes later.
        AuditBody.Record(http, $$"""{"id":"{{key.Id}}"}""");
        // Reload now, so this host accepts the key as soon as the caller has it.
        await watch.TryReadAsync();
        return TypedResults.Json(
            ToResponse(key, secret.Text) with
            {
                Warning = warning,
            },
            ApiJson.Options,
            statusCode: StatusCodes.Status201Created
        );
    }

    static Problem NotFound() => new(404, "no_such_key", "No active key has this id.");

    static KeyResponse ToResponse(StoredKey key, string? secret = null) =>
        new(
            key.Id,
            key.Name,
            key.Role,
            key.Tenant,
            key.UserId,
            key.ProjectId,
            key.MadeBy,
            key.MadeAt,
            key.ExpiresAt,
            key.LastUsedAt,
            secret,
            key.State
        )
        {
            ProjectIds = key.ProjectIds,
        };
}
