namespace Pipeline.Hosting.Access;

/// <summary>Builds a caller from the claims of a validated token.</summary>
/// <remarks>
/// Reads the JSON payload, because a <c>ClaimsPrincipal</c> can't tell a string from an array with one element.
/// </remarks>
sealed class TokenClaims(AuthOptions options)
{
    readonly TokenRoles _roles = new(options);

    /// <param name="problem">Why the token is rejected or has no role.</param>
    /// <returns>Null if the token doesn't identify exactly one tenant, and one user or project where required.</returns>
    public Caller? Read(JsonElement payload, out TokenProblem? problem)
    {
        var tenant = options.JwtTenant is { Length: > 0 } fixedTenant
            ? fixedTenant
            : ReadId(FindClaim(payload, options.JwtTenantClaim));
        if (tenant is null)
        {
            problem = CreateInvalidIdProblem(options.JwtTenantClaim, "JwtTenantClaim, or set JwtTenant");
            return null;
        }
        var roles = FindClaim(payload, options.JwtRoleClaim);
        var isUnbound = _roles.IsUnbound(roles);
        // Reject a token that lacks a configured user or project claim, because it would be unrestricted.
        if (!TryReadBoundId(payload, isUnbound ? null : options.JwtUserClaim, out var user))
        {
            problem = CreateInvalidIdProblem(options.JwtUserClaim, "JwtUserClaim");
            return null;
        }
        if (!TryReadBoundId(payload, isUnbound ? null : options.JwtProjectClaim, out var project))
        {
            problem = CreateInvalidIdProblem(options.JwtProjectClaim, "JwtProjectClaim");
            return null;
        }
        var scopes = _roles.GetScopes(roles);
        problem =
            scopes != Scope.None ? null
            : roles.ValueKind == JsonValueKind.Undefined
                ? new($"It has no claim '{options.JwtRoleClaim}'. Check Pipeline:Auth:JwtRoleClaim.")
            : new(
                $"Its claim '{options.JwtRoleClaim}' grants no role. Check Pipeline:Auth:JwtRoleMap.",
                roles.GetRawText()
            );
        var name = ReadId(FindClaim(payload, options.JwtNameClaim))
            ?? ReadId(FindClaim(payload, "sub"))
            ?? "a token without a subject";
        return new Caller(name, scopes, tenant == "*" ? null : tenant, user, project);
    }

    /// <summary>
    /// Validates an id. Surrounding spaces are invalid, because engines receive the tenant in an HTTP header, which
    /// would drop them.
    /// </summary>
    public static bool IsValidId(string text) =>
        text.Length is > 0 and <= 256 && text == text.Trim() && !text.Any(char.IsControl);

    static TokenProblem CreateInvalidIdProblem(string? claim, string setting) =>
        new($"Its claim '{claim}' is missing or doesn't hold exactly one valid id. Check Pipeline:Auth:{setting}.");

    static bool TryReadBoundId(JsonElement payload, string? claim, out string? id)
    {
        id = claim is not null && ReadId(FindClaim(payload, claim)) is { } text ? IdText.Normal(text) : null;
        return claim is null || id is not null;
    }

    static string? ReadId(JsonElement claim) =>
        claim.ValueKind switch
        {
            JsonValueKind.String when claim.GetString() is { } text && IsValidId(text) => text,
            JsonValueKind.Number => claim.GetRawText(),
            JsonValueKind.Array when claim.GetArrayLength() == 1 => ReadId(claim[0]),
            _ => null,
        };

    /// <summary>
    /// Follows a path such as <c>realm_access.roles</c>. Names can contain dots too (URLs, client ids), so the longest
    /// name is tried first.
    /// </summary>
    static JsonElement FindClaim(JsonElement parent, string path)
    {
        if (parent.ValueKind != JsonValueKind.Object)
            return default;
        if (parent.TryGetProperty(path, out var claim))
            return claim;
        for (var dot = path.LastIndexOf('.'); dot > 0; dot = path.LastIndexOf('.', dot - 1))
            if (
                parent.TryGetProperty(path[..dot], out var child)
                && FindClaim(child, path[(dot + 1)..]) is { ValueKind: not JsonValueKind.Undefined } nested
            )
                return nested;
        return default;
    }
}
