using System.Text.RegularExpressions;
using Pipeline.Features.Tests.Progress.Attention;

namespace Pipeline.Features.Tests.People.Team;

[Collection(nameof(TeamHost))]
public sealed class MergedReportTests(TeamHost host)
{
    const string Window = "from=2025-03-03&to=2025-03-05&tz=Asia/Kathmandu";

    /// <summary>Other people's ids sort between these.</summary>
    static readonly string[] IdsOfBen = ["ben", "alt:7", "dup:7"];

    [Fact]
    public async Task Merged_ids_give_the_same_reports_as_a_single_id_and_an_undo_restores_the_originals()
    {
        var (single, split) = (await AddTeamAsync(["ben"]), await AddTeamAsync(IdsOfBen));
        var paths = await PathsAsync(single);
        var (expected, before) = (await ReadAsync(single, paths), await ReadAsync(split, paths));
        Assert.NotEqual(expected, before);

        await split.MergeAsync("dup:7", "alt:7");
        await split.MergeAsync("alt:7", "ben");

        AssertSame(expected, await ReadAsync(split, paths));
        Assert.Equal("ben", await split.ListAsync("users?search=DUP", "users"));
        foreach (var list in (string[])["users?limit=2", "stats/projects/streets/users?limit=2"])
        {
            var cursor = (await split.GetAsync(list)).GetProperty("next_cursor");
            Assert.Equal("cy di", await split.ListAsync($"{list}&cursor={cursor}", "users"));
        }
        var (own, merged) = (await single.AsReaderAsync("user_id=ben"), await split.AsReaderAsync("user_id=dup:7"));
        foreach (var path in paths.Where(p => p.Contains("ben") && !p.Contains("comparison")))
        {
            var ofMergedId = Regex.Replace(path, "ben(?!-)", "dup:7");
            Assert.Equal(await ReadAsync(own, path), AsBen(await ReadAsync(merged, ofMergedId)));
        }

        await split.SucceedAsync("DELETE", "team/merges/alt:7");
        await split.SucceedAsync("DELETE", "team/merges/dup:7");
        AssertSame(before, await ReadAsync(split, paths));
    }

    [Fact]
    public async Task A_project_bound_key_reveals_nothing_about_ids_outside_its_project()
    {
        var team = await host.AddTeamAsync(
            TeamHost.Box("ben", "fields"),
            TeamHost.Box("x", "streets"),
            TeamHost.Box("y", "streets")
        );
        await team.SucceedAsync("PUT", "team/people/ben", new { user_name = "Secret" });
        await team.MergeAsync("x", "ben");
        await team.MergeAsync("y", "ben");
        var reader = await team.AsReaderAsync("project_id=streets");

        Assert.Equal("x", await reader.ListAsync("stats/people?project_id=streets", "people"));
        Assert.Equal("", await reader.ListAsync("users?project_id=streets&search=e", "users"));
        Assert.Equal("[]", await ReadAsync(reader, "names"));
        Assert.Equal(
            (await ReadAsync(reader, "events/stats/unheard-of?project_id=streets")).Replace("unheard-of", "ben"),
            await ReadAsync(reader, "events/stats/ben?project_id=streets")
        );
        var ben = await team.AsReaderAsync("project_id=streets&user_id=ben");
        Assert.Equal(2, (await ben.GetAsync("events/stats/ben?project_id=streets")).GetProperty("events").GetInt32());
    }

    /// <summary>Ben's tasks alternate between his ids. In fields, their work overlaps and fills gaps.</summary>
    async Task<TeamClient> AddTeamAsync(string[] ids)
    {
        var team = await host.AddTeamAsync([
            .. SteadyTeam
                .Work(lastDay: 4)
                .Select(e => e.UserId == "ben" ? e with { UserId = ids[e.Timestamp.Minute / 15 % ids.Length] } : e),
            SteadyTeam.Status(SteadyTeam.March(5, 9), ids[^1], "submit", "open"),
            SteadyTeam.Status(SteadyTeam.March(5, 10), "rev", "mark_invalid", "open"),
            .. SteadyTeam.Repeat(12, i => TeamHost.Box(ids[i % ids.Length], "fields", 10 * i * i)),
            TeamHost.Box(ids[^1], "rivers"),
            .. SteadyTeam.Repeat(6, i => FrameLoaded(ids[i % ids.Length], i)),
        ]);
        await team.SucceedAsync("PUT", "team/people/ben", new { user_name = "Benjamin" });
        await team.SucceedAsync("PUT", "ops/custom-event-rows");
        // The server caches for a second whether any tasks exist.
        await Until.DoneAsync(
            "tasks are counted",
            () => team.GetAsync("events/stats/ann"),
            ann => ann.GetProperty("tasks_accepted").GetInt32() > 0
        );
        return team;
    }

    static PlainEvent FrameLoaded(string user, int points) =>
        new(
            "custom",
            SteadyTeam.March(4, 9),
            user,
            "streets",
            "editor",
            new() { ["name"] = "loaded", ["points"] = points }
        );

    /// <summary>Returns the path of every report in the OpenAPI document, unfiltered and filtered to Ben.</summary>
    static async Task<List<string>> PathsAsync(TeamClient team) =>
        [
            .. from route in (await team.GetAsync("../../openapi/v1.json")).GetProperty("paths").EnumerateObject()
            where Regex.IsMatch(route.Name, "^/api/v1/(stats|users|projects|names|events/(stats|raw-stats|analysis))")
            where route.Value.TryGetProperty("get", out _)
            let parameters = route.Value.GetProperty("get").GetProperty("parameters").EnumerateArray()
            let names = parameters
                .Where(p => p.GetProperty("in").ValueEquals("query"))
                .Select(p => $"{p.GetProperty("name")}")
            let window = names.Contains("from") ? Window
            : names.Contains("to") ? "to=2025-03-05"
            : ""
            from user in names.Contains("user_id") ? ["", "&user_id=ben"] : (string[])[""]
            let path = route.Name["/api/v1/".Length..].Replace("{user_id}", "ben").Replace("{project_id}", "streets")
            let series = path == "stats/events/series" ? "&name=loaded&value=data.points&group_by=user_id"
            : path == "stats/events/rows" ? "&name=loaded"
            : ""
            select $"{path.Replace("{task_id}", "ben-3-1")}?{window}{user}{series}",
        ];

    async Task<List<string>> ReadAsync(TeamClient team, List<string> paths)
    {
        var reports = new List<string>();
        foreach (var path in paths)
        {
            var text = await ReadAsync(team, path);
            // Tasks keep the stored ids.
            reports.Add($"{path} {(path.StartsWith("projects/", StringComparison.Ordinal) ? AsBen(text) : text)}");
        }
        const string range = "'2025-03-03', '2025-03-06', 'day', 'UTC', ''";
        var panels =
            from who in (string[])["'', ''", "'', 'person'", "'ben', 'project'"]
            from call in (string[])[$"work({range}, {who}, '')", $"time({range}, {who})", $"tasks({range}, {who})"]
            select $"pipeline.panel_{call}";
        var people =
            $"(SELECT DISTINCT person_id, person_name FROM pipeline.panel_people WHERE tenant = '{team.Tenant}')";
        foreach (var panel in panels.Concat([$"pipeline.panel_coverage({range})", people]))
            reports.Add(
                await host.Store.Database.ValueAsync<string>(
                    $"SET LOCAL pipeline.tenant = '{team.Tenant}'; "
                        + $"SELECT string_agg(r::text, '' ORDER BY r::text) FROM {panel} r"
                )
            );
        return reports;
    }

    static async Task<string> ReadAsync(TeamClient team, string path) =>
        Regex.Replace(
            (await team.SucceedAsync("GET", path)).Text,
            "\"(last_updated|event_id)\":\"[^\"]*\"|\"is_complete\":\\w+|\"(types_)?incomplete_reasons\":[^]]*]",
            ""
        );

    static string AsBen(string text) => Regex.Replace(text, "(alt|dup):7", "ben");

    static void AssertSame(List<string> expected, List<string> actual) =>
        Assert.All(expected.Zip(actual), pair => Assert.Equal(pair.First, pair.Second));
}
