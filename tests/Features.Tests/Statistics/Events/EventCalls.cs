using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;

namespace Pipeline.Features.Tests.Statistics.Events;

static class EventCalls
{
    public static object Custom(string data, string user = "ada", int minute = 0, string type = "custom") =>
        PayCalls.Event(user, "p", PayCalls.At("11-03T09:00").AddMinutes(minute), type, JsonElement.Parse(data));

    public static Task<JsonNode> SeriesAsync(Team team, string query) =>
        team.OkAsync("GET", $"stats/events/series?{query}");

    public static async Task<string[]> RowsAsync(Team team, string query, string fields = "count") =>
        [
            .. (await SeriesAsync(team, query))["rows"]!
                .AsArray()
                .Select(row =>
                    string.Join(
                        ' ',
                        [
                            .. row!["group"]!.AsObject().Select(key => (string?)key.Value ?? "null"),
                            Team.Fields(row, fields),
                        ]
                    )
                ),
        ];

    public static async Task<string[]> NamesAsync(Team team) =>
        [
            .. (await team.OkAsync("GET", "stats/events"))["events"]!
                .AsArray()
                .Select(e =>
                    $"{Team.Fields(e, "name count")}: {string.Join(", ", e!["fields"]!.AsArray().Select(f => Team.Fields(f, "name kind count")))}"
                ),
        ];

    public static string[] Reasons(JsonNode response) =>
        [.. response["incomplete_reasons"]!.AsArray().Select(r => (string)r!["code"]!)];
}
