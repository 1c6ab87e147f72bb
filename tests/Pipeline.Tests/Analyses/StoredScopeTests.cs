using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>Which days and which people an analysis of stored events covers.</summary>
[Slow]
public sealed class StoredScopeTests : IDisposable
{
    readonly string _schedules = Path.GetTempFileName();
    Uri _api = null!;

    public void Dispose() => File.Delete(_schedules);

    [Fact]
    public async Task A_series_starts_with_the_first_event_and_merged_people_count_as_one()
    {
        await File.WriteAllTextAsync(
            _schedules,
            """
            - { name: people, algorithm: threshold, parameters: { min: 1 }, cron: "0 0 1 1 *",
                input: { metric: annotations_completed, window: 9d, each: user, least_days: 3 } }
            - { name: gaps, algorithm: threshold, parameters: { max: 5 }, cron: "0 0 1 1 *",
                input: { name: load, metric: max, value: data.ms, window: 9d, skip_empty: true } }
            - { name: work, algorithm: threshold, parameters: { min: 1 }, cron: "0 0 1 1 *",
                input: { metric: annotations_completed, project_id: p, window: 9d } }
            - { name: loads, algorithm: threshold, parameters: { min: 1 }, cron: "0 0 1 1 *",
                input: { name: load, window: 9d } }
            """
        );
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var engine = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__SchedulesFile", _schedules)
        );
        _api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", $"{engine.Url}"))).Url;
        await PostAsync(
            "events/batch",
            $"{{'events':[{string.Join(',', [Work("bo", 4), Work("ada", 6), Work("ada", 7), Work("ada2", 7), Work("ada2", 9), Load(5, 1), Load(8, 9)])}]}}"
        );
        await pipeline.WaitUntilStoredAsync();
        await pipeline.Database.RowsAsync(
            "INSERT INTO control.people (tenant, user_id, person_id, merged_into) VALUES ('default', 'ada', 'ada', NULL), ('default', 'ada2', 'ada', 'ada')",
            _ => 0
        );

        const string Objects = "'metric':'annotations_completed','project_id':'p'";
        Assert.Equal("03-04 [1,0,1,2,0,1]", await SeriesAsync(Objects));
        Assert.Equal("03-05 [0,1,2,0,1]", await SeriesAsync(Objects, from: 5));
        Assert.Equal("03-06 [1,2,0,1]", await SeriesAsync($"{Objects},'user_id':'ada'"));
        Assert.Equal("03-06 [1,2,0,1]", await SeriesAsync($"{Objects},'user_id':'ada2'"));
        Assert.Equal("too_few_values", await SeriesAsync(Objects, to: 3));
        Assert.Equal("03-05 [1,0,0,1,0]", await SeriesAsync("'name':'load'"));
        Assert.Equal("03-06 [0,0,1,0]", await SeriesAsync("'name':'load'", from: 6));
        Assert.Equal("03-05 [0,0,0,1,0]", await SeriesAsync("'name':'load','filter':'data.ms>5'"));
        Assert.Equal("too_few_values", await SeriesAsync("'name':'load'", to: 3));

        var durations = await AnalyzeAsync("sum", "'metric':'durations','user_id':'ada2'");
        Assert.Equal(4000, (double)durations["result"]!["value"]!);
        var features = await AnalyzeAsync("correlation", "'metric':'user_features','project_id':'p'");
        Assert.Equal("""["ada","bo"]""", features["metadata"]!["users"]!.ToJsonString());

        // Neither id has three days on its own, and the days before Ada's first aren't below the limit.
        Assert.Matches(@"ada\b.*\n  Anomalies: 2024-03-08\S*( \(0\))?\n", await PreviewAsync("people"));
        Assert.Contains("Anomalies: 2024-03-08", await PreviewAsync("gaps"), StringComparison.Ordinal);
        // On the day of the first event, the window has only the days before it.
        foreach (var (schedule, day) in ((string, int)[])[("work", 4), ("loads", 5)])
            Assert.Equal(
                "no_data",
                $"{(await PostAsync($"schedules/{schedule}/preview?at=2024-03-0{day}", "{}"))["state"]}"
            );
    }

    static string Work(string user, int day) =>
        Event("annotation", user, day, "{'type':'create','annotationType':'box','duration':1000,'success':true}");

    static string Load(int day, int ms) => Event("custom", "bo", day, $"{{'name':'load','ms':{ms}}}");

    static string Event(string type, string user, int day, string data) =>
        $"{{'event_type':'{type}','timestamp':'2024-03-0{day}T10:00:00Z','user_id':'{user}','project_id':'p','data':{data}}}";

    /// <returns>The first day and the values, or the code of the error.</returns>
    async Task<string> SeriesAsync(string fields, int from = 1, int to = 9)
    {
        var response = await AnalyzeAsync("median", fields, from, to);
        if (response["error"] is { } error)
            return $"{error["code"]}";
        var metadata = response["metadata"]!;
        Assert.Equal($"{metadata["rows"]![0]}", $"{metadata["window"]!["from"]}");
        return $"{$"{metadata["dates"]![0]}"[5..]} {metadata["values"]!.ToJsonString()}";
    }

    Task<JsonNode> AnalyzeAsync(string algorithm, string fields, int from = 1, int to = 9) =>
        PostAsync(
            "analyze",
            $"{{'algorithm':'{algorithm}','parameters':{{'nan':'propagate'}},'input':{{'events':{{{fields},'from':'2024-03-0{from}','to':'2024-03-0{to}'}}}}}}"
        );

    async Task<JsonNode> PostAsync(string route, string json)
    {
        using var response = await PipelineUnderTest.Http.PostAsJsonAsync(
            new Uri(_api, $"api/v1/{route}"),
            JsonNode.Parse(json.Replace('\'', '"'))
        );
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }

    async Task<string> PreviewAsync(string schedule)
    {
        var (code, output) = await CommandLineTests.RunAsync(_api, "schedules", "run", schedule, "--at", "2024-03-10");
        Assert.True(code == 0, output);
        return output;
    }
}
