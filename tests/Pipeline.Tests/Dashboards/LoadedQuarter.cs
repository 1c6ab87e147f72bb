using System.Globalization;
using System.Text;
using Npgsql;
using Pipeline.Features.Progress.Plans;
using Pipeline.Helpers.Samples;
using Pipeline.Oracle;
using Pipeline.Pipeline.Tests.Metrics;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>These tests share one fixture, because it takes half a minute to load.</summary>
[CollectionDefinition(nameof(LoadedQuarter))]
public sealed class QuarterTests : ICollectionFixture<LoadedQuarter>;

/// <summary>
/// Three months of a team's events, loaded through the topic and the processors, with data for every panel. Tests query
/// it the way Grafana does.
/// </summary>
public sealed class LoadedQuarter : IAsyncLifetime
{
    public const string Project = "quarter",
        OtherTenant = "acme",
        TheirProject = "theirs";

    static readonly DateTime Begin = new(2026, 7, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Rows that processors with other roles would write.</summary>
    const string ExtraRows = """
        INSERT INTO control.ingest_counts VALUES ('2026-08-05 09:00Z', 3, 'default', 'rejected', 'invalid_timestamp'), ('2026-08-05 09:00Z', 2, 'default', 'read_otherwise', 'batch_id');
        INSERT INTO rev_1.unknown_words (day, events, log_id, tenant, project_id, field, word) VALUES ('2026-08-05 00:00Z', 4, 1, 'default', 'quarter', 'type', 'paint');
        INSERT INTO control.dead_letters (consumer, topic_id, partition, "offset", topic, tenant, stage, kind, reason, message, fingerprint, header_names, header_values, value, logged_at, failed_first, failed_last)
            VALUES ('analysis', 't', 0, 1, 'analysis.requests', 'default', 'processing', 'invalid', 'invalid_input', 'no', 'f', '{}', '{}', 'secret', '2026-08-05 09:00Z', '2026-08-05 09:00Z', '2026-08-05 09:00Z');
        INSERT INTO control.tasks (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at, finished_at, result, metadata, error_code) VALUES
            ('default', 'forecast', '1', 'arima', 3, 7, '{7}', '{2026-08-05 04:10Z}', '2026-08-05 04:10Z', '2026-08-05 04:11Z', '{"forecast":[5,6.5],"low":[1,2],"high":[9,11]}', '{"rows":["2026-08-03T00:00:00Z","2026-08-04T00:00:00Z"]}', NULL),
            ('default', 'unusual', '2', 'anomaly_detection', 3, 7, '{7}', '{2026-08-05 04:20Z}', '2026-08-05 04:20Z', '2026-08-05 04:21Z', '{"anomalies":[1],"scores":[0.1,7.5]}', '{"rows":["2026-08-03T00:00:00Z","2026-08-04T00:00:00Z"]}', NULL),
            ('default', 'one-person', '4', 'arima', 3, 7, '{7}', '{2026-08-06 04:10Z}', '2026-08-06 04:10Z', '2026-08-06 04:11Z', '{"forecast":[1],"low":[1],"high":[1]}', '{"rows":["2026-08-05T00:00:00Z"]}', NULL),
            ('default', 'weekly', '5', 'arima', 3, 7, '{7}', '{2026-08-06 04:10Z}', '2026-08-06 04:10Z', '2026-08-06 04:11Z', '{"forecast":[35],"low":[7],"high":[63]}', '{"rows":["2026-07-27T00:00:00Z"],"forecast_rows":["2026-08-03T00:00:00Z"]}', NULL),
            ('default', 'own', '6', 'own', 3, 7, '{7}', '{2026-08-05 04:40Z}', '2026-08-05 04:40Z', '2026-08-05 04:41Z', '{"anomalies":[1],"usual":[40,42],"low":20}', '{"rows":["2026-08-03T00:00:00Z","2026-08-04T00:00:00Z"],"values":[41,3]}', NULL),
            ('default', 'lost', '3', 'kmeans', 3, 8, '{8}', '{2026-08-05 04:30Z}', '2026-08-05 04:30Z', '2026-08-05 04:31Z', NULL, NULL, 'timeout');
        INSERT INTO control.scheduled_runs (tenant, request_id, digest, schedule, due_at, project_id, user_id) VALUES
            ('default', 'forecast', '1', 'throughput-forecast', '2026-08-05 04:10Z', 'quarter', NULL), ('default', 'unusual', '2', 'unusual-days', '2026-08-05 04:20Z', 'quarter', '5'),
            ('default', 'one-person', '4', 'throughput-forecast', '2026-08-06 04:10Z', 'quarter', '5'), ('default', 'weekly', '5', 'weeks-ahead', '2026-08-06 04:10Z', 'quarter', NULL);
        INSERT INTO control.scheduled_runs (tenant, request_id, digest, schedule, due_at, project_id, metric, bucket, row_points)
            VALUES ('default', 'own', '6', 'drops', '2026-08-05 04:40Z', 'quarter', 'annotations_completed', 'day', '{usual}');
        INSERT INTO control.names VALUES ('default', 'user', '5', 'Kim'), ('default', 'user', '6', 'Kim');
        """;

    public PipelineUnderTest Pipeline { get; private set; } = null!;

    public HostProcess Ingest { get; private set; } = null!;

    /// <summary>Connects with Grafana's role.</summary>
    public NpgsqlDataSource Grafana { get; private set; } = null!;

    internal Viewer Viewer => new(Pipeline.Database.Uri);

    public async ValueTask InitializeAsync()
    {
        Pipeline = await PipelineUnderTest.CreateAsync(partitions: 1, withInflux: TestServers.HasInflux);
        var events = TeamQuarter
            .Of(CurrentTest.NewRandom().Next())
            .Concat(Tools())
            .Concat(UnusualIdTests.Events())
            .Concat(HeadlineTests.Events())
            .ToList();
        var withoutPoints = LabelPanelTests
            .Events()
            .Concat(EventPanelTests.Events())
            .Concat(HostileValueTests.Events());
        await Pipeline.Topic.PublishAsync(events.Concat(withoutPoints).Select(StatisticsApiTests.Record));
        await Pipeline.StartProcessorsAsync(("Pipeline__Processors__DaysInterval", "00:00:01"));
        Ingest = await Pipeline.StartIngestAsync();
        await Pipeline.WaitUntilStoredAsync();
        await Pipeline.WaitForTaskStatesAsync();
        await Pipeline.Database.RowsAsync(ExtraRows, _ => 0);
        await LabelPanelTests.AnalyzeAsync(Pipeline.Database);
        if (Pipeline.Influx is not null)
            await Until.DoneAsync(
                "every point is written",
                Pipeline.Influx!.PointsAsync,
                points => points == events.Count(e => e.Tenant == "default"),
                async () => $"; {await Pipeline.Influx!.PointsAsync()} of {events.Count}"
            );
        var settings = TestServers.PostgresSettings(new Uri(Pipeline.Database.Uri).AbsolutePath.TrimStart('/'));
        // Refresh the forecasts now, because the processors would take up to a minute.
        await using (var owner = NpgsqlDataSource.Create(settings.ConnectionString))
            await new StoredForecasts(owner, TimeProvider.System).RefreshAsync(
                "default",
                TestContext.Current.CancellationToken
            );
        settings.Options = "-c role=pipeline_grafana";
        Grafana = NpgsqlDataSource.Create(settings);
    }

    /// <summary>Tool measurements for every working hour, and a task that is never reviewed.</summary>
    static IEnumerable<TraceEvent> Tools()
    {
        yield return Of("2026-09-30T15:00:00Z", "task_status", """{"type":"submit","taskId":"waits"}""", "5");
        yield return Raw.Click("2026-08-05T09:00:00Z", "bo", TheirProject) with
        {
            Tenant = OtherTenant,
        };
        for (var hour = 0; hour < 92 * 24; hour++)
        {
            var at = Begin.AddHours(hour);
            if (at.Hour is < 7 or > 15 || at.DayOfWeek is DayOfWeek.Saturday or DayOfWeek.Sunday)
                continue;
            string At(int minute) =>
                at.AddMinutes(minute).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
            foreach (var (i, action) in new[] { "load", "frame_switch", "save", "undo" }.Index())
                yield return Of(
                    At(i),
                    "tool_efficiency",
                    $$"""{"tool":"viewer","action":"{{action}}","duration":{{100 + hour}},"success":{{(hour % 20 == 0 ? "false" : "true")}}}""",
                    "5"
                );
            yield return Of(At(5), "performance", $$"""{"fps":{{30 + (hour % 30)}},"memory_usage":{{hour}}}""", "6");
        }
    }

    static TraceEvent Of(string at, string type, string fields, string user) =>
        Raw.Event(at, type, fields, user, Project) with
        {
            BatchTool = "viewer",
        };

    public async ValueTask DisposeAsync()
    {
        if (Grafana is not null)
            await Grafana.DisposeAsync();
        await Pipeline.DisposeAsync();
    }
}
