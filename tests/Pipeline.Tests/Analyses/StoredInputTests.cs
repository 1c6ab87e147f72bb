using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>Analyses of stored events. An algorithm receives the same values that the statistics API reports.</summary>
[Slow]
public sealed class StoredInputTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static async Task<(HttpStatusCode Status, JsonElement Body)> AnalyzeAsync(
        Uri api,
        string algorithm,
        string events,
        string parameters = "{}"
    )
    {
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(api, "api/v1/analyze"),
            new StringContent(
                $$$"""{"algorithm":"{{{algorithm}}}","parameters":{{{parameters}}},"input":{"events":{{{events}}}},"timeout_seconds":60}""",
                Encoding.UTF8,
                "application/json"
            ),
            Cancellation
        );
        return (response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation));
    }

    static Task<JsonElement> GetAsync(Uri api, string path) =>
        PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(new Uri(api, path), Cancellation);

    [Fact]
    public async Task Series_durations_and_features_match_the_stored_statistics()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(4);
        var engine = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,engine"),
            ("Pipeline__Analysis__Python", "off")
        );
        await pipeline.Topic.PublishAsync(RealEvents.Sample(4000).Select(e => new TopicRecord(e.Key, e.Bytes)));
        await pipeline.WaitUntilStoredAsync();
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()))).Url;
        var (project, days, from, to) = (
            await pipeline.Database.RowsAsync(
                """
                SELECT project_id, count(DISTINCT date_trunc('day', bucket AT TIME ZONE 'UTC'))::int, date_trunc('day', min(bucket), 'UTC'), date_trunc('day', max(bucket), 'UTC') + interval '1 day'
                FROM pipeline.activity GROUP BY 1 ORDER BY sum(events) DESC LIMIT 1
                """,
                r => (r.GetString(0), r.GetInt32(1), r.GetDateTime(2), r.GetDateTime(3))
            )
        ).Single();
        var window =
            $"\"project_id\":{JsonSerializer.Serialize(project)},\"from\":\"{from:yyyy-MM-dd'T'HH:mm:ss'Z'}\",\"to\":\"{to:yyyy-MM-dd'T'HH:mm:ss'Z'}\"";
        var statistics = await GetAsync(
            api,
            $"api/v1/stats/projects/{Uri.EscapeDataString(project)}?from={from:yyyy-MM-dd'T'HH:mm:ss'Z'}&to={to:yyyy-MM-dd'T'HH:mm:ss'Z'}"
        );

        var (status, sum) = await AnalyzeAsync(
            api,
            "sum",
            $$"""{"metric":"total_annotations","bucket":"day",{{window}}}"""
        );
        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Equal(
            statistics.GetProperty("total_annotations").GetDouble(),
            sum.GetProperty("result").GetProperty("value").GetDouble()
        );
        var rows = sum.GetProperty("metadata").GetProperty("rows").EnumerateArray().Select(r => r.GetString()).ToList();
        Assert.Equal(((to - from).TotalDays, $"{from:yyyy-MM-dd'T'HH:mm:ss'Z'}"), (rows.Count, rows[0]));
        CurrentTest.Log($"{rows.Count} days, {days} of them with events");
        await AssertMonthsAsync(api, window, statistics.GetProperty("total_annotations").GetDouble());
        await AssertDurationsAsync(pipeline, api, project, window);
        await AssertFeaturesAsync(pipeline, api, project, window);
        await AssertRejectedAsync(api);
    }

    /// <summary>With a time zone, months start at different instants, but the total is the same.</summary>
    static async Task AssertMonthsAsync(Uri api, string window, double total)
    {
        var months = await AnalyzeAsync(
            api,
            "sum",
            $$"""{"metric":"total_annotations","bucket":"month","tz":"Asia/Kathmandu",{{window}}}"""
        );
        Assert.Equal(total, months.Body.GetProperty("result").GetProperty("value").GetDouble());
        Assert.EndsWith(
            "T18:15:00Z",
            months.Body.GetProperty("metadata").GetProperty("rows")[1].GetString(),
            StringComparison.Ordinal
        );
    }

    static async Task AssertDurationsAsync(PipelineUnderTest pipeline, Uri api, string project, string window)
    {
        var durations = (await AnalyzeAsync(api, "sum", $$"""{"metric":"durations",{{window}}}""")).Body.GetProperty(
            "result"
        );
        var raw = (
            await pipeline.Database.RowsAsync(
                "SELECT count(*)::int, sum((convert_from(value, 'UTF8')::json -> 'data' ->> 'duration')::float8) FROM pipeline.events WHERE event_type = 1 AND project_id = $1",
                r => (r.GetInt32(0), r.GetDouble(1)),
                project
            )
        ).Single();
        Assert.Equal(raw.Item1, durations.GetProperty("n").GetInt32());
        Assert.Equal(raw.Item2, durations.GetProperty("value").GetDouble(), raw.Item2 * 1e-12);
    }

    static async Task AssertFeaturesAsync(PipelineUnderTest pipeline, Uri api, string project, string window)
    {
        var features = await AnalyzeAsync(
            api,
            "correlation",
            $$"""{"metric":"user_features",{{window}}}""",
            """{"nan":"propagate"}"""
        );
        var users = await pipeline.Database.ValueAsync<long>(
            "SELECT count(DISTINCT user_id) FROM pipeline.activity WHERE project_id = $1",
            project
        );
        CurrentTest.Log(
            $"{users} users: {features.Body.GetRawText()[..Math.Min(300, features.Body.GetRawText().Length)]}"
        );
        if (users >= 2)
        {
            Assert.Equal(
                (HttpStatusCode.OK, users),
                (features.Status, features.Body.GetProperty("metadata").GetProperty("users").GetArrayLength())
            );
            Assert.Equal(8, features.Body.GetProperty("result").GetProperty("matrix").GetArrayLength());
        }
        else
            Assert.Equal("too_few_values", features.Body.GetProperty("error").GetProperty("code").GetString());
    }

    static readonly (string Events, string Path, string Text)[] InvalidInputs =
    [
        ("""{"metric":"total_annotation","project_id":"p"}""", "/input/events/metric", "total_annotations"),
        ("""{"metric":"items","project_id":"raods"}""", "/input/events/project_id", "raods"),
        ("""{"metric":"durations","project_id":"raods"}""", "/input/events/project_id", "raods"),
        ("""{"metric":"user_features","project_id":"raods"}""", "/input/events/project_id", "raods"),
        ("""{"metric":"items","user_id":"unknown"}""", "/input/events/user_id", "No events"),
        ("""{"metric":"items","project_id":"p","from":"2999-01-01"}""", "/input/events/to", "no whole bucket"),
        ("""{"metric":"items"}""", "/input/events/project_id", "required"),
        ("""{"metric":"user_features","user_id":"u"}""", "/input/events/project_id", "required"),
        ("""{"metric":"items","project_id":"p","bucket":"year"}""", "/input/events/bucket", "hour, day, week or month"),
        ("""{"metric":"durations","project_id":"p","bucket":"day"}""", "/input/events/bucket", "no bucket"),
        (
            """{"metric":"items","project_id":"p","bucket":"hour","from":"2000-01-01T00:00:00Z","to":"2024-01-01T00:00:00Z"}""",
            "/input/events",
            "10000"
        ),
    ];

    /// <summary>
    /// Sends each request 20 times, because invalid requests must not count as store failures and open the circuit
    /// breaker.
    /// </summary>
    static async Task AssertRejectedAsync(Uri api)
    {
        for (var i = 0; i < 20; i++)
            foreach (var (events, path, text) in InvalidInputs)
            {
                var (actualStatus, body) = await AnalyzeAsync(api, "sum", events);
                Assert.InRange((int)actualStatus, 400, 422);
                Assert.Equal(path, body.GetProperty("error").GetProperty("path").GetString());
                Assert.Contains(
                    text,
                    body.GetProperty("error").GetProperty("message").GetString(),
                    StringComparison.Ordinal
                );
            }
    }

    /// <summary>
    /// Events are stored as they were sent, so they can contain a byte order mark or a number in a string.
    /// </summary>
    [Fact]
    public async Task Durations_are_read_in_any_JSON_notation_and_user_ids_are_normalized()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var engine = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,engine"),
            ("Pipeline__Analysis__Python", "off")
        );
        const string Work =
            """{"event_type":"annotation","timestamp":"2024-03-05T10:00:00Z","user_id":"José","project_id":"p","data":{"type":"create","annotationType":"box","duration":1000,"success":true}}""";
        string[] written =
        [
            Work,
            "\ufeff" + Work.Replace("1000", "2000", StringComparison.Ordinal),
            Work.Replace("1000", "\" 3000 \"", StringComparison.Ordinal),
            Work.Replace("1000", "1e-400", StringComparison.Ordinal),
            Work.Replace("1000", "0,\"durationUnknown\":true", StringComparison.Ordinal),
            // A second day, on which the annotation at 20:00 is slow.
            .. Enumerable
                .Range(0, 24)
                .Select(hour =>
                    Work.Replace("05T10", $"06T{hour:00}", StringComparison.Ordinal)
                        .Replace("1000", hour == 20 ? "90000" : $"{100 * hour}", StringComparison.Ordinal)
                ),
        ];
        await pipeline.Topic.PublishAsync(
            written.Select(w => new TopicRecord("José"u8.ToArray(), Encoding.UTF8.GetBytes(w)))
        );
        await pipeline.WaitUntilStoredAsync();
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()))).Url;
        const string Window = "\"project_id\":\"p\",\"from\":\"2024-03-05T00:00:00Z\",\"to\":\"2024-03-06T00:00:00Z\"";
        var sum = (await AnalyzeAsync(api, "sum", $$"""{"metric":"durations",{{Window}}}""")).Body.GetProperty(
            "result"
        );
        Assert.Equal((4, 6000.0), (sum.GetProperty("n").GetInt32(), sum.GetProperty("value").GetDouble()));
        var series = await AnalyzeAsync(
            api,
            "sum",
            $$"""{"metric":"total_annotations","user_id":"Jose\u0301",{{Window}}}"""
        );
        Assert.Equal(
            (5.0, "José"),
            (
                series.Body.GetProperty("result").GetProperty("value").GetDouble(),
                series.Body.GetProperty("metadata").GetProperty("user_id").GetString()
            )
        );

        // The unknown duration must not shift the times.
        foreach (var (zone, date) in new[] { ("UTC", "2024-03-06"), ("Asia/Shanghai", "2024-03-07") })
        {
            var events = $$"""{"metric":"durations","project_id":"p","to":"2024-03-08","tz":"{{zone}}"}""";
            var metadata = (await AnalyzeAsync(api, "anomalies", events)).Body.GetProperty("metadata");
            Assert.Equal("""["2024-03-06T20:00:00Z"]""", metadata.GetProperty("index_rows").GetRawText());
            Assert.Equal($"[\"{date}\"]", metadata.GetProperty("index_dates").GetRawText());
        }
    }

    /// <summary>
    /// Only one of three days has annotations. The other two have no mean, and a user who only clicked has no rank.
    /// </summary>
    [Theory]
    [InlineData("avg_annotation_time", "5000")]
    [InlineData("time_per_object_mean_ms", "5000")]
    [InlineData("success_rate", "1")]
    public async Task Days_without_annotations_do_not_lower_the_mean(string metric, string value)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,engine"),
            ("Pipeline__Analysis__Python", "off")
        );
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()))).Url;
        using var sent = await PipelineUnderTest.Http.PostAsync(
            new Uri(api, "api/v1/events/batch"),
            new StringContent(
                """
                {"batch_id":"b","events":[
                {"event_type":"annotation","timestamp":"2024-03-05T10:00:00Z","user_id":"works","project_id":"p","data":{"type":"create","annotationType":"box","annotationId":"a","duration":5000,"success":true}},
                {"event_type":"user_interaction","timestamp":"2024-03-06T10:00:00Z","user_id":"clicks","project_id":"p","data":{"action":"click"}}]}
                """,
                Encoding.UTF8,
                "application/json"
            ),
            Cancellation
        );
        Assert.Equal(HttpStatusCode.OK, sent.StatusCode);
        await pipeline.WaitUntilStoredAsync();

        const string Events = """ "project_id":"p","from":"2024-03-04T00:00:00Z","to":"2024-03-07T00:00:00Z" """;
        var mean = (
            await AnalyzeAsync(api, "mean", $$"""{"metric":"{{metric}}",{{Events}}}""", """{"nan":"omit"}""")
        ).Body.GetProperty("result");
        Assert.Equal(
            (value, 1),
            (
                mean.GetProperty("value").GetRawText().Replace(".0", "", StringComparison.Ordinal),
                mean.GetProperty("n").GetInt32()
            )
        );

        var ranks = (
            await GetAsync(
                api,
                $"api/v1/stats/projects/p/leaderboard?metric={metric}&order=asc&from=2024-03-04&to=2024-03-07"
            )
        )
            .GetProperty("users")
            .EnumerateArray()
            .ToDictionary(u => u.GetProperty("user_id").GetString()!, u => u.GetProperty("rank").GetRawText());
        Assert.Equal(("1", "null"), (ranks["works"], ranks["clicks"]));
    }

    /// <summary>
    /// There are more slow queries than a pool has connections, so anything that queued behind them would time out
    /// after five seconds.
    /// </summary>
    [Fact]
    [Release]
    public async Task Slow_queries_do_not_block_analysis_jobs_or_health_checks()
    {
        const int Queries = 40;
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var engine = await pipeline.StartProcessorsAsync([
            .. queues.Settings,
            ("Pipeline__Processors__Roles", "engine,analysis,results-postgres,failures"),
            ("Pipeline__Analysis__Python", "off"),
            // The slow queries must stay blocked until the end of the test.
            ("Pipeline__Postgres__CommandTimeout", "00:01:00"),
        ]);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()));
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), pipeline.Database.HasSchemaAsync);
        await pipeline.Database.RowsAsync(
            "INSERT INTO pipeline.members (tenant, project_id, user_id) VALUES ('default', 'p', 'u')",
            _ => 0
        );
        // A series needs an event that isn't after its window.
        await pipeline.Database.RowsAsync(
            """
            INSERT INTO rev_1.activity (log_id, tenant, user_id, project_id, bucket, event_type, tool, annotation_type,
                events, succeeded, durations, duration_us, duration_outliers, first_at, last_at)
            VALUES (1, 'default', 'u', 'p', '2024-01-01Z', 1, '', '', 1, 1, 0, 0, 0, '2024-01-01Z', '2024-01-01Z')
            """,
            _ => 0
        );
        var tableLock = await pipeline.Database.LockAsync("pipeline.activity");
        var statistics = Enumerable
            .Range(0, Queries)
            .Select(_ => PipelineUnderTest.Http.GetAsync(new Uri(ingest.Url, "api/v1/stats/projects/p"), Cancellation))
            .ToList();
        var inputs = Enumerable
            .Range(0, Queries)
            .Select(_ => AnalyzeAsync(ingest.Url, "sum", """{"metric":"events","project_id":"p"}"""))
            .ToList();
        await Until.TrueAsync("both kinds of query wait for the lock", TimeSpan.FromSeconds(30), async () =>
            await pipeline.Database.ValueAsync<long>(
                """
                SELECT count(DISTINCT application_name) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'
                """
            ) == 2
        );

        // This runs long enough for anything that is queued behind the slow queries to time out.
        for (var i = 0; i < 8; i++)
        {
            using var accepted = await PipelineUnderTest.Http.PostAsync(
                new Uri(ingest.Url, "api/v1/compute"),
                new StringContent(
                    $$$"""{"request_id":"{{{i}}}","algorithm":"sum","input":{"values":[1,1]}}""",
                    Encoding.UTF8,
                    "application/json"
                ),
                Cancellation
            );
            Assert.Equal(HttpStatusCode.Accepted, accepted.StatusCode);
            Assert.Equal(
                "completed",
                (await GetAsync(ingest.Url, $"api/v1/task/{i}?wait=20")).GetProperty("status").GetString()
            );
            foreach (var host in (Uri[])[ingest.Url, engine.Url])
                Assert.True(
                    (await GetAsync(host, "health"))
                        .GetProperty("dependencies")
                        .GetProperty("postgres")
                        .GetProperty("healthy")
                        .GetBoolean()
                );
            await Task.Delay(TimeSpan.FromSeconds(1), Cancellation);
        }
        Assert.DoesNotContain(inputs, i => i.IsCompleted);

        await tableLock.DisposeAsync();
        Assert.All(await Task.WhenAll(inputs), i => Assert.Equal(HttpStatusCode.OK, i.Status));
        // Requests that didn't get a connection in time return 503, and the client can retry them.
        Assert.All(await Task.WhenAll(statistics), s =>
            Assert.Contains(s.StatusCode, (HttpStatusCode[])[HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable])
        );
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
    }
}
