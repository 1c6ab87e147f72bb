namespace Pipeline.Hosting.Access;

/// <summary>The permissions that endpoints require and that keys and tokens grant.</summary>
[Flags]
enum Scope
{
    None = 0,

    /// <summary>Sending events, and importing files from other tools.</summary>
    Events = 1,

    /// <summary>Reading statistics, names, annotation tasks and exports.</summary>
    Figures = 2,

    /// <summary>Running analyses, synchronously or as jobs.</summary>
    Analyses = 4,

    /// <summary>Reading <c>/metrics</c> and the details of <c>/health</c>.</summary>
    Metrics = 8,

    /// <summary>Managing dead letters, replays, traffic rules, erasures and names.</summary>
    Operations = 16,

    /// <summary>Creating and revoking keys.</summary>
    Keys = 32,

    /// <summary>Changing people, projects and the calendar, managing invitations, and correcting imports.</summary>
    Team = 64,

    /// <summary>Managing pay rates and pay statements, and closing a month.</summary>
    Pay = 128,

    /// <summary>Reading the progress and forecast of the caller's projects, but no data about people.</summary>
    Progress = 256,
}

/// <summary>Defines the roles, which are named sets of scopes.</summary>
static class Rights
{
    public const Scope All = OriginalScopes | Scope.Team | Scope.Pay | Scope.Progress;

    /// <summary>The scopes that a token's roles can grant without a role map.</summary>
    internal const Scope OriginalScopes =
        Scope.Events | Scope.Figures | Scope.Analyses | Scope.Metrics | Scope.Operations | Scope.Keys;

    public static readonly IReadOnlyDictionary<string, Scope> Roles = new Dictionary<string, Scope>(
        StringComparer.OrdinalIgnoreCase
    )
    {
        ["producer"] = Scope.Events,
        ["reader"] = Scope.Figures,
        ["analyst"] = Scope.Figures | Scope.Analyses,
        ["operator"] = Scope.Figures | Scope.Analyses | Scope.Metrics | Scope.Operations,
        ["lead"] = Scope.Events | Scope.Figures | Scope.Analyses | Scope.Team | Scope.Pay,
        ["client"] = Scope.Progress,
        ["admin"] = All,
    };

    static readonly Dictionary<string, Scope> Scopes = Enum.GetValues<Scope>()
        .Where(s => s != Scope.None)
        .ToDictionary(s => s.ToString(), s => s, StringComparer.OrdinalIgnoreCase);

    /// <summary>Parses a list of roles and scopes, separated by commas or spaces.</summary>
    /// <returns>False if the list is empty or has an unknown name.</returns>
    public static bool TryRead(string text, out Scope scopes)
    {
        scopes = Scope.None;
        foreach (var word in text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))
            if (Roles.TryGetValue(word, out var granted) || Scopes.TryGetValue(word, out granted))
                scopes |= granted;
            else
                return false;
        scopes = ExpandAdminScopes(scopes);
        return scopes != Scope.None;
    }

    /// <summary>Treats a caller with all original scopes as an admin, who gets the newer scopes too.</summary>
    internal static Scope ExpandAdminScopes(Scope scopes) => scopes.HasFlag(OriginalScopes) ? All : scopes;

    /// <summary>Formats scopes with the lowercase names that are used to create keys.</summary>
    public static string Names(Scope scopes) => scopes.ToString().ToLowerInvariant();
}
