using System.ComponentModel.DataAnnotations;

namespace Pipeline.Hosting.Access;

enum AuthMode
{
    /// <summary>Anyone who can reach the port has full access.</summary>
    None,

    /// <summary>Every request needs an API key. If an issuer is configured, a token is accepted too.</summary>
    Keys,
}

/// <summary>Authentication. Section <c>Pipeline:Auth</c>.</summary>
sealed class AuthOptions : IValidatableObject
{
    public const string Section = "Pipeline:Auth";

    const string DefaultTenantClaim = "tenant",
        DefaultConsoleScopes = "openid profile";

    /// <summary>
    /// <c>None</c>: anyone who can reach the port has full access. <c>Keys</c>: every request needs an API key;
    /// <c>pipeline keys init</c> creates the first one. Default <c>None</c>.
    /// </summary>
    public AuthMode Mode { get; set; }

    /// <summary>
    /// Confirms that a host without authentication may listen on a network address, because a proxy or firewall
    /// restricts access. Otherwise such a host doesn't start. Default false.
    /// </summary>
    public bool AllowAnonymous { get; set; }

    /// <summary>
    /// The host names that requests may use if authentication is off, such as <c>pipeline.example,*.internal</c>, or
    /// <c>*</c> for all. This prevents DNS rebinding. IP addresses, <c>localhost</c> and names without a dot are always
    /// allowed. Default none.
    /// </summary>
    public string? HostNames { get; set; }

    /// <summary>
    /// Makes it an error if <see cref="Mode"/> is <c>None</c>, even on a loopback address or with
    /// <see cref="AllowAnonymous"/>. Default false.
    /// </summary>
    public bool Required { get; set; }

    /// <summary>
    /// The issuer of accepted tokens (JWT), as in their <c>iss</c> claim. Default none: tokens are not accepted.
    /// </summary>
    public string? JwtIssuer { get; set; }

    /// <summary>The audience that tokens must have in their <c>aud</c> claim. Required with an issuer.</summary>
    public string? JwtAudience { get; set; }

    /// <summary>
    /// The issuer's public keys (JWKS): an HTTPS URL or a file. Default: found through OpenID Connect discovery at
    /// <see cref="JwtIssuer"/>. Keys are reloaded every hour, and when a token names an unknown key.
    /// </summary>
    public string? JwtKeys { get; set; }

    /// <summary>
    /// The claim that holds roles or scopes. Every claim setting takes a name or a path with dots, such as
    /// <c>realm_access.roles</c>. Default <c>role</c>.
    /// </summary>
    [Required]
    public string JwtRoleClaim { get; set; } = "role";

    /// <summary>
    /// Maps values of the role claim to roles, each as <c>VALUE=ROLE</c>, such as <c>Pipeline.Reader=reader</c>. With a
    /// map, only these exact values grant access. Default none: the claim holds our own role and scope names.
    /// </summary>
    public List<string> JwtRoleMap { get; set; } = [];

    /// <summary>
    /// Values of the role claim, such as <c>Team Leads</c>, that exempt a token from the restrictions of
    /// <c>JwtUserClaim</c> and <c>JwtProjectClaim</c>. Default none.
    /// </summary>
    public List<string> JwtUnboundRoles { get; set; } = [];

    /// <summary>
    /// The tenant of every token, or <c>*</c> for all tenants. The tenant claim is then ignored. Default none.
    /// </summary>
    public string? JwtTenant { get; set; }

    /// <summary>
    /// The claim that holds the tenant; the value <c>*</c> means all tenants. A token without it is rejected, unless
    /// <see cref="JwtTenant"/> is set. Default <c>tenant</c>.
    /// </summary>
    [Required]
    public string JwtTenantClaim { get; set; } = DefaultTenantClaim;

    /// <summary>
    /// The claim that restricts a token to the statistics of one user. Default none: tokens are not bound to users.
    /// </summary>
    public string? JwtUserClaim { get; set; }

    /// <summary>The claim that restricts a token to the statistics of one project. Default none.</summary>
    public string? JwtProjectClaim { get; set; }

    /// <summary>
    /// The claim, such as <c>oid</c>, that names the caller in the audit log, in imports and as a key's creator. It
    /// must be unique, and not editable by users. If a token lacks the claim, <c>sub</c> is used. Default <c>sub</c>.
    /// </summary>
    [Required]
    public string JwtNameClaim { get; set; } = "sub";

    /// <summary>
    /// The console's client id at <see cref="JwtIssuer"/>. It turns on company sign-in through OpenID Connect. Only
    /// Ingest uses it. Default none: the console asks for a key or token.
    /// </summary>
    public string? ConsoleClientId { get; set; }

    /// <summary>
    /// The OAuth scopes to request for company sign-in, separated by spaces. Most providers issue a refresh token only
    /// with <c>offline_access</c>. Default <c>openid profile</c>.
    /// </summary>
    [Required]
    public string ConsoleScopes { get; set; } = DefaultConsoleScopes;

    /// <summary>Whether authentication is enabled.</summary>
    public bool IsOn => Mode != AuthMode.None;

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Required && !IsOn)
            yield return new ValidationResult(
                "Mode must be Keys, because this installation requires authentication (Pipeline:Auth:Required).",
                [nameof(Mode)]
            );
        foreach (var error in ValidateCompanySignIn())
            yield return error;
        if (JwtIssuer is null && (JwtAudience ?? JwtKeys ?? JwtTenant) is null && JwtRoleMap.Count == 0)
            yield break;
        if (!IsOn)
            yield return new ValidationResult("Mode must be Keys to accept tokens.", [nameof(Mode)]);
        if (string.IsNullOrEmpty(JwtIssuer))
            yield return new ValidationResult("JwtIssuer is required for tokens.", [nameof(JwtIssuer)]);
        if (string.IsNullOrEmpty(JwtAudience))
            yield return new ValidationResult(
                "JwtAudience is required. Without it, tokens issued for other applications would be accepted.",
                [nameof(JwtAudience)]
            );
        if (string.IsNullOrEmpty(JwtKeys) && !string.IsNullOrEmpty(JwtIssuer) && !IssuerKeys.IsSecure(JwtIssuer))
            yield return new ValidationResult(
                "JwtIssuer must be an HTTPS URL for OpenID Connect discovery. For other issuers, set JwtKeys.",
                [nameof(JwtIssuer)]
            );
        if (
            JwtKeys?.TrimStart().StartsWith("http:", StringComparison.OrdinalIgnoreCase) == true
            && !IssuerKeys.IsSecure(JwtKeys)
        )
            yield return new ValidationResult(
                "JwtKeys must be an HTTPS URL or a file. Over HTTP, an attacker could replace the keys and issue tokens.",
                [nameof(JwtKeys)]
            );
        if (JwtTenant is { Length: > 0 } && !TokenClaims.IsValidId(JwtTenant))
            yield return new ValidationResult(
                "JwtTenant must have at most 256 characters, without control characters or surrounding spaces.",
                [nameof(JwtTenant)]
            );
        if (JwtTenant is { Length: > 0 } && JwtTenantClaim != DefaultTenantClaim)
            yield return new ValidationResult("Set either JwtTenant or JwtTenantClaim, not both.", [nameof(JwtTenant)]);
        // Ignoring an empty claim would lift a restriction that the operator intended.
        foreach (
            var (setting, claim) in new[]
            {
                (nameof(JwtUserClaim), JwtUserClaim),
                (nameof(JwtProjectClaim), JwtProjectClaim),
            }
        )
            if (claim?.Trim() is "")
                yield return new ValidationResult(
                    $"{setting} is empty. Name a claim, or remove the setting.",
                    [setting]
                );
        foreach (var entry in JwtRoleMap.Where(e => TokenRoles.ParseMapping(e) is null))
            yield return new ValidationResult(
                $"'{entry}' must be VALUE=ROLE, such as Pipeline.Reader=reader. ROLE is one of {string.Join(", ", Rights.Roles.Keys)}, or a list of scopes.",
                [nameof(JwtRoleMap)]
            );
    }

    IEnumerable<ValidationResult> ValidateCompanySignIn()
    {
        if (string.IsNullOrEmpty(ConsoleClientId))
        {
            if (ConsoleScopes != DefaultConsoleScopes)
                yield return new("ConsoleClientId is required with ConsoleScopes.", [nameof(ConsoleClientId)]);
            yield break;
        }
        if (!TokenClaims.IsValidId(ConsoleClientId))
            yield return new(
                "ConsoleClientId must have at most 256 characters, without control characters or surrounding spaces.",
                [nameof(ConsoleClientId)]
            );
        // The console's page would reveal a password in this URL, and its Content-Security-Policy can't list an IPv6
        // address.
        if (
            !IssuerKeys.IsSecure(JwtIssuer)
            || !Uri.TryCreate(JwtIssuer, UriKind.Absolute, out var issuer)
            || issuer is not { UserInfo: "", HostNameType: UriHostNameType.Dns or UriHostNameType.IPv4 }
        )
            yield return new(
                "With ConsoleClientId, JwtIssuer must be an HTTPS URL without a password or an IPv6 address.",
                [nameof(JwtIssuer)]
            );
        if (
            ConsoleScopes is not { Length: <= 1024 }
            || ConsoleScopes.Any(c => c is < ' ' or > '~' or '"' or '\\')
            || !ConsoleScopes.Split(' ').Contains("openid", StringComparer.Ordinal)
        )
            yield return new(
                "ConsoleScopes must be openid and any other scopes, separated by spaces: at most 1,024 ASCII characters, without quotes.",
                [nameof(ConsoleScopes)]
            );
    }
}
