using System.Text.RegularExpressions;
using Pipeline.Hosting.Access;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Access;

/// <summary>
/// A bound key must get the same responses as an unbound key of a tenant that stores only the data inside the bounds.
/// </summary>
public sealed class BoundKeyTests
{
    const string Window = "from=2024-01-01T00:00:00Z&to=2024-01-03T00:00:00Z";

    /// <summary>Routes whose response covers several people.</summary>
    static readonly string[] TeamRoutes =
    [
        "events/analysis/comparison/{user_id}",
        "projects/{project_id}/forecast",
        "projects/{project_id}/plan",
        "stats/agreement",
        "stats/attention",
        "stats/people",
        "stats/people/summary",
        "stats/projects",
        "stats/projects/{project_id}",
        "stats/projects/{project_id}/agreement",
        "stats/projects/{project_id}/consensus",
        "stats/projects/{project_id}/leaderboard",
        "stats/projects/{project_id}/throughput",
        "stats/projects/{project_id}/users",
        "team/teams",
        "users",
    ];

    static readonly string[] Users = ["anna", "ben", "carl"],
        Projects = ["atlas", "borealis", "cosmos"];

    [Theory]
    [InlineData(null, "atlas")]
    [InlineData("anna", null)]
    [InlineData("anna", "atlas")]
    public async Task A_bound_key_reads_everything_inside_its_bounds_and_nothing_else(string? user, string? project)
    {
        var ingest = await GuardedIngest.GetAsync();
        var (whole, part) = ($"whole-{user}-{project}", $"part-{user}-{project}");
        await StoreAsync(ingest, whole, null, null);
        await StoreAsync(ingest, part, user, project);
        var (bound, reference) = (
            await ingest.KeyAsync("reader", whole, user, project),
            await ingest.KeyAsync("reader", part)
        );
        // The server caches for a second whether any tasks exist.
        await Until.DoneAsync(
            "tasks are counted",
            async () => (await ingest.GetAsync("/api/v1/events/stats/anna", reference)).Json,
            statistics => statistics.GetProperty("tasks_accepted").GetInt32() == 1
        );
        var readable = new HashSet<string>();
        foreach (var route in Routes(ingest))
        foreach (var queriedUser in Users)
        foreach (var queriedProject in Projects)
        foreach (
            var task in route.Contains("{task_id}", StringComparison.Ordinal) ? ["a%2F1", "b", "none"] : new[] { "" }
        )
        {
            var path = PathOf(route, queriedUser, queriedProject, task, user, project);
            var response = await ingest.GetAsync(path, bound);
            var expected = await ingest.GetAsync(path, reference);
            var isOutside =
                (user is not null && (TeamRoutes.Contains(route) || expected.Status == 404))
                || Users.Any(u => user is not null && u != user && path.Contains(u, StringComparison.Ordinal))
                || Projects.Any(p => project is not null && p != project && path.Contains(p, StringComparison.Ordinal));
            if (isOutside)
                Assert.Equal(
                    (path, 403, "outside_of_key"),
                    (path, response.Status, response.Status == 403 ? response.Code : null)
                );
            else
                Assert.Equal($"{path} {Comparable(expected)}", $"{path} {Comparable(response)}");
            Assert.DoesNotMatch("\"events_not_accepted\":[0-9]", response.Text);
            // This host has no InfluxDB, so an authorized performance request gets 501.
            if (response.Status is 200 or 501)
                readable.Add(route);
        }
        Assert.Equal(Routes(ingest).Except(user is null ? [] : TeamRoutes).Order(), readable.Order());
    }

    [Theory]
    [InlineData("anna", null, "stats/timesheet", "Add user_id=anna")]
    [InlineData("anna", null, "stats/timesheet?user_id=", "names another user")]
    [InlineData("anna", null, "stats/timesheet?user_id=anna&user_id=anna", "only once")]
    [InlineData("anna", null, "events/stats/ben?user_id=anna", "names another user")]
    [InlineData("anna", null, "events/analysis/comparison/anna", "data of other users")]
    [InlineData("anna", null, "projects/atlas/tasks/none", "no such task")]
    [InlineData(null, "a&b", "events/stats/ben", "Add project_id=a%26b")]
    [InlineData("anna", "atlas", "events/stats/anna?project_id=Atlas", "names another project")]
    [InlineData("anna", null, "ops/keys", "only read statistics")]
    public async Task A_rejection_gives_the_reason(string? user, string? project, string path, string reason)
    {
        var ingest = await GuardedIngest.GetAsync();
        // Only a token can be both an admin and bound, but the check is the same.
        var response = await ingest.GetAsync(
            $"/api/v1/{path}",
            await ingest.KeyAsync("admin", "reasons", user, project)
        );
        response.AssertProblem(403, "outside_of_key");
        Assert.Contains(reason, response.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("zo\u00EB", "zoe%CC%88")]
    [InlineData("team/anna", "team%2Fanna")]
    public async Task Any_spelling_of_the_bound_id_is_accepted(string user, string spelling)
    {
        var ingest = await GuardedIngest.GetAsync();
        var created = await ingest.SendAsync(
            "POST",
            $"/api/v1/ops/keys?name=n&role=reader&user_id={Uri.EscapeDataString(user)}",
            await ingest.KeyAsync("admin", "spellings")
        );
        var key = created.Json.GetProperty("key").GetString();
        Assert.Equal(200, (await ingest.GetAsync($"/api/v1/events/stats/{spelling}", key)).Status);
    }

    static IEnumerable<string> Routes(GuardedIngest ingest) =>
        ingest
            .Endpoints.Where(e => e.Metadata.GetMetadata<CallNeeds>()?.Scope == Scope.Figures)
            // An unbound key has no statement to compare with. PayApiTests covers it.
            .Where(e => e.Metadata.GetMetadata<ShowsOwnPay>() is null)
            .Select(e => e.RoutePattern.RawText!.Trim('/')["api/v1/".Length..]);

    /// <summary>Adds the parameters that the key's bounds require, where the route has them.</summary>
    static string PathOf(
        string route,
        string user,
        string project,
        string task,
        string? boundUser,
        string? boundProject
    )
    {
        bool Lacks(string part) => !route.Contains(part, StringComparison.Ordinal);
        var query = new List<string>();
        if (boundUser is not null && Lacks("{user_id}") && Lacks("{task_id}") && route != "names")
            query.Add($"user_id={user}");
        if (boundProject is not null && Lacks("{project_id}") && route is not ("names" or "projects"))
            query.Add($"project_id={project}");
        if (route is "stats/attention" or "stats/projects" or "projects/{project_id}/forecast")
            query.Add("to=2024-01-02");
        else if (route.Split('/')[0] is "events" or "stats" && Lacks("agreement") && Lacks("consensus"))
            query.Add(Window);
        if (route == "stats/events/series")
            query.Add("name=loaded&group_by=user_id,project_id,data.by");
        if (route == "stats/events/rows")
            query.Add("name=loaded");
        var path = route
            .Replace("{user_id}", user, StringComparison.Ordinal)
            .Replace("{project_id}", project, StringComparison.Ordinal)
            .Replace("{task_id}", task, StringComparison.Ordinal);
        return $"/api/v1/{path}?{string.Join('&', query)}";
    }

    static string Comparable(TestResponse response)
    {
        // Completeness depends on the events that other tests have sent by then.
        var text = Regex.Replace(
            response.Text,
            "(\"checks_paused\":\\w+,)?\"is_complete\":\\w+,\"incomplete_reasons\":[^]]*]",
            ""
        );
        // This count covers the whole tenant, so a bound key gets null, which the caller checks.
        text = Regex.Replace(text, "\"events_not_accepted\":\\w+", "");
        return $"{response.Status} {Regex.Replace(text, "\"(last_updated|trace_?[iI]d)\":\"[^\"]*\"", "")}";
    }

    /// <summary>
    /// Anna works in atlas and cosmos, Ben in atlas and borealis, and Carl in borealis. Ben assigned and accepted Anna's
    /// task a/1. Task b is Ben's alone. Only the part that belongs to the given user and project is stored.
    /// </summary>
    static async Task StoreAsync(GuardedIngest ingest, string tenant, string? user, string? project)
    {
        await StoreWorkAsync(ingest, tenant, user, project);
        foreach (
            var (who, where) in await ingest.Database.RowsAsync(
                "SELECT user_id, project_id FROM rev_1.members WHERE tenant = $1 ORDER BY 1, 2",
                row => (row.GetString(0), row.GetString(1)),
                tenant
            )
        )
            await ingest.Database.InsertCustomEventAsync(
                tenant,
                who,
                where,
                $$"""{"name":"loaded","by":"{{who}}","{{where}}":true}"""
            );
        await ingest.Database.RebuildBlocksAsync();
    }

    static Task StoreWorkAsync(GuardedIngest ingest, string tenant, string? user, string? project) =>
        ingest.Database.RowsAsync(
            """
            WITH pairs AS (
                SELECT * FROM (VALUES ('anna', 'atlas', 3), ('anna', 'cosmos', 5), ('ben', 'atlas', 7), ('ben', 'borealis', 11), ('carl', 'borealis', 13)) v (u, p, n)
                WHERE $2 IN ('', u) AND $3 IN ('', p)
            ), ben AS (SELECT CASE WHEN $2 = '' THEN 'ben' END AS id
            ), members AS (INSERT INTO rev_1.members (tenant, project_id, user_id) SELECT $1, p, u FROM pairs
            ), names AS (
                INSERT INTO control.names (tenant, kind, id, name)
                SELECT $1, 'user', u, upper(u) FROM pairs UNION SELECT $1, 'project', p, upper(p) FROM pairs
            ), activity AS (
                INSERT INTO rev_1.activity (log_id, tenant, user_id, project_id, bucket, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, completed, slots, first_at, last_at)
                SELECT 1, $1, u, p, at, 1, '', 'box', n, n, n, n * 1000000, 0, n, rpad(repeat('1', n), 270, '0')::bit(270), at, at
                FROM pairs, LATERAL (SELECT timestamptz '2024-01-01T00:00Z' + n * interval '1 hour' AS at) t
            ), opened AS (INSERT INTO control.readable_custom_events VALUES ($1)
            ), states AS (
                INSERT INTO rev_1.task_states (tenant, project_id, task_id, since, state, user_id, assignee, submitted_by, annotated_s, reviewed_s)
                SELECT $1, 'atlas', 'a/1', timestamptz '2024-01-01T12:00Z', 4, id, 'anna', 'anna', 60, CASE WHEN id IS NULL THEN 0 ELSE 20 END FROM ben
                UNION ALL SELECT $1, 'atlas', 'b', '2024-01-01T13:00Z', 2, id, id, NULL, 30, 0 FROM ben WHERE id IS NOT NULL
            ), moves AS (
                INSERT INTO rev_1.task_moves (tenant, project_id, task_id, at, n, state, user_id)
                SELECT $1, 'atlas', 'a/1', '2024-01-01T12:00Z', n, state, u FROM ben, LATERAL (VALUES (1, 1, id), (2, 3, 'anna'), (3, 4, id)) v (n, state, u)
            ), outcomes AS (
                INSERT INTO rev_1.task_outcomes (tenant, project_id, task_id, at, n, outcome, user_id, tool, judged_at, judged_by)
                SELECT $1, 'atlas', 'a/1', '2024-01-01T11:00Z', 1, 1, 'anna', '', '2024-01-01T12:00Z', id FROM ben
            )
            INSERT INTO rev_1.task_times (tenant, project_id, task_id, day, user_id, annotated_s, reviewed_s, reviewed_buckets)
            SELECT $1, 'atlas', t, '2024-01-01T00:00Z', u, a, r, CASE WHEN r > 0 THEN '\x0002'::bytea END
            FROM ben, LATERAL (VALUES ('a/1', 'anna', 60, 0), ('a/1', id, 0, 20), ('b', id, 30, 0)) v (t, u, a, r) WHERE u IS NOT NULL
            """,
            _ => 0,
            tenant,
            user ?? "",
            project ?? ""
        );
}
