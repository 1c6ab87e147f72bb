using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;

namespace Pipeline.Features.Tests.Imports.Files;

public sealed class RememberedEncodingTests
{
    static string Sheet(int day) => $"{Team.Hours}Zoë,p,2025-11-0{day},2";

    static async Task<string?> RecallAsync(Team team, byte[] file, string query = "dry_run=true")
    {
        var response = JsonNode.Parse((await team.SendAsync("POST", $"sources?{query}", file)).Text)!;
        return (string?)response["remembered_settings"]?["encoding"];
    }

    [Fact]
    public async Task A_lead_is_offered_the_last_encoding_only_for_a_file_that_is_not_UTF_8()
    {
        var team = await Team.CreateAsync();
        var (first, next) = (Encoding.Latin1.GetBytes(Sheet(3)), Encoding.Latin1.GetBytes(Sheet(5)));
        var utf8 = Encoding.UTF8.GetBytes(Sheet(7).Replace('ë', 'e'));
        Assert.Null(await RecallAsync(team, first));
        await team.OkAsync("POST", "sources?encoding=cp1252", utf8);
        await team.OkAsync("POST", "sources?encoding=windows-1252", first);
        await team.OkAsync("POST", "sources?encoding=utf-8", Sheet(9));

        Assert.Equal("windows-1252", await RecallAsync(team, next));
        Assert.Null(await RecallAsync(team, utf8));
        Assert.Null(await RecallAsync(team, Encoding.Unicode.GetBytes(Team.Hours)));
        Assert.Null(await RecallAsync(team, next, "dry_run=true&encoding=shift_jis"));
        Assert.Null(await RecallAsync(team with { Role = "producer" }, next));
        Assert.Null(await RecallAsync(await Team.CreateAsync(), next));
        (await team.SendAsync("POST", "sources", next)).AssertProblem(400, "invalid_encoding");
        Assert.Equal(6, await team.HoursAsync());
    }
}
