using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Routing;
using Pipeline.Hosting.Access;

namespace Pipeline.Ingest.Tests.Access;

/// <summary>
/// Checks every registered endpoint, including future ones, with every scope and with tenant-bound keys.
/// </summary>
public sealed partial class EndpointAccessTests
{
    /// <summary>The routes that need no key. /health returns only its status to an unauthenticated caller.</summary>
    static readonly string[] PublicRoutes =
    [
        "/api/v1/access/redemption",
        "/api/v1/health",
        "/api/v1/health/live",
        "/api/v1/health/ready",
        "/console/{name?}",
        "/docs",
        "/docs.js",
        "/docs/swagger-ui-bundle.js",
        "/docs/swagger-ui.css",
        "/health",
        "/health/live",
        "/health/ready",
        "/openapi/{documentName:regex(^v1$)}.json",
        "/redoc",
        "/schemas/analysis-request.json",
        "/schemas/analysis-result.json",
        "/schemas/event.json",
        "/tracker.js",
    ];

    static readonly Scope[] Scopes = [.. Enum.GetValues<Scope>().Where(s => s != Scope.None)];

    /// <summary>
    /// Derives the scope from the path alone, so that an endpoint that declares another one fails the test.
    /// </summary>
    static Scope Expected(string path) =>
        path switch
        {
            "/" or "/api/v1/me" or "/api/v1/metrics/definitions" => Scope.None,
            "/metrics" or "/api/v1/metrics" or "/health/delivery" or "/health/instances" => Scope.Metrics,
            _ when path.StartsWith("/api/v1/ops/keys", StringComparison.Ordinal) => Scope.Keys,
            _ when path.StartsWith("/api/v1/ops/", StringComparison.Ordinal) => Scope.Operations,
            _ when path.StartsWith("/api/v1/erasures/", StringComparison.Ordinal) => Scope.Operations,
            _ when path.StartsWith("/api/v1/connectors", StringComparison.Ordinal) => Scope.Operations,
            _ when path.StartsWith("/api/v1/imports", StringComparison.Ordinal) => Scope.Team,
            "/api/v1/access/annotators" => Scope.Team | Scope.Pay,
            _ when path.StartsWith("/api/v1/access", StringComparison.Ordinal) => Scope.Team,
            _ when path.StartsWith("/api/v1/label-sources", StringComparison.Ordinal) => Scope.Team,
            _ when path.EndsWith("/label-settings", StringComparison.Ordinal) => Scope.Team,
            "/api/v1/team/teams" => Scope.Figures,
            _ when path.StartsWith("/api/v1/team", StringComparison.Ordinal) => Scope.Team,
            "/api/v1/pay/months/{month}/reopen" => Scope.Pay | Scope.Keys,
            _ when IsOwnPay(path) => Scope.Figures,
            _ when path.StartsWith("/api/v1/pay", StringComparison.Ordinal) => Scope.Pay,
            "/api/v1/events/events/{user_id}" => Scope.Operations,
            "/api/v1/events/batch" or "/api/v1/sources" => Scope.Events,
            _ when path.StartsWith("/api/v1/sources/", StringComparison.Ordinal) => Scope.Events,
            "/api/v1/compute" or "/api/v1/task/{id}" or "/api/v1/algorithms" => Scope.Analyses,
            "/api/v1/task/{id}/request" or "/api/v1/task/{id}/resubmit" => Scope.Analyses,
            _ when path.StartsWith("/api/v1/schedules", StringComparison.Ordinal) => Scope.Analyses,
            _ when path.StartsWith("/api/v1/analyze", StringComparison.Ordinal) => Scope.Analyses,
            _ => Scope.Figures,
        };

    /// <summary>The scope that is accepted in place of the expected one.</summary>
    static Scope? Alternative(string method, string path) =>
        path switch
        {
            "/api/v1/stats/projects" or "/api/v1/projects/1/forecast" => Scope.Progress,
            "/api/v1/stats/events/rows" => Scope.Operations,
            _ when path.StartsWith("/api/v1/imports", StringComparison.Ordinal) => Scope.Operations,
            _ when ChangesSchedule(method, path) => Scope.Operations,
            _ => null,
        };

    static bool ChangesSchedule(string method, string path) =>
        (method, path)
            is
                ("PUT" or "DELETE", "/api/v1/schedules/1")
                or
                ("POST", "/api/v1/schedules/1/run" or "/api/v1/schedules/1/dismissals");

    static bool IsOwnPay(string path) => $"{path}/".StartsWith("/api/v1/pay/me/", StringComparison.Ordinal);

    /// <summary>A client needs a project, and every path names project 1.</summary>
    static Task<string> KeyAsync(GuardedIngest ingest, string role, string? tenant = null) =>
        ingest.KeyAsync(role, tenant, project: role is "client" or nameof(Scope.Progress) ? "1" : null);

    static string Pattern(RouteEndpoint endpoint) => "/" + endpoint.RoutePattern.RawText!.Trim('/');

    static IEnumerable<(string Method, string Path, RouteEndpoint Endpoint)> Calls(GuardedIngest ingest) =>
        from endpoint in ingest.Endpoints
        from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["GET"]
        select (method, Parameter().Replace(Pattern(endpoint), "1"), endpoint);

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Parameter();

    [Fact]
    public async Task Unauthenticated_callers_reach_only_the_public_routes()
    {
        var ingest = await GuardedIngest.GetAsync();
        Assert.Equal(
            PublicRoutes,
            ingest
                .Endpoints.Where(e => e.Metadata.GetMetadata<IAllowAnonymous>() is not null)
                .Select(Pattern)
                .Distinct()
                .Order(StringComparer.Ordinal)
        );
        foreach (var (method, path, endpoint) in Calls(ingest).Where(c => !PublicRoutes.Contains(Pattern(c.Endpoint))))
            (await ingest.SendAsync(method, path, key: null)).AssertProblem(401, "no_key");
        (await ingest.GetAsync("/nowhere", key: null)).AssertProblem(401, "no_key");
        Assert.Equal(["status"], (await ingest.GetAsync("/health", null)).Json.EnumerateObject().Select(p => p.Name));
        Assert.Equal(200, (await ingest.GetAsync("/docs", key: null)).Status);
        // The security scheme makes the API page prompt for a key.
        var schemes = (await ingest.GetAsync("/openapi/v1.json", key: null))
            .Json.GetProperty("components")
            .GetProperty("securitySchemes");
        Assert.Equal("X-API-Key", schemes.GetProperty("key").GetProperty("name").GetString());
    }

    [Fact]
    public async Task Every_route_requires_exactly_the_scope_that_its_path_implies()
    {
        var ingest = await GuardedIngest.GetAsync();
        var keys = new Dictionary<Scope, (string Whole, string Bound)>();
        foreach (var scope in Scopes)
            keys[scope] = (await KeyAsync(ingest, $"{scope}"), await KeyAsync(ingest, $"{scope}", tenant: "acme"));
        var checkedCalls = 0;
        foreach (var (method, path, endpoint) in Calls(ingest).Where(c => !PublicRoutes.Contains(Pattern(c.Endpoint))))
        {
            var needs = endpoint.Metadata.GetMetadata<CallNeeds>();
            Assert.True(needs is not null, $"{method} {path} declares no required scope");
            var expected = (method, path) switch
            {
                ("PUT", "/api/v1/names") => Scope.Operations,
                ("PUT" or "DELETE", "/api/v1/projects/1/plan") => Scope.Analyses,
                ("PUT" or "DELETE", "/api/v1/connectors/1") => Rights.All,
                _ when ChangesSchedule(method, path) => Scope.Team,
                _ => Expected(Pattern(endpoint)),
            };
            Assert.Equal((path, expected), (path, needs.Scope));
            Assert.Equal((path, IsOwnPay(path)), (path, endpoint.Metadata.GetMetadata<ShowsOwnPay>() is not null));
            foreach (var (scope, (unbound, bound)) in keys)
            {
                var isAllowed = expected == Scope.None || scope == expected || scope == Alternative(method, path);
                var code = isAllowed ? null : "scope_missing";
                Assert.Equal((method, path, scope, code), (method, path, scope, await RejectionCodeAsync(unbound)));
                code ??= needs.ForAllTenants ? "tenant_bound" : null;
                Assert.Equal((method, path, scope, code), (method, path, scope, await RejectionCodeAsync(bound)));
                checkedCalls += 2;
            }

            async Task<string?> RejectionCodeAsync(string key)
            {
                var result = await ingest.SendAsync(method, path, key);
                return result.Status is 401 or 403 ? result.Code : null;
            }
        }
        Assert.True(checkedCalls > 500, $"{checkedCalls} calls");
    }

    [Fact]
    public async Task Each_role_can_do_exactly_what_the_documented_tables_say()
    {
        var ingest = await GuardedIngest.GetAsync();
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/secure/api-keys.md"));
        Assert.Equal(
            Rights.Roles.Select(r => (r.Key, Rights.Names(r.Value))),
            Table(page, "| Role |").Select(row => (Quoted(row[0]).Single(), string.Join(", ", Quoted(row[1]))))
        );
        var rules = (
            from row in Table(page, "| Task |")
            from route in Quoted(row[1])
            select (Route: route, Roles: Quoted(row[2]), NeedsAllTenants: row[3] == "yes")
        )
            .OrderByDescending(rule => rule.Route.Length)
            .ToList();
        var calls = Calls(ingest)
            .Where(c => c.Path == "/health" || !PublicRoutes.Contains(Pattern(c.Endpoint)))
            .ToList();
        Assert.All(rules, rule => Assert.Contains(calls, c => Matches(rule.Route, c.Method, c.Endpoint)));
        foreach (var role in Rights.Roles.Keys)
        foreach (var tenant in new[] { "default", null })
        {
            var key = await KeyAsync(ingest, role, tenant);
            foreach (var (method, path, endpoint) in calls)
            {
                var rule = rules.Find(r => Matches(r.Route, method, endpoint));
                Assert.True(rule.Route is not null, $"docs/secure/api-keys.md doesn't list {method} {path}");
                var documented = rule.Roles.Contains(role) && (tenant is null || !rule.NeedsAllTenants);
                var response = await ingest.SendAsync(method, path, key);
                // A handler is compiled on its first request, so this finds one that can't be compiled.
                Assert.True(response.Status != 500, $"{method} {path} failed for {role}");
                var allowed =
                    path == "/health"
                        ? response.Json.TryGetProperty("dependencies", out _)
                        : response.Status is not (401 or 403);
                Assert.Equal((role, tenant, method, path, documented), (role, tenant, method, path, allowed));
            }
        }
    }

    static bool Matches(string route, string method, RouteEndpoint endpoint)
    {
        var path = Pattern(endpoint).Replace("/api/v1/", "", StringComparison.Ordinal);
        return route == $"{method} {path}" || $"{path}/".StartsWith($"{route}/", StringComparison.Ordinal);
    }

    static IEnumerable<string[]> Table(string page, string header) =>
        page[page.IndexOf(header, StringComparison.Ordinal)..]
            .Split('\n')
            .TakeWhile(line => line.StartsWith('|'))
            .Skip(2)
            .Select(line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries));

    static string[] Quoted(string cell) => [.. cell.Split('`').Where((_, i) => i % 2 == 1)];

    [Fact]
    public async Task Lead_routes_reject_bound_keys_and_a_key_with_all_original_scopes_is_still_an_admin_key()
    {
        var ingest = await GuardedIngest.GetAsync();
        foreach (
            var key in new[]
            {
                await ingest.KeyAsync("admin", user: "ada"),
                await ingest.KeyAsync("lead", project: "p"),
            }
        )
        foreach (var (method, path, endpoint) in Calls(ingest))
            if (
                endpoint.Metadata.GetMetadata<CallNeeds>() is
                { Scope: Scope.Team or Scope.Pay or (Scope.Team | Scope.Pay) }
            )
                (await ingest.SendAsync(method, $"{path}?user_id=ada&project_id=p", key)).AssertProblem(
                    403,
                    "outside_of_key"
                );
        var identity = await ingest.GetAsync("/api/v1/me", await ingest.KeyAsync("events,operator,keys"));
        Assert.Equal(
            Scopes.Select(Rights.Names),
            identity.Json.GetProperty("scopes").EnumerateArray().Select(s => s.GetString())
        );
    }

    [Fact]
    public async Task An_authenticated_caller_gets_404_for_an_unknown_route_and_405_for_a_wrong_method()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("reader", tenant: "acme");
        (await ingest.GetAsync("/api/v1/nowhere", key)).AssertProblem(404, "not_found");
        Assert.Equal(405, (await ingest.SendAsync("DELETE", "/api/v1/users", key)).Status);
    }
}
