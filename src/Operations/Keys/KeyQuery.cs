namespace Pipeline.Operations.Keys;

/// <summary>The query parameters that describe a new key.</summary>
sealed class KeyQuery
{
    const int NameMax = 128;

    [FromQuery(Name = "name"), Description("What the key is used for. Required.")]
    public string? Name { get; init; }

    [FromQuery(Name = "role")]
    [Description(
        "A role (producer, reader, analyst, operator, lead, client or admin), or a comma-separated list of scopes "
            + "(events, figures, analyses, metrics, operations, keys, team, pay, progress). Required."
    )]
    public string? Role { get; init; }

    [FromQuery(Name = "tenant")]
    [Description("The tenant that the key can access, or * for all. Default: the tenant of this request.")]
    public string? Tenant { get; init; }

    [FromQuery(Name = "user_id"), Description("Limit the key to the statistics of this user.")]
    public string? UserId { get; init; }

    [FromQuery(Name = "project_id"), Description("Limit the key to the statistics of this project.")]
    public string? ProjectId { get; init; }

    [FromQuery(Name = "days"), Range(1, 3650), Description("The number of days until the key expires. Default: never.")]
    public int? Days { get; init; }

    internal static Problem? CheckName(string name) =>
        name.Length is 0 or > NameMax || name.Any(char.IsControl)
            ? Problem.InvalidParameter("name", $"must be 1 to {NameMax} characters long, without control characters.")
            : null;

    /// <returns>Null if the parameters are valid and the caller may create this key.</returns>
    internal Problem? TryCreate(Caller caller, NewKeyText secret, TimeProvider clock, out StoredKey key)
    {
        key = null!;
        var name = Name?.Trim() ?? "";
        if (CheckName(name) is { } invalidName)
            return invalidName;
        if (Role is null || !Rights.TryRead(Role, out var scopes))
            return Problem.InvalidParameter(
                "role",
                $"must be one of {string.Join(", ", Rights.Roles.Keys)}, "
                    + $"or a list of these scopes: {Rights.Names(Rights.All)}."
            );
        if (
            (UserId ?? ProjectId) is not null
            && scopes != Scope.Figures
            && (scopes, UserId) is not (Scope.Progress, null)
        )
            return Problem.InvalidParameter(
                "role",
                "must be reader with user_id, and reader or client with project_id."
            );
        if (scopes == Scope.Progress && ProjectId is null)
            return Problem.InvalidParameter(
                "project_id",
                "is required for a client. For several projects, create an invitation."
            );
        if (IdRules.Check(UserId, ProjectId) is { } invalidId)
            return invalidId;
        // Analysis engines receive the tenant in an HTTP header, which loses leading and trailing spaces.
        if (Tenant is { Length: 0 or > 256 } || Tenant?.Any(char.IsControl) == true || Tenant != Tenant?.Trim())
            return Problem.InvalidParameter(
                "tenant",
                "must be 1 to 256 characters long, without control characters or leading or trailing spaces."
            );
        key = new StoredKey(
            secret.Id,
            secret.Hash,
            name,
            Role.Trim().ToLowerInvariant(),
            Tenant == "*" ? null : Tenant ?? caller.ActsFor,
            UserId is null ? null : IdText.Normal(UserId),
            ProjectId is null ? null : IdText.Normal(ProjectId),
            Days is { } days ? clock.GetUtcNow().UtcDateTime.AddDays(days) : null
        )
        {
            MadeBy = caller.Name,
            HidesPay = UserId is not null && !caller.Scopes.HasFlag(Scope.Pay),
        };
        return caller.Covers(new Caller(name, scopes, key.Tenant, key.UserId, key.ProjectId))
            ? null
            : new Problem(
                403,
                "more_than_own",
                "You cannot create a key with scopes or tenants that your own key lacks."
            );
    }
}
