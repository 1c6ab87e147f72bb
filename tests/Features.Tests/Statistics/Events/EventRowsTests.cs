using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Support;
using static Pipeline.Features.Tests.Statistics.Events.EventCalls;

namespace Pipeline.Features.Tests.Statistics.Events;

public sealed class EventRowsTests
{
    const string Rows = "stats/events/rows?name=n";

    static async Task<Team> WithKeyAsync(Team team, string options) =>
        team with
        {
            Key = (string)(await team.OkAsync("POST", $"ops/keys?name=k&tenant={team.Tenant}&{options}"))["key"]!,
        };

    static string Users(JsonNode page) => string.Join(' ', page["rows"]!.AsArray().Select(row => row!["user_id"]));

    [Fact, Smoke]
    public async Task Readers_get_single_custom_events_only_while_an_operator_allows_it()
    {
        var (team, other) = (await Team.CreateAsync(), await Team.CreateAsync());
        await team.TrackAsync(
            Custom("""{"name":"n"}""", "ada"),
            Custom("""{"name":"n"}""", "bo", minute: 1),
            Custom("""{"action":"n"}""", "cy", minute: 2, type: "user_interaction")
        );
        await other.OkAsync("PUT", "ops/custom-event-rows");
        var (reader, ada) = (
            await WithKeyAsync(team, "role=lead"),
            await WithKeyAsync(team, "role=reader&user_id=ada")
        );
        Assert.Equal("cy bo ada", Users(await (await WithKeyAsync(team, "role=operations")).OkAsync("GET", Rows)));
        Assert.Equal("", Users(await other.OkAsync("GET", Rows)));
        (await reader.SendAsync("GET", $"{Rows}&format=csv")).AssertProblem(403, "scope_missing");
        (await ada.SendAsync("GET", $"{Rows}&user_id=ada")).AssertProblem(403, "scope_missing");
        (await reader.SendAsync("PUT", "ops/custom-event-rows")).AssertProblem(403, "scope_missing");

        await team.OkAsync("PUT", "ops/custom-event-rows");
        var page = await reader.OkAsync("GET", Rows);
        Assert.Equal("bo ada", Users(page));
        Assert.Contains("interactions_hidden", Reasons(page));
        Assert.DoesNotContain(
            "cy",
            (await reader.SendAsync("GET", $"{Rows}&format=ndjson")).Text,
            StringComparison.Ordinal
        );
        (await reader.SendAsync("GET", $"{Rows}&filter=event_type!=custom")).AssertProblem(403, "scope_missing");
        Assert.Equal(
            "",
            Users(await reader.OkAsync("GET", $"{Rows}&filter=event_type=custom&filter=event_type!=custom"))
        );
        (await reader.SendAsync("GET", "stats/events/rows?type=annotation")).AssertProblem(403, "scope_missing");
        Assert.Equal(
            "bo ada",
            Users(await reader.OkAsync("GET", $"{Rows}&filter=event_type=custom&filter=event_type=user_interaction"))
        );
        Assert.Equal("ada", Users(await ada.OkAsync("GET", $"{Rows}&user_id=ada")));
        (await ada.SendAsync("GET", Rows)).AssertProblem(403, "outside_of_key");

        await team.OkAsync("DELETE", "ops/custom-event-rows");
        (await reader.SendAsync("GET", Rows)).AssertProblem(403, "scope_missing");
    }

    [Fact]
    public async Task Each_request_is_audited_without_its_user_and_filters()
    {
        var team = await Team.CreateAsync();
        var path = $"stats/events/rows?name={team.Tenant}&days=3";

        await team.OkAsync("GET", path);
        await team.SendAsync("GET", $"{path}&format=csv&FILTER=data.assignee=zelda");
        await team.OkAsync("GET", $"{Rows}&tool={team.Tenant}&user_id=zelda");

        var entries = await team.Stores.Database.RowsAsync(
            "SELECT a::text FROM control.audit a WHERE strpos(a::text, $1) > 0",
            row => row.GetString(0),
            team.Tenant
        );
        Assert.Equal(3, entries.Count(entry => entry.Contains("stats/events/rows", StringComparison.Ordinal)));
        Assert.All(entries, entry => Assert.DoesNotContain("zelda", entry, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_CSV_file_keeps_every_field_and_digit_and_escapes_formulas_for_spreadsheets()
    {
        var team = await Team.CreateAsync();
        var wide = string.Join(',', Enumerable.Range(100, 201).Select(i => $"\"x{i}\":{i}"));
        var fields =
            """ "name":"n","a":-9007199254740993,"b":-0.00003,"c":"=1,\"2\"\n","d":false,"e":123456789012345678901234567890 """;
        await team.TrackAsync(Custom($"{{{fields}}}", minute: 1), Custom($"{{{fields},{wide}}}"));

        var file = Csv.Read((await team.SendAsync("GET", $"{Rows}&format=csv&bom=true")).Text);

        Assert.Equal(["data.a", "data.b", "data.c", "data.d", "data.e", "data.x100"], file[0][9..15]);
        Assert.Equal(["2025-11-03T09:01:00.000000Z", "custom", "ada", "p", ""], file[1][..5]);
        Assert.Equal(
            ["-9007199254740993", "-3E-05", "'=1,\"2\"\n", "false", "123456789012345678901234567890", ""],
            file[1][9..15]
        );
        Assert.Equal(("data.x294", "other_data"), (file[0][^2], file[0][^1]));
        Assert.Equal("""{"x295":295,"x296":296,"x297":297,"x298":298,"x299":299,"x300":300}""", file[2][^1]);
    }

    [Fact]
    public async Task Pages_of_large_events_are_shorter_and_leave_out_none()
    {
        var team = await Team.CreateAsync();
        var texts = string.Join(',', Enumerable.Range(0, 1500).Select(i => $"\"t{i}\":\"{new string('x', 250)}\""));
        for (var i = 0; i < 13; i++)
            await team.SendAsync(
                "POST",
                "events/batch",
                new { events = new[] { Custom($$"""{"name":"n","i":{{i}},{{texts}}}""") } }
            );
        await team.Stores.WaitUntilStoredAsync();

        var first = await team.OkAsync("GET", Rows);
        var second = await team.OkAsync("GET", $"{Rows}&cursor={first["next_cursor"]}");
        var lines = (await team.SendAsync("GET", $"{Rows}&format=ndjson")).Text.Split('\n')[..^1];

        Assert.Null(second["next_cursor"]);
        Assert.Equal((11, 2), (first["rows"]!.AsArray().Count, second["rows"]!.AsArray().Count));
        Assert.Equal(Enumerable.Range(0, 13), lines.Select(line => (int)JsonNode.Parse(line)!["data"]!["i"]!).Order());
    }

    [Fact]
    public async Task The_most_deeply_nested_array_is_listed_and_exported()
    {
        var team = await Team.CreateAsync();
        var array = new string('[', 62) + new string(']', 62);
        var sent =
            $$"""{"event_type":"custom","timestamp":"2025-11-03T09:00:00Z","user_id":"a","project_id":"p","data":{"name":"n","v":{{array}} } }""";
        using var http = new HttpClient
        {
            DefaultRequestHeaders = { { "X-API-Key", TeamHosts.Keys["admin"].Text }, { "X-Tenant", team.Tenant } },
        };
        using var body = new StringContent($$"""{"events":[{{sent}}]}""", null, "application/json");
        (await http.PostAsync(new Uri(team.Url, "/api/v1/events/batch"), body)).EnsureSuccessStatusCode();
        await team.Stores.WaitUntilStoredAsync();

        foreach (var format in (string[])["json", "ndjson", "csv"])
            Assert.Contains(array, await http.GetStringAsync(new Uri(team.Url, $"/api/v1/{Rows}&format={format}")));
    }

    [Theory]
    [InlineData("cursor=x", "cursor")]
    [InlineData("limit=10001", "limit")]
    [InlineData("sort=ms", "sort")]
    [InlineData("order=asc", "sort")]
    [InlineData("format=csv&sort=data.a", "format")]
    [InlineData("format=xlsx", "format")]
    [InlineData("format=csv&limit=5", "format")]
    [InlineData("filter=data.a>b", "filter")]
    [InlineData("group_by=tool", "group_by")]
    public async Task An_invalid_request_names_its_parameter(string query, string parameter)
    {
        var response = await (await Team.CreateAsync()).SendAsync("GET", $"{Rows}&{query}");

        response.AssertProblem(400, "invalid_parameter");
        Assert.Equal(parameter, response.Json.GetProperty("parameter").GetString());
    }
}
