using Pipeline.Support;

namespace Pipeline.Features.Tests.Alerts.Sending;

/// <summary>The fields of a result decide what is charted, whichever algorithm returned them.</summary>
public sealed class ScheduledResultTests
{
    /// <summary>Three days in Berlin, whose clocks change on the day after them.</summary>
    const string Days = """
        {"rows":["2026-03-25T23:00:00Z","2026-03-26T23:00:00Z","2026-03-27T23:00:00Z"],
         "dates":["2026-03-26","2026-03-27","2026-03-28"],"values":[5,null,31.256],"window":{"to":"2026-03-28T23:00:00Z"}}
        """;

    static DateTime Now => TimeProvider.System.GetUtcNow().UtcDateTime;

    [Fact]
    public async Task An_incomplete_run_neither_adds_nor_removes_an_anomaly()
    {
        await using var store = await Store.MigratedAsync();
        await AddAsync(store, "backlog", """{"anomalies":[2]}""", Days, isComplete: false);
        await AddAsync(store, "firing", """{"anomalies":[2]}""", Days, hoursAgo: 1);
        await AddAsync(store, "firing", """{"anomalies":[]}""", Days, isComplete: false);

        Assert.Equal(["firing"], await ProjectsAsync(store));
    }

    [Fact]
    public async Task Fields_of_other_shapes_break_no_view_and_chart_no_anomaly()
    {
        await using var store = await Store.MigratedAsync();
        string[] values =
        [
            "2",
            "null",
            "true",
            "\"2\"",
            "{\"2\":2}",
            "[true]",
            "[1.5]",
            "[-1]",
            "[3]",
            "[[2]]",
            "[\"2\"]",
            "[1e999]",
            "[99999999999]",
            "[\"\\u0000\"]",
            "[\"\\ud800\"]",
        ];
        string[] fields = ["anomalies", "indexes", "scores", "forecast", "low", "high", "line", "next"];
        foreach (var value in values)
            await AddAsync(store, value, $"{{{string.Join(',', fields.Select(f => $"\"{f}\":{value}"))}}}", Days);
        await AddAsync(store, "valid", """{"anomalies":[2.0],"note":"\u0000 \\u0000","scores":"x","low":[1]}""", Days);

        Assert.Equal(["valid"], await ProjectsAsync(store));
        foreach (var view in (string[])["anomalies", "unusual_days", "forecasts", "schedule_points"])
            Assert.NotEmpty(
                await store.Database.RowsAsync($"SELECT v::text FROM pipeline.panel_{view} v", r => r.GetString(0))
            );
    }

    [Fact]
    public async Task Points_belong_to_their_buckets_or_people()
    {
        await using var store = await Store.MigratedAsync();
        await AddAsync(store, "ahead", """{"next":[1,2]}""", Days);
        await AddAsync(store, "full", """{"line":[1,true,-3,4],"unlisted":[9,9,9]}""", Days);
        await AddAsync(store, "people", """{"line":[1,2]}""", """{"users":["ada","ben"]}""", null);
        await AddAsync(store, "rolling", """{"line":[1,2]}""", Days);
        await AddAsync(store, "sparse", """{"line":[7],"indexes":[1]}""", Days);

        Assert.Equal(
            [
                "ahead 29 00:00=1, 30 00:00=2",
                "full 26 00:00=1, 27 00:00=1, 28 00:00=-3",
                "people ada=1, ben=2",
                "rolling 27 00:00=1, 28 00:00=2",
                "sparse 27 00:00=7",
            ],
            await store.Database.RowsAsync(
                """
                SELECT project_id || ' ' || string_agg(
                    concat(user_id, to_char(starts AT TIME ZONE 'Europe/Berlin', 'DD HH24:MI'), '=', value), ', ' ORDER BY starts, user_id)
                FROM pipeline.panel_schedule_points WHERE part <> 'input' GROUP BY project_id ORDER BY 1
                """,
                r => r.GetString(0)
            )
        );
    }

    static Task<List<string>> ProjectsAsync(Store store) =>
        store.Database.RowsAsync("SELECT DISTINCT project_id FROM pipeline.panel_anomalies", r => r.GetString(0));

    /// <param name="name">The schedule and its project.</param>
    static async Task AddAsync(
        Store store,
        string name,
        string result,
        string metadata,
        string? bucket = "day",
        int hoursAgo = 0,
        bool isComplete = true
    ) =>
        await store.Database.RowsAsync(
            """
            WITH task AS (
                INSERT INTO control.tasks
                    (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at, result, metadata)
                VALUES ('default', gen_random_uuid(), '', 'own', 3, 7, '{7}', ARRAY[now()], now(), $2::json, $3::json)
                RETURNING tenant, request_id, digest)
            INSERT INTO control.scheduled_runs (tenant, request_id, digest, schedule, project_id, bucket, due_at,
                is_complete, metric, time_zone, row_points, ahead_points)
            SELECT *, $1, $1, nullif($4, ''), $5, $6, 'errors', 'Europe/Berlin', '{line}', '{next}' FROM task
            """,
            _ => 0,
            name,
            result,
            metadata,
            bucket ?? "",
            Now.AddHours(-hoursAgo),
            isComplete
        );
}
