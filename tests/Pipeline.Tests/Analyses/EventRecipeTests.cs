using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Analyses.AnalysisCalls;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>Runs the recipes of docs/send/custom-events.md, and the same queries as analyses and schedules.</summary>
[Slow]
public sealed class EventRecipeTests : IDisposable
{
    readonly string _schedules = Path.GetTempFileName();
    readonly DateTime _recent = DateTime.UtcNow.AddHours(-2);
    Uri _api = null!;

    public void Dispose() => File.Delete(_schedules);

    [Fact]
    public async Task Each_recipe_of_the_guide_answers_its_question_and_analyses_agree()
    {
        await File.WriteAllTextAsync(
            _schedules,
            """
            - { name: errors, algorithm: threshold, parameters: { max: 0.1 }, cron: "0 0 1 1 *", input: { name: lidar_frame_loaded,
                share: data.failed=true, filter: [data.ms>=1000], each: version, bucket: hour, window: 5h } }
            - { name: slowest, algorithm: max, cron: "0 0 1 1 *", input: { name: lidar_frame_loaded, metric: values, value: data.ms, window: 1d } }
            - { name: counted, algorithm: max, cron: "0 0 1 1 *", input: { name: lidar_frame_loaded, value: data.ms, bucket: hour, window: 5h } }
            """
        );
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__SchedulesFile", _schedules)
        );
        _api = (
            await pipeline.StartIngestAsync(
                ("Pipeline__Analysis__Engines__0", $"{processors.Url}"),
                ("Pipeline__Ingest__Operations", "true")
            )
        ).Url;
        await SendAsync("1.0", Enumerable.Range(0, 10), _recent);
        await SendAsync("1.1", Enumerable.Range(10, 10), _recent);
        await SendAsync("0.9", [1, 2, 3], new DateTime(2026, 3, 2, 9, 41, 30, DateTimeKind.Utc));
        await SendAsync("0.9", [1], _recent.AddDays(-7));
        await pipeline.WaitUntilStoredAsync();

        await AssertRecipesAsync();
        await AssertAnalysesAsync();
        await AssertSchedulesAsync();
        Assert.Equal(
            ["10 4 0.2 1891"],
            await pipeline.Database.RowsAsync(
                """
                SELECT concat_ws(' ', count, distinct_count, share, round(p99))
                FROM pipeline.panel_event_series(now() - interval '1 day', now(), 'minute', 'UTC', 'lidar_frame_loaded', 'data.ms',
                    p_conditions => ARRAY['data.ms>=1e3', 'version!=0.9'], p_distinct => 'user_id', p_share => ARRAY['data.failed=true'])
                """,
                row => row.GetString(0)
            )
        );

        await AssertErasureAsync(pipeline);
    }

    async Task AssertRecipesAsync()
    {
        var recipes = Documentation.Commands("docs/send/custom-events.md", "Recipes").Split("\n# ");
        Dictionary<string, string> output = [];
        foreach (var recipe in recipes[1..])
        {
            var script = $"INGEST_URL={_api.GetLeftPart(UriPartial.Authority)}\n{recipes[0]}\n# {recipe}";
            output[recipe.Split('\n')[0]] = (await Bash.RunAsync(script, TimeSpan.FromMinutes(1))).Output;
        }
        string Take(string recipe) =>
            output.Remove(recipe, out var text) ? text : throw new KeyNotFoundException(recipe);
        string Rows(string recipe, params string[] fields) => Describe(JsonNode.Parse(Take(recipe))!, fields);

        Assert.Equal("front 1710 1782, rear 1810 1882", Rows("p95 and p99 per sensor", "p95", "p99"));
        Assert.Equal("1.0 855, 1.1 1855", Rows("p95 per version of the tool", "p95"));
        Assert.Equal("0.2", Rows("error rate", "share"));
        Assert.Equal("4", Rows("different people per day", "distinct_count"));
        Assert.Equal("3", Rows("slow loads in Firefox", "count"));
        Assert.Equal("opened 12, saved 5", Rows("funnel: the tasks that reached each step", "distinct_count"));
        var weeks = Take("this week and last")
            .Split("{\"name\"")[1..]
            .Select(text => JsonNode.Parse("{\"name\"" + text)!);
        Assert.Equal(2, weeks.Count());
        foreach (var week in weeks)
        {
            bool Covers(DateTime time) =>
                time >= (DateTime)week["window"]!["from"]! && time < (DateTime)week["window"]!["to"]!;
            Assert.Equal(
                Covers(_recent) ? "20"
                    : Covers(_recent.AddDays(-7)) ? "1"
                    : "",
                Describe(week, "count")
            );
        }
        var histogram = JsonNode.Parse(Take("histogram"))!["result"]!;
        Assert.Equal(
            (20, 1900),
            (histogram["counts"]!.AsArray().Sum(n => (int)n!), (double)histogram["edges"]!.AsArray()[^1]!)
        );
        Assert.Equal("2026-03-02T09:41:00Z 3", Rows("the minute of a spike", "start", "count"));
        Assert.Equal(
            ["u1", "u2", "u3"],
            Rows("the events behind it", "user_id").Split(", ").Order(StringComparer.Ordinal)
        );
        var file = Csv.Read(Take("export for a notebook"));
        Assert.Equal(19_000, file[1..21].Sum(row => long.Parse(row[file[0].IndexOf("data.ms")], null)));
        Assert.Empty(output);
    }

    static string Describe(JsonNode response, params string[] fields) =>
        string.Join(
            ", ",
            from row in response["rows"]!.AsArray()
            let values = (row["group"]?.AsObject().Select(key => key.Value) ?? []).Concat(
                fields.Select(field => row[field])
            )
            select string.Join(
                ' ',
                values.Select(v => v!.GetValueKind() == JsonValueKind.Number ? $"{Math.Round((double)v, 6)}" : $"{v}")
            )
        );

    async Task AssertAnalysesAsync()
    {
        Assert.Equal("1900", await MaxAsync("'metric':'values','value':'data.ms'"));
        Assert.Equal("900", await MaxAsync("'metric':'values','value':'data.ms','filter':'version!=1.1'"));
        Assert.Equal("/input/events/value", await MaxAsync("'value':'data.ms'"));
        Assert.Equal("1881", await MaxAsync("'metric':'p99','value':'data.ms','bucket':'minute','skip_empty':true"));
        Assert.Equal("0.25", await MaxAsync("'share':['data.ms>=500','data.ms<1000'],'skip_empty':true"));
        Assert.Equal("4", await MaxAsync("'distinct':'user_id','filter':{'data.browser.name':'firefox'}"));
        Assert.Equal("/input/events/filter", await MaxAsync("'filter':['data.sensr!=front']"));
        Assert.Equal("/input/events/filter", await MaxAsync("'filter':['data.sensor>1']"));
        Assert.Equal("/input/events/filter", await MaxAsync("'filter':{'data.ms>':1000}"));
        Assert.Equal("/input/events/filter", await MaxAsync("'filter':['data.ms=>1000']"));
        Assert.Equal("/input/events/share", await MaxAsync("'share':'data.failed'"));
        Assert.Equal("/input/events/share", await MaxAsync("'share':'data.failed=true','metric':'count'"));
        Assert.Equal("/input/events/bucket", await MaxAsync("'metric':'values','value':'data.ms','bucket':'day'"));

        var (_, grouped) = await PostAsync(
            _api,
            Request("correlation", "'metric':'values','value':'data.ms','group_by':'version'")
        );
        Assert.Equal("""["1.0","1.1"]""", $"{grouped.GetProperty("metadata").GetProperty("groups")}");
    }

    string Request(string algorithm, string fields) =>
        $$"""
            {'algorithm':'{{algorithm}}','input':{'events':{'name':'lidar_frame_loaded','from':'{{_recent.AddHours(
                -1
            ):O}}','to':'now',{{fields}} } } }
            """.Replace(
            '\'',
            '"'
        );

    /// <returns>The result and the codes of its warnings, or the path of the error.</returns>
    async Task<string> MaxAsync(string fields)
    {
        var response = JsonNode.Parse($"{(await PostAsync(_api, Request("max", fields))).Item2}")!;
        return response["error"] is { } error
            ? $"{error["path"]}"
            : string.Join(
                ' ',
                [
                    Math.Round((double)response["result"]!["value"]!, 6),
                    .. (response["metadata"]!["warnings"]?.AsArray() ?? []).Select(w => w!["code"]),
                ]
            );
    }

    async Task AssertSchedulesAsync()
    {
        var errors = await PreviewAsync("errors");
        Assert.Contains("share of data.failed=true in lidar_frame_loaded", errors, StringComparison.Ordinal);
        Assert.Contains(
            $"version=1.1\n  Anomalies: {_recent:yyyy-MM-dd'T'HH}:00:00Z",
            errors,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("version=1.0", errors, StringComparison.Ordinal);
        Assert.Contains(
            "1900",
            await PreviewAsync("slowest", "--at", $"{_recent.AddDays(1):yyyy-MM-dd}"),
            StringComparison.Ordinal
        );
        var counted = await PipelineCommand.RunAsync(["schedules", "run", "counted"], ("INGEST_URL", $"{_api}"));
        Assert.Contains("ignores value", counted.Output, StringComparison.Ordinal);
        Assert.Contains("State: failing", counted.Output, StringComparison.Ordinal);
        Assert.Equal(1, counted.ExitCode);

        async Task<string> PreviewAsync(params string[] arguments)
        {
            var result = await PipelineCommand.RunAsync(["schedules", "run", .. arguments], ("INGEST_URL", $"{_api}"));
            Assert.True(result.ExitCode == 0, result.Output + result.Error);
            return result.Output;
        }
    }

    async Task AssertErasureAsync(PipelineUnderTest pipeline)
    {
        string[] jobs =
        [
            "'metric':'values','value':'data.ms'",
            "'share':'data.assignee=u1','skip_empty':true",
            "'filter':['data.ms>1']",
            "'distinct':'user_id'",
        ];
        foreach (var fields in jobs)
            await PostAsync(_api, Request("max", fields), "api/v1/compute");
        await Until.DoneAsync(
            "the jobs end",
            () => pipeline.CountAsync("control.tasks WHERE result IS NOT NULL"),
            count => count == jobs.Length
        );

        await JobCalls.SendAsync(HttpMethod.Delete, new Uri(_api, "api/v1/events/events/u1"));

        await Until.DoneAsync(
            "only the count of people remains",
            () => pipeline.CountAsync("control.tasks"),
            count => count == 1
        );
    }

    async Task SendAsync(string version, IEnumerable<int> numbers, DateTime timestamp)
    {
        var events = numbers.Select(i => new
        {
            event_type = "custom",
            timestamp,
            user_id = $"u{i % 4}",
            project_id = "streets",
            task_id = $"t{i % 12}",
            data = new
            {
                name = "lidar_frame_loaded",
                ms = 100 * i,
                sensor = i % 2 == 0 ? "front" : "rear",
                failed = i % 5 == 0,
                step = i < 15 ? "opened" : "saved",
                browser = new { name = i % 3 == 0 ? "firefox" : "chrome" },
                assignee = "u1",
            },
        });
        var (status, body) = await PostAsync(
            _api,
            JsonSerializer.Serialize(new { metadata = new { version }, events }),
            "api/v1/events/batch"
        );
        Assert.True((int)status is 200 or 202, $"{body}");
    }
}
