using System.Text.Json;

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
        entry?.LastIndexOf('=') is int at and > 0 && Rights.TryRead(entry[(at + 1)..], out var scopes)
            ? (entry[..at], scopes)
            : null;

    public Scope ScopesOf(JsonElement claim) => Rights.Complete(Union(RolesIn(claim).Select(ScopesOfRole)));

    public bool IsUnbound(JsonElement claim) => RolesIn(claim).Any(options.JwtUnboundRoles.Contains);

    IEnumerable<string> RolesIn(JsonElement claim) =>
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
        _map.Count == 0 && IsListOfOwnRoles(text) ? text.Split([',', ' '])
        // OAuth separates scopes with spaces (RFC 6749, section 3.3).
        : options.JwtRoleClaim is "scope" or "scp" ? text.Split(' ')
        : [text];

    static bool IsListOfOwnRoles(string text) =>
        text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries).All(word => ScopesOfOwnRole(word) != Scope.None)
        && !text.Split(',', StringSplitOptions.TrimEntries).Any(IsTitle);

    /// <summary>
    /// Detects a single name such as "Operations Admin", whose words happen to be built-in scopes and roles. In
    /// contrast, "Reader Analyst" is a list of two roles.
    /// </summary>
    static bool IsTitle(string text) =>
        text.Contains(' ')
        && text.Any(char.IsUpper)
        && !text.Split(' ', StringSplitOptions.RemoveEmptyEntries).All(OriginalRoles.Contains);

    /// <summary>
    /// A role map disables the built-in names, because the issuer's "admin" may belong to another application.
    /// </summary>
    Scope ScopesOfRole(string role) => _map.Count > 0 ? Union(_map[role]) : ScopesOfOwnRole(role);

    static Scope ScopesOfOwnRole(string role) =>
        !role.AsSpan().ContainsAny(',', ' ')
        && (OriginalRoles.Contains(role) || !Rights.Roles.ContainsKey(role))
        && Rights.TryRead(role, out var scopes)
            ? scopes & Rights.Original
            : Scope.None;

    static Scope Union(IEnumerable<Scope> all) => all.Aggregate(Scope.None, (union, scopes) => union | scopes);
}
