using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Features.Connectors;

/// <summary>What an admin or the configuration specifies about a connector, except its token.</summary>
/// <param name="Name">Also the source name of its events.</param>
/// <param name="Url">Ends with a slash.</param>
/// <param name="Projects">Sorted. Empty for all projects.</param>
sealed record ConnectorDefinition(
    string Tenant,
    string Name,
    string Kind,
    string Url,
    long[] Projects,
    string? Organization,
    TimeSpan PollInterval
)
{
    const int NameCharactersMax = 40,
        TextCharactersMax = 2000,
        TokenCharactersMax = 8000,
        ProjectsMax = 1000;

    public ToolKind Tool => ToolKind.Find(Kind)!;

    /// <returns>Null, or the invalid field and the rest of a sentence that starts with its name.</returns>
    public static (string Field, string Error)? TryCreate(
        string tenant,
        string name,
        ConnectorRequest request,
        out ConnectorDefinition definition
    )
    {
        definition = null!;
        if (ToolKind.Find(request.Kind) is not { } tool)
            return ("kind", $"must be {string.Join(" or ", ToolKind.All.Select(k => k.Name))}.");
        if (!IsName(name))
            return (
                "name",
                $"must be 1 to {NameCharactersMax} letters, digits, hyphens, dots or underscores, such as "
                    + $"{tool.Name}-berlin."
            );
        // The URL isn't repeated, because it may contain a password.
        if (
            request.Url?.Length > TextCharactersMax
            || !Uri.TryCreate(request.Url, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https")
        )
            return ("url", $"must be the address of {tool.Title}, such as http://127.0.0.1:8080.");
        if (url.UserInfo.Length + url.Query.Length + url.Fragment.Length > 0)
            return ("url", $"must be the start page of {tool.Title}, without a user, a password or a query.");
        if (request.Projects is { } projects && (projects.Length > ProjectsMax || projects.Any(id => id < 1)))
            return ("projects", $"must be up to {ProjectsMax} project numbers.");
        var organization = string.IsNullOrEmpty(request.Organization) ? null : request.Organization;
        if (organization is not null && !tool.HasOrganizations)
            return ("organization", $"can't be chosen for {tool.Title}, which uses the account's active one.");
        if (organization is not null && !IsName(organization))
            return ("organization", $"must be a short name such as acme, but it is {NearNames.Shown(organization)}.");
        if (request.IntervalS is < 1 or > TimeSpan.SecondsPerDay)
            return ("interval_s", "must be between 1 second and 1 day.");
        definition = new(
            tenant,
            name,
            tool.Name,
            url.AbsoluteUri.TrimEnd('/') + "/",
            [.. (request.Projects ?? []).Distinct().Order()],
            organization,
            request.IntervalS is { } seconds ? TimeSpan.FromSeconds(seconds) : tool.Interval
        );
        return null;
    }

    /// <returns>Null, or the rest of a sentence that starts with the token's name.</returns>
    public static string? CheckToken(string token) =>
        token.Length is 0 or > TokenCharactersMax || token.Any(char.IsControl)
            ? $"must be one line of 1 to {TokenCharactersMax} characters."
            : null;

    public ToolConnection Connect(string token, TimeProvider clock) =>
        new()
        {
            Http = new ToolHttp(Tool, new Uri(Url), token, clock),
            Token = token,
            Projects = Projects,
            Organization = Organization,
            Clock = clock,
        };

    /// <returns>Null, or which of the selected projects the account doesn't see.</returns>
    public string? DescribeMissing(IReadOnlyList<ToolProject> visible) =>
        Projects.Select(id => $"{id}").Except(visible.Select(p => p.Id)).Take(10).ToList() is [_, ..] missing
            ? $"{Tool.Title} has no project {string.Join(", ", missing)} that this account can see. "
                + "Check the number in the project's address."
            : null;

    /// <summary>A name that is only dots can't be a segment of a URL.</summary>
    public static bool IsName(string text) =>
        text.Length <= NameCharactersMax
        && text.Any(c => c != '.')
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');
}

/// <summary>The body of <c>PUT connectors/{name}</c>.</summary>
sealed class ConnectorRequest
{
    [Description("The tool: label-studio or cvat.")]
    public string? Kind { get; init; }

    [Description("The tool's address, as Ingest reaches it.")]
    public string? Url { get; init; }

    [Description("It is never returned. An update that keeps the URL may omit it.")]
    public string? Token { get; init; }

    [Description("The numbers of the projects to pull. Default: all.")]
    public long[]? Projects { get; init; }

    [Description("The short name of a CVAT organization.")]
    public string? Organization { get; init; }

    [Description("The seconds between polls.")]
    public long? IntervalS { get; init; }
}
