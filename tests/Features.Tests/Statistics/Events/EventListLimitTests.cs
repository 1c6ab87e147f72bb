using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;

namespace Pipeline.Features.Tests.Statistics.Events;

public sealed class EventListLimitTests
{
    static object Custom(string name, IEnumerable<string> fields) =>
        PayCalls.Event(
            "ada",
            "p",
            PayCalls.At("11-03T09:00"),
            "custom",
            fields.Select(field => (field, (object)1)).Append(("name", name)).ToDictionary()
        );

    static async Task<Dictionary<string, JsonNode>> ListAsync(Team team) =>
        (await team.OkAsync("GET", "stats/events"))["events"]!
            .AsArray()
            .ToDictionary(e => (string)e!["name"]!, e => e!);

    [Fact]
    public async Task Wide_events_are_read_in_part_and_leave_other_names_exact_and_every_field_queryable()
    {
        const int Events = 20,
            Fields = 25_000;
        var team = await Team.CreateAsync();
        foreach (var batch in Enumerable.Range(0, Events).Chunk(5))
            await team.TrackAsync([
                .. batch.Select(e => Custom("wide", Enumerable.Range(0, Fields).Select(i => $"{e}_{i}").Append("all"))),
            ]);
        // Each subset of eight optional fields is a shape of its own.
        await team.TrackAsync([
            .. Enumerable
                .Range(0, 256)
                .Select(set =>
                    Custom("frame", Enumerable.Range(0, 8).Where(i => (set >> i & 1) == 1).Select(i => $"f{i}"))
                ),
        ]);

        var list = await ListAsync(team);

        Assert.Equal($"{Events} true", Team.Fields(list["wide"], "count has_more_fields"));
        Assert.Equal(100, list["wide"]["fields"]!.AsArray().Count);
        Assert.Equal("all", (string?)list["wide"]["fields"]![0]!["name"]);
        Assert.InRange((int)list["wide"]["fields"]![0]!["count"]!, 1, Events - 1);
        Assert.Equal("256 false", Team.Fields(list["frame"], "count has_more_fields"));
        Assert.Equal(Enumerable.Repeat(128, 8), list["frame"]["fields"]!.AsArray().Select(f => (int)f!["count"]!));
        var series = await team.OkAsync("GET", $"stats/events/series?name=wide&value=data.{Events - 1}_{Fields - 1}");
        Assert.Equal($"{Events} 1", Team.Fields(series["rows"]![0], "count sum"));
    }

    [Fact]
    public async Task The_list_has_the_most_frequent_names_and_says_when_there_are_more()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync([.. Enumerable.Range(0, 1000).Select(i => Custom($"n{i}", ["a"]))]);
        Assert.False((bool)(await team.OkAsync("GET", "stats/events"))["has_more"]!);

        await team.TrackAsync([Custom("z", ["a"]), Custom("z", ["a"])]);

        var list = await team.OkAsync("GET", "stats/events");
        Assert.Equal((true, 1000), ((bool)list["has_more"]!, list["events"]!.AsArray().Count));
        Assert.Equal("z 2 false", Team.Fields(list["events"]![0], "name count has_more_fields"));
    }
}
