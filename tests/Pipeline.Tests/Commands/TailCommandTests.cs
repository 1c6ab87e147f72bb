using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

public sealed class TailCommandTests
{
    static readonly (string, string)[] Encryption =
    [
        ("Pipeline__Privacy__DeadLetterKeys__0__Id", "k"),
        ("Pipeline__Privacy__DeadLetterKeys__0__Key", new string('7', 64)),
    ];

    static readonly (string, string) OperationsApi = ("Pipeline__Ingest__Operations", "true");

    static string Event(string type, string data, string user = "ada", string project = "streets") =>
        $$"""{"event_type":"{{type}}","timestamp":"{{DateTime.UtcNow:s}}Z","user_id":"{{user}}","project_id":"{{project}}","data":{{data}}}""";

    static string Box(int ms) => $$"""{"type":"create","annotationType":"box","duration":{{ms}},"success":true}""";

    static string Gold(string choices) =>
        Event("label", $$"""{"taskId":"t","role":"gold","answers":[{"question":"q","choices":{{choices}}}]}""");

    static async Task ProduceAsync(PipelineUnderTest pipeline, params string[] values)
    {
        await pipeline.Topic.PublishAsync(values.Select(v => new TopicRecord(null, Encoding.UTF8.GetBytes(v))));
        await pipeline.WaitUntilStoredAsync();
    }

    [Fact, Smoke]
    public async Task The_tail_shows_how_each_record_was_read_without_answers_or_control_characters()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync(Encryption);
        var ingest = await pipeline.StartIngestAsync([
            .. Encryption,
            OperationsApi,
            ("Pipeline__Privacy__PseudonymKey", new string('5', 64)),
        ]);
        await SendAsync(HttpMethod.Post, "events/batch", $$"""{"events":[{{Event("annotation", Box(1500), "bo")}}]}""");
        var deep = new string('[', 62) + new string(']', 62);
        await ProduceAsync(
            pipeline,
            Event("annotation", Box(99_000_000), "cy", "rivers"),
            Event(
                "custom",
                $$"""{"name":"雷达\u202e","big":"{{new string('x', 3000)}}","deep":{{deep}},"a":{"b":1,"b":2},"text":"\u001b[2J\u009b","duration":5}"""
            ),
            Gold("""["SECRET"]"""),
            $$"""{"specversion":"1.0","id":"1","source":"s","type":"t","data":{{Gold("\"SECRET\"")}}}""",
            Event("annotation", Box(1), project: @"\u001b[2J"),
            "SECRET"
        );

        var all = await EntriesAsync();
        Assert.Equal(
            [null, null, null, null, "invalid_label", "control_character", "malformed_json"],
            all.Select(e => (string?)e["reason"])
        );
        Assert.Equal([1500, null, null], all[..3].Select(e => (int?)e["counted_duration_ms"]));
        Assert.Equal("create", (string?)all[0]["name"]);
        Assert.True((DateTime)all[0]["occurred_at"]! < (DateTime)all[0]["timestamp"]!);
        Assert.Equal(["name", "a", "text", "duration"], all[2]["data"]!.AsObject().Select(f => f.Key));
        Assert.True((bool)all[2]["data_truncated"]!);
        var text = await RunAsync();
        CurrentTest.Log(text);
        Assert.Contains("stored custom 雷达", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("SECRET|[\u001b\u009b\u202e]", text + await RunAsync("--json"));

        Assert.Equal("3 4", await OffsetsAsync("--type", "label"));
        Assert.Equal("0 1 5", await OffsetsAsync("--name", "create"));
        Assert.Equal("2", await OffsetsAsync("--name", "雷达\u202e"));
        Assert.Equal("1", await OffsetsAsync("--project", "rivers"));
        Assert.Equal("4 5", await OffsetsAsync("--user", "ada", "-n", "2"));
        Assert.Equal("0", await OffsetsAsync("--user", "bo"));
        Assert.Equal("", await OffsetsAsync("--tenant", "other"));
        await SendAsync(HttpMethod.Put, "team/merges/cy", JsonSerializer.Serialize(new { into = "bo" }));
        Assert.Equal("0 1", await OffsetsAsync("--user", "cy"));

        async Task SendAsync(HttpMethod method, string path, string json)
        {
            using var request = new HttpRequestMessage(method, new Uri(ingest.Url, $"api/v1/{path}"));
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
            request.Headers.Add("X-Sent-At", $"{DateTime.UtcNow.AddHours(1):s}Z");
            using var response = await PipelineUnderTest.Http.SendAsync(request);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }

        async Task<string> RunAsync(params string[] options)
        {
            var (code, output, error) = await PipelineCommand.RunAsync([
                "tail",
                "--once",
                "--url",
                $"{ingest.Url}",
                .. options,
            ]);
            Assert.True(code == 0, error);
            return output;
        }

        async Task<JsonNode[]> EntriesAsync(params string[] options) =>
            [.. (await RunAsync(["--json", .. options])).Split('\n')[..^1].Select(line => JsonNode.Parse(line)!)];

        async Task<string> OffsetsAsync(params string[] options) =>
            string.Join(' ', (await EntriesAsync(options)).Select(e => e["offset"]));
    }

    [Fact, ChildProcess("Cli")]
    public async Task The_tail_follows_through_a_restart_and_a_promotion_until_it_is_stopped()
    {
        var usualTime = TimeSpan.FromSeconds(30);
        var url = $"http://127.0.0.1:{Ports.Free()}";
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(OperationsApi, ("ASPNETCORE_URLS", url));
        await using var tail = new HostProcess("Cli", [], "tail", "--url", url);
        await ProduceAsync(pipeline, Event("annotation", Box(1), "first"));
        await tail.WaitForLogAsync("user=first", usualTime);

        await ingest.AbortAsync();
        await tail.WaitForLogAsync("retrying", usualTime);
        await ProduceAsync(pipeline, Event("annotation", Box(1), "second"));
        var replays = new ReplayCalls(await pipeline.StartIngestAsync(OperationsApi, ("ASPNETCORE_URLS", url)));
        await replays.StartAsync($"name=tail&topic={pipeline.Topic.Name}");
        await replays.CaughtUpAsync("tail");
        await replays.PromoteAsync("tail");
        await ProduceAsync(pipeline, Event("annotation", Box(1), "third"));
        await tail.WaitForLogAsync("user=third", usualTime);

        Assert.Equal(0, await tail.StopAsync(usualTime));
        Assert.Equal(["first", "second", "third"], tail.Output.Split("user=")[1..].Select(rest => rest.Split(' ')[0]));
    }
}
