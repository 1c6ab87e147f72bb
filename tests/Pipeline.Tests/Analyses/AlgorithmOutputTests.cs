using System.Text;
using System.Text.Json;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Pipeline.Tests.Analyses.AnalysisCalls;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>What an author sees of a Python algorithm: its output, and a warning about empty buckets.</summary>
[Slow]
public sealed class AlgorithmOutputTests : IDisposable
{
    const string Mark = "printed-mark";

    // The cost is high enough for both result caches.
    const string Talks = $$"""
        from pipeline_algorithms import Cost, algorithm

        @algorithm(version="1", cost=Cost(fixed_ms=200))
        def talks(given, params):
            print("{{Mark}}\n\x1b" + "x" * int(given.values[0]))
            return {"value": 1 / (len(given.values) - 2)}
        """;

    readonly string _folder = Directory.CreateTempSubdirectory("algorithms").FullName;
    readonly DateTime _now = DateTime.UtcNow;

    /// <summary>A zone in which it is about noon, so that no day ends during the test.</summary>
    string Zone => $"Etc/GMT{_now.Hour - 12:+0;-0}";

    const string Series = "'name':'render','metric':'p50','value':'data.fps'";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Output_and_empty_buckets_are_shown_in_responses_and_previews_but_never_stored()
    {
        var algorithms = Directory.CreateDirectory($"{_folder}/algorithms").FullName;
        File.WriteAllText($"{algorithms}/talks.py", Talks);
        File.Copy($"{Repository.Root}/examples/python/alert/sudden_drop.py", $"{algorithms}/sudden_drop.py");
        File.WriteAllText(
            $"{_folder}/schedules.yaml",
            $"- {{ name: talks, algorithm: talks, cron: '0 0 * * *', time_zone: {Zone}, input: {{ {Series}, window: 28d }} }}"
        );
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
            ("Pipeline__Analysis__PythonAlgorithms", algorithms),
            ("Pipeline__Analysis__SchedulesFile", $"{_folder}/schedules.yaml")
        );
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", $"{processors.Url}"))).Url;
        await SendEventsAsync(api);
        await pipeline.WaitUntilStoredAsync();
        await PythonAsync(processors);

        await AssertResponsesAsync(api);
        var drop = Request("sudden_drop", $"'events':{{{Series},'days':28,'tz':'{Zone}'}}");
        var (_, found) = await PostAsync(api, drop);
        Assert.Equal("[27]", $"{found.GetProperty("result").GetProperty("anomalies")}");
        Assert.Equal(
            "empty_buckets",
            $"{found.GetProperty("metadata").GetProperty("warnings")[0].GetProperty("code")}"
        );

        var preview = await PipelineCommand.RunAsync(["schedules", "run", "talks"], ("INGEST_URL", $"{api}"));
        Assert.Contains("1 of 28 buckets", preview.Output, StringComparison.Ordinal);
        Assert.Contains($"  Output: {Mark}\n  Output: \\u001bx", preview.Output, StringComparison.Ordinal);

        foreach (var job in (string[])[drop, Request("talks", "'values':[7]"), Request("talks", "'values':[7,7]")])
            await PostAsync(api, job, "api/v1/compute");
        await EndedAsync(pipeline, 3);
        List<string> stored =
        [
            .. (await TopicRecords.ReadAsync(pipeline.Results)).Select(r => Encoding.UTF8.GetString(r.Value!)),
            .. await pipeline.Database.RowsAsync(
                """
                SELECT t::text FROM control.tasks t UNION ALL SELECT d::text FROM pipeline.dead_letters d
                UNION ALL SELECT convert_from(result, 'utf8') FROM control.cached_results
                """,
                r => r.GetString(0)
            ),
            processors.Output,
        ];
        Assert.NotEqual(0, await pipeline.CountAsync("control.cached_results"));
        Assert.All(stored, text => Assert.DoesNotMatch($"{Mark}|empty_buckets", text));
    }

    static async Task AssertResponsesAsync(Uri api)
    {
        const string Expected = $"{Mark}\n\u001bx\n";
        Assert.Equal(Expected, Output((await PostAsync(api, Request("talks", "'values':[1]"))).Body));
        // The second response comes from the cache.
        Assert.Null(Output((await PostAsync(api, Request("talks", "'values':[1]"))).Body));
        var (status, problem) = await PostAsync(api, Request("talks", "'values':[1,1]"));
        Assert.Equal((422, Expected), ((int)status, Output(problem)));
        var (_, float64) = await Float64Calls.PostAsync(api, "algorithm=talks", Float64Calls.Bytes(1, 2, 3));
        Assert.Equal(Expected, Output(float64));

        var requests = string.Join(',', Enumerable.Repeat(Request("talks", "'values':[8000,1]"), 200));
        var (_, batch) = await PostAsync(api, $$"""{"requests":[{{requests}}]}""", "api/v1/analyze/batch");
        var outputs = batch.GetProperty("results").EnumerateArray().Select(Output).ToList();
        Assert.StartsWith(Mark, outputs[0], StringComparison.Ordinal);
        Assert.InRange(outputs.Sum(output => output!.Length), 990_000, 1_010_000);
    }

    static string? Output(JsonElement body) => body.TryGetProperty("output", out var text) ? text.GetString() : null;

    static string Request(string algorithm, string input) =>
        $$"""{'algorithm':'{{algorithm}}','input':{ {{input}} } }""".Replace('\'', '"');

    /// <summary>28 days with a drop on the last, and no event on the same weekday two weeks before it.</summary>
    async Task SendEventsAsync(Uri api)
    {
        var events = Enumerable
            .Range(1, 28)
            .Where(daysAgo => daysAgo != 15)
            .Select(daysAgo => new
            {
                event_type = "custom",
                timestamp = _now.AddDays(-daysAgo),
                user_id = "ada",
                project_id = "streets",
                data = new { name = "render", fps = daysAgo == 1 ? 10 : 60 },
            });
        var (status, body) = await PostAsync(api, JsonSerializer.Serialize(new { events }), "api/v1/events/batch");
        Assert.True((int)status is 200 or 202, $"{body}");
    }
}
