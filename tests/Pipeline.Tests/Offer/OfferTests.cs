using System.Net.Http.Json;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>
/// Every release keeps what earlier releases offered. <c>tests/Fixtures/offer</c> has one file per kind of name.
/// <c>PIPELINE_WRITE_PAGES=1 ./dev test Offer</c> adds new names and never removes one.
/// </summary>
public sealed class OfferTests
{
    static readonly Dictionary<string, Func<IEnumerable<string>>> Kinds = new()
    {
        ["commands"] = CodeNames.Commands,
        ["compose"] = FileNames.Compose,
        ["dashboards"] = FileNames.Dashboards,
        ["dev"] = FileNames.Dev,
        ["entry-points"] = CodeNames.EntryPoints,
        ["error-codes"] = CodeNames.ErrorCodes,
        ["grpc"] = FileNames.Grpc,
        ["http-handwritten"] = CodeNames.HandwrittenHttp,
        ["influxdb"] = CodeNames.InfluxDb,
        ["messaging"] = CodeNames.Messaging,
        ["metrics"] = MetricNames.All,
        ["python"] = FileNames.Python,
        ["python-client"] = FileNames.PythonClient,
        ["settings"] = CodeNames.Settings,
        ["tracker"] = FileNames.Tracker,
        ["types-analysis"] = () => CodeNames.PublicTypes("Pipeline.Analysis"),
        ["types-contracts"] = () => CodeNames.PublicTypes("Pipeline.Contracts"),
        ["types-hosting"] = () => CodeNames.PublicTypes("Pipeline.Hosting"),
        ["types-numerics"] = () => CodeNames.PublicTypes("Pipeline.Numerics"),
    };

    public static TheoryData<string> KindNames => [.. Kinds.Keys];

    /// <summary>Some gauges appear only after their first measurement.</summary>
    static readonly TimeSpan GaugeTimeout = TimeSpan.FromSeconds(60);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(KindNames))]
    [Smoke]
    public void Names_match_the_record(string kind) => AssertRecorded((kind, Kinds[kind]()));

    [Fact]
    [Smoke]
    public async Task Http_routes_match_the_record()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var (routes, openApi) = await HttpNames.ReadAsync(pipeline);
        AssertRecorded(("http-routes", routes), ("http-openapi", openApi));
    }

    [Fact]
    [Smoke]
    public async Task Sql_views_and_functions_match_the_record()
    {
        await using var database = await TestDatabase.CreateAsync(
            $"t{Guid.NewGuid():N}",
            options: await MigratedTemplate.OptionsAsync()
        );
        const string Sql = """
            SELECT concat_ws(' ', 'view', table_name || '.' || column_name, data_type)
            FROM information_schema.columns WHERE table_schema = 'pipeline'
            UNION ALL
            SELECT concat_ws(' ', 'function', proname, 'returns', prorettype::regtype)
            FROM pg_proc WHERE pronamespace = 'pipeline'::regnamespace AND proname !~ '^internal_'
            UNION ALL
            SELECT concat_ws(' ', 'function', proname,
                CASE WHEN a.mode IN ('o', 't') THEN 'column' ELSE 'argument ' || a.n END, a.name, a.type::regtype)
            FROM pg_proc, unnest(coalesce(proallargtypes, proargtypes::oid[]), proargnames, proargmodes)
                WITH ORDINALITY a(type, name, mode, n)
            WHERE pronamespace = 'pipeline'::regnamespace AND proname !~ '^internal_'
            """;
        AssertRecorded(("sql", await database.RowsAsync(Sql, r => r.GetString(0))));
    }

    [Theory]
    [InlineData("Ingest")]
    [InlineData("Processors")]
    [Smoke]
    public async Task Each_host_accepts_the_released_settings(string host)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var settings = (await File.ReadAllLinesAsync(Repository.Fixture($"offer/{host}.env"), Cancellation))
            .Where(l => l.Length > 0 && l[0] != '#')
            .Select(l => l.Split('=', 2));
        var (exitCode, output) = await pipeline.CommandAsync(
            host,
            ["--validate"],
            [.. settings.Select(s => (s[0], s[1]))]
        );
        Assert.True(exitCode == 0, output);
    }

    /// <summary>
    /// What running hosts report depends on timing and on their servers, so this test only checks for missing names.
    /// New metrics and health fields are caught by <c>metrics.txt</c> and <c>http-routes.txt</c>.
    /// </summary>
    [Fact]
    [Slow]
    public async Task Running_hosts_report_the_recorded_health_fields_and_metrics()
    {
        TestServers.NeedsRealKafka("the metrics of topics with a retention");
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var processors = await pipeline.StartProcessorsAsync([
            .. queues.Settings,
            ("Pipeline__Processors__Roles", "events-postgres,engine,analysis,results-postgres,failures"),
            ("Pipeline__Analysis__Python", "off"),
        ]);
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Analysis__Engines__0", processors.Url.ToString())
        );
        using var sent = await PipelineUnderTest.Http.PostAsJsonAsync(
            new Uri(ingest.Url, "api/v1/events/batch"),
            new { batch_id = "b", events = new object[] { new { }, Event } },
            Cancellation
        );
        Assert.True(sent.IsSuccessStatusCode, await sent.Content.ReadAsStringAsync(Cancellation));
        await pipeline.WaitUntilStoredAsync();

        var before = await File.ReadAllLinesAsync(Repository.Fixture("offer/running-hosts.txt"), Cancellation);
        var now = new SortedSet<string>(StringComparer.Ordinal);
        await Until.TrueAsync(
            "every recorded name is reported",
            GaugeTimeout,
            async () =>
            {
                now.UnionWith(
                    (await NamesAsync(ingest, processors)).Select(n =>
                        n.Replace(queues.DeadLetters[..^"dead-letters".Length], "", StringComparison.Ordinal)
                    )
                );
                return string.Join('\n', before.Except(now));
            },
            missing => missing.Length == 0
        );
    }

    static void AssertRecorded(params (string Kind, IEnumerable<string> Names)[] kinds)
    {
        var errors = new List<string>();
        foreach (var (kind, names) in kinds)
        {
            var path = Repository.Fixture($"offer/{kind}.txt");
            var present = names.Order(StringComparer.Ordinal).ToList();
            Assert.NotEmpty(present);
            var recorded = File.Exists(path) ? File.ReadAllLines(path) : [];
            if (recorded.Except(present).ToList() is [_, ..] missing)
                errors.AddRange([
                    $"These names in offer/{kind}.txt are missing. Users depend on them, so restore them:",
                    .. missing,
                ]);
            if (present.Except(recorded).ToList() is not [_, ..] added)
                continue;
            if (Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1")
                File.WriteAllLines(path, recorded.Union(added).Order(StringComparer.Ordinal));
            else
                errors.AddRange([
                    $"These names are not in offer/{kind}.txt. Run `PIPELINE_WRITE_PAGES=1 ./dev test Offer` to add them:",
                    .. added,
                ]);
        }
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }

    static object Event =>
        new
        {
            event_type = "user_interaction",
            timestamp = "2024-01-01T00:00:00Z",
            user_id = "u",
            project_id = "p",
            data = new { action = "click" },
        };

    static async Task<IEnumerable<string>> NamesAsync(HostProcess ingest, HostProcess processors)
    {
        // /health responds with 503 until every dependency has been probed.
        async Task<JsonElement> JsonAsync(HostProcess host, string path) =>
            JsonElement.Parse(await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(host.Url, path)));
        Task<string> TextAsync(HostProcess host) =>
            PipelineUnderTest.Http.GetStringAsync(new Uri(host.Url, "metrics"), Cancellation);
        return
        [
            .. OfferedNames.OfResponse(await JsonAsync(ingest, "health"), "ingest /health"),
            .. OfferedNames.OfResponse(await JsonAsync(processors, "health"), "processors /health"),
            .. OfferedNames.OfMetrics(await TextAsync(ingest)),
            .. OfferedNames.OfMetrics(await TextAsync(processors)),
        ];
    }
}
