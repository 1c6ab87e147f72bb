using Microsoft.AspNetCore.Http.Features;
using Pipeline.Contracts.Ids;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Marks an endpoint whose handler limits the response to the caller's <c>user_id</c> or <c>project_id</c>, because it
/// has no such parameter.
/// </summary>
sealed record FiltersByCaller(params string[] Bounds);

/// <summary>Restricts a caller that is bound to a user or a project to the data of that user or project.</summary>
static class BoundAccess
{
    const string EncodedSlash = "%2F";

    /// <returns>Null if the request is allowed.</returns>
    public static AccessRefusal? Check(HttpContext http, Caller caller, Scope needed) =>
        (
            Violation(http, needed, "user", "user_id", caller.UserId)
            ?? Violation(http, needed, "project", "project_id", caller.ProjectId)
        )
            is { } reason
            ? AccessRefusal.Forbidden("outside_of_key", reason)
            : null;

    static string? Violation(HttpContext http, Scope needed, string kind, string parameter, string? bound)
    {
        if (bound is null || needed == Scope.None)
            return null;
        var endpoint = (RouteEndpoint)http.GetEndpoint()!;
        if (endpoint.Metadata.GetMetadata<FiltersByCaller>()?.Bounds.Contains(parameter) == true)
            return null;
        var limit = $"Your key is bound to {kind} '{bound}'";
        if (needed != Scope.Figures)
            return $"{limit}, so it can only read statistics.";
        if (endpoint.Metadata.GetMetadata<CallConfines>()?.Parameters.Contains(parameter) != true)
            return $"{limit}, but this response includes data of other {kind}s.";
        return Requested(http, endpoint, parameter) switch
        {
            [] => $"{limit}. Add {parameter}={Uri.EscapeDataString(bound)} to the query.",
            var ids when ids.Any(id => IdText.Normal(id) != bound) => $"{limit}, but {parameter} names another {kind}.",
            _ when http.Request.Query[parameter].Count > 1 => $"{limit}. Specify {parameter} only once.",
            _ => null,
        };
    }

    /// <summary>
    /// Checks the request of an invited client. Unlike other callers, a client that isn't bound to any project has no
    /// access.
    /// </summary>
    public static AccessRefusal? CheckClient(HttpContext http, Caller client)
    {
        var requested = Requested(http, (RouteEndpoint)http.GetEndpoint()!, "project_id");
        var reason =
            client.SeesAllProjects ? "No project is shared with you. Ask the team's lead for an invitation."
            : requested.Any(id => !client.SeesProject(IdText.Normal(id))) ? "This project isn't shared with you."
            : null;
        return reason is null ? null : AccessRefusal.Forbidden("outside_of_key", reason);
    }

    /// <summary>Returns every value that the handler might read for a parameter.</summary>
    static string[] Requested(HttpContext http, RouteEndpoint endpoint, string parameter)
    {
        if (http.GetRouteValue(parameter) is not string routed)
            return [.. http.Request.Query[parameter].OfType<string>()];
        var path = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0].TrimEnd('/');
        if (!path.Contains(EncodedSlash, StringComparison.OrdinalIgnoreCase))
            return [routed];
        // Kestrel doesn't decode %2F, so handlers read such ids from the raw path, counting segments from its end. If
        // the path has dot segments, that id can differ from the route value.
        var fromEnd = endpoint
            .RoutePattern.PathSegments.SkipWhile(s => !s.Parts.Contains(endpoint.RoutePattern.GetParameter(parameter)))
            .Count();
        return
        [
            routed.Replace(EncodedSlash, "/", StringComparison.OrdinalIgnoreCase),
            Uri.UnescapeDataString(path.Split('/')[^fromEnd]),
        ];
    }
}
