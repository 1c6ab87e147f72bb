namespace Pipeline.Hosting.Access;

/// <summary>Translates the role claim of a token into scopes. Unknown roles are ignored.</summary>
sealed class TokenRoles(AuthOptions options)
{
    /// <summary>
    /// The roles that work without <c>JwtRoleMap</c>. Newer roles and scopes must be mapped, because an issuer may
    /// already have an unrelated group named "lead".
    /// </summary>
    static readonly HashSet<string> OriginalRoles = new(
        ["producer", "reader", "analyst", "operator", "admin"],
        StringComparer.OrdinalIgnoreCase
    );

    readonly ILookup<string, Scope> _map = options
        .JwtRoleMap.Select(entry => ParseMapping(entry)!.Value)
        .ToLookup(mapping => mapping.Value, mapping => mapping.Scopes, StringComparer.Ordinal);

    /// <summary>Parses <c>VALUE=ROLE</c>. The value can contain <c>=</c>, as LDAP group names do.</summary>
    public static (string Value, Scope Scopes)? ParseMapping(string? entry) =>
        entry?.LastIndexOf('=') is int separator and > 0 && Rights.TryRead(entry[(separator + 1)..], out var scopes)
            ? (entry[..separator], scopes)
            : null;

    public Scope GetScopes(JsonElement claim) =>
        Rights.ExpandAdminScopes(Union(ReadRoles(claim).Select(GetRoleScopes)));

    public bool IsUnbound(JsonElement claim) => ReadRoles(claim).Any(options.JwtUnboundRoles.Contains);

    IEnumerable<string> ReadRoles(JsonElement claim) =>
        claim.ValueKind switch
        {
            JsonValueKind.Array => claim
                .EnumerateArray()
                .Where(role => role.ValueKind == JsonValueKind.String)
                .Select(role => role.GetString()!),
            JsonValueKind.String => Split(claim.GetString()!),
            _ => [],
        };

    string[] Split(string text) =>
        _map.Count == 0 && IsListOfBuiltInRoles(text) ? text.Split([',', ' '])
        // OAuth separates scopes with spaces (RFC 6749, section 3.3).
        : options.JwtRoleClaim is "scope" or "scp" ? text.Split(' ')
        : [text];

    static bool IsListOfBuiltInRoles(string text) =>
        text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries)
            .All(word => GetBuiltInRoleScopes(word) != Scope.None)
        && !text.Split(',', StringSplitOptions.TrimEntries).Any(IsMultiWordName);

    /// <summary>
    /// Detects a single name such as "Operations Admin", whose words happen to be built-in scopes and roles. In
    /// contrast, "Reader Analyst" is a list of two roles.
    /// </summary>
    static bool IsMultiWordName(string text) =>
        text.Contains(' ')
        && text.Any(char.IsUpper)
        && !text.Split(' ', StringSplitOptions.RemoveEmptyEntries).All(OriginalRoles.Contains);

    /// <summary>
    /// A role map disables the built-in names, because the issuer's "admin" may belong to another application.
    /// </summary>
    Scope GetRoleScopes(string role) => _map.Count > 0 ? Union(_map[role]) : GetBuiltInRoleScopes(role);

    static Scope GetBuiltInRoleScopes(string role) =>
        !role.AsSpan().ContainsAny(',', ' ')
        && (OriginalRoles.Contains(role) || !Rights.Roles.ContainsKey(role))
        && Rights.TryRead(role, out var scopes)
            ? scopes & Rights.OriginalScopes
            : Scope.None;

    static Scope Union(IEnumerable<Scope> all) => all.Aggregate(Scope.None, (union, scopes) => union | scopes);
}
