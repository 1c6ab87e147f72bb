using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Support.Http;
using static Pipeline.Ingest.Tests.Privacy.PrivacyHost;

namespace Pipeline.Ingest.Tests.Privacy;

public sealed class PrivacyTests(PrivacyHost host) : IClassFixture<PrivacyHost>
{
    const string FirstBucket = "2024-01-01T00:00Z",
        NextBucket = "2024-01-01T00:15Z";

    IngestUnderTest Ingest => host.Ingest;

    [Fact]
    public async Task Records_contain_no_personal_data_and_a_resent_batch_gives_identical_records()
    {
        const string body = """
            {"metadata": {"tool": "t"}, "events": [
                {"event_type": "annotation", "timestamp": "2024-01-01T00:00:00Z", "user_id": "Ada L", "project_id": "p",
                 "data": {"type": "create", "annotationType": "box", "duration": 5, "success": true, "note": "ask ada@mail.example"},
                 "metadata": {"user_name": "Ada", "address": {"street": "Elm"}, "team": [{"userId": 7}]}},
                {"event_type": "task_status", "timestamp": "2024-01-01T00:00:00Z", "user_id": 42, "project_id": "p",
                 "data": {"type": "assign", "taskId": "t", "assignee": "Ada L"}}
            ]}
            """;
        var before = await Ingest.MetricsAsync();
        var first = await Ingest.PostAsync(body);
        var second = await Ingest.PostAsync(body);
        Assert.Equal((200, 2), (first.Status, first.Json.GetProperty("processed_count").GetInt32()));
        var (ada, other) = (PseudonymOf("Ada L"), PseudonymOf("42"));
        var records = await Ingest.RecordsAsync();
        Assert.Equal(4, records.Count);
        Assert.Equal(
            [
                (
                    ada,
                    $$$"""{"event_type":"annotation","timestamp":"2024-01-01T00:00:00Z","user_id":"{{{ada}}}","project_id":"p","data":{"type":"create","annotationType":"box","duration":5,"success":true,"note":"ask [removed]"},"metadata":{"team":[{"userId":"{{{PseudonymOf(
                        "7"
                    )}}}"}]}}"""
                ),
                (
                    other,
                    $$$"""{"event_type":"task_status","timestamp":"2024-01-01T00:00:00Z","user_id":"{{{other}}}","project_id":"p","data":{"type":"assign","taskId":"t","assignee":"{{{ada}}}"}}"""
                ),
            ],
            records.Select(r => (Text(r.Key), Text(r.Value))).Distinct().OrderBy(r => r.Item2)
        );
        // The processors recognize duplicates by batch id and position.
        Assert.Equal(2, records.Select(BatchPositionOf).Distinct().Count());
        Assert.Equal(first.Json.GetProperty("batch_id").GetString(), second.Json.GetProperty("batch_id").GetString());
        var after = await Ingest.MetricsAsync();
        foreach (var what in (string[])["name", "field", "pattern"])
            Assert.Equal(2, RemovedOf(after, what) - RemovedOf(before, what));
    }

    [Fact]
    public async Task A_users_statistics_cover_both_the_id_and_the_pseudonym()
    {
        await StatisticsHost.StoreAsync(Ingest, "bob", "old", FirstBucket, annotations: 1);
        await StatisticsHost.StoreAsync(Ingest, "bob", "both", FirstBucket, annotations: 2, activeSlots: 60);
        await StatisticsHost.StoreAsync(
            Ingest,
            PseudonymOf("bob"),
            "both",
            NextBucket,
            annotations: 3,
            activeSlots: 60
        );
        await StatisticsHost.StoreAsync(Ingest, "carl", "both", FirstBucket, annotations: 4);
        var statistics = await JsonAsync("events/stats/bob");
        Assert.Equal(
            ("bob", true, 6, 2),
            (
                statistics.GetProperty("user_id").GetString(),
                statistics.GetProperty("known").GetBoolean(),
                statistics.GetProperty("total_annotations").GetInt32(),
                statistics.GetProperty("projects_count").GetInt32()
            )
        );
        Assert.Equal(6, (await JsonAsync("events/raw-stats/bob")).GetProperty("events").GetInt32());
        // The activity of both ids forms one session, not one for each id.
        Assert.Equal(1, statistics.GetProperty("sessions").GetInt32());
        var rows = (await JsonAsync("stats/export?user_id=bob&format=json")).EnumerateArray().ToList();
        Assert.Equal(
            [("bob", "both", 5), ("bob", "old", 1)],
            rows.Select(r =>
                (
                    r.GetProperty("user_id").GetString()!,
                    r.GetProperty("project_id").GetString()!,
                    r.GetProperty("events").GetInt32()
                )
            )
        );
        await Ingest.Database!.RowsAsync(
            """
            INSERT INTO rev_1.task_times (tenant, project_id, task_id, day, user_id, annotated_s, reviewed_s, reviewed_buckets)
            SELECT 'default', 'both', 't', '2024-01-01T00:00Z', id, 0, 900, '\x005a' FROM unnest(ARRAY['bob', $1]) id
            """,
            _ => 0,
            PseudonymOf("bob")
        );
        var day = Assert.Single(
            (await JsonAsync("stats/timesheet?user_id=bob&from=2024-01-01&to=2024-01-01&format=json")).EnumerateArray()
        );
        Assert.Equal(
            ("bob", "both, old", 0.5),
            (
                day.GetProperty("user_id").GetString(),
                day.GetProperty("project_id").GetString(),
                day.GetProperty("review_hours").GetDouble()
            )
        );
        Assert.Equal(
            statistics.GetProperty("active_time_s").GetDouble() / 3600,
            day.GetProperty("active_hours").GetDouble(),
            3
        );
        var comparison = await JsonAsync("events/analysis/comparison/bob?project_id=both");
        Assert.Equal(2, comparison.GetProperty("projects")[0].GetProperty("members").GetInt32());
        Assert.Equal(
            ["both", "old"],
            (await JsonAsync("projects?user_id=bob")).GetProperty("projects").Texts("project_id")
        );
        Assert.Equal(
            ["bob", PseudonymOf("bob")],
            (await JsonAsync("users?search=bob")).GetProperty("users").Texts("user_id")
        );
        var times = await JsonAsync("stats/projects/both/users/bob/tasks");
        Assert.Equal(
            ("bob", 1200),
            (times.GetProperty("user_id").GetString(), times.GetProperty("active_time_s").GetInt32())
        );
    }

    [Fact]
    public async Task A_users_tasks_cover_both_the_id_and_the_pseudonym()
    {
        await Ingest.Database!.RowsAsync(
            """
            INSERT INTO rev_1.task_states (tenant, project_id, task_id, state, since, assignee, submitted_by, annotated_s, reviewed_s) VALUES
                ('default', 'tasks', '1', 1, '2024-01-01T00:00Z', 'eva', NULL, 0, 0), ('default', 'tasks', '2', 3, '2024-01-02T00:00Z', NULL, $1, 0, 0),
                ('default', 'tasks', '3', 1, '2024-01-03T00:00Z', 'carl', NULL, 0, 0)
            """,
            _ => 0,
            PseudonymOf("eva")
        );
        Assert.Equal(
            ["1", "2"],
            (await JsonAsync("projects/tasks/tasks?user_id=eva")).GetProperty("tasks").Texts("task_id")
        );
    }

    [Fact]
    public async Task An_erasure_covers_both_the_id_and_the_pseudonym_and_has_one_receipt()
    {
        using var request = new HttpRequestMessage(HttpMethod.Delete, "/api/v1/events/events/dora");
        var response = await Ingest.SendAsync(request);
        Assert.Equal(202, response.Status);
        Assert.Equal(
            ["dora", PseudonymOf("dora")],
            await Ingest.Database!.RowsAsync(
                "SELECT user_id FROM control.erasures WHERE user_id IS NOT NULL ORDER BY user_id",
                r => r.GetString(0)
            )
        );
        var id = response.Json.GetProperty("erasure_id").GetString();
        await Ingest.Database.RowsAsync(
            "UPDATE control.erasure_steps SET deleted = '{\"events\":2}', verified_at = now() WHERE erasure_id = $1::text::uuid",
            _ => 0,
            id!
        );
        var store = (await JsonAsync($"erasures/{id}")).GetProperty("stores")[0];
        Assert.Equal(
            ("pending", 2),
            (store.GetProperty("status").GetString(), store.GetProperty("deleted").GetProperty("events").GetInt32())
        );
    }

    [Fact]
    public async Task User_names_are_dropped_and_project_names_are_stored()
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/api/v1/names")
        {
            Content = new StringContent("kind,id,name\nuser,5,Zoë\nproject,12,Streets\n", Encoding.UTF8, "text/csv"),
        };
        var response = await Ingest.SendAsync(request);
        Assert.Equal("""{"set":1,"removed":0,"left_out":1}""", response.Text);
        Assert.Equal(["Streets"], (await JsonAsync("names")).Texts("name"));
    }

    async Task<JsonElement> JsonAsync(string path)
    {
        var response = await Ingest.GetAsync($"/api/v1/{path}");
        Assert.True(response.Status == 200, response.Text);
        return response.Json;
    }

    static double RemovedOf(PrometheusMetrics metrics, string what) =>
        metrics.Value("pipeline_ingest_removed_total", "what", what);

    static string Text(byte[] bytes) => Encoding.UTF8.GetString(bytes);

    static (string?, int) BatchPositionOf(Message<byte[], byte[]> record)
    {
        Assert.True(record.Headers.TryGetLastBytes(Topics.IngestHeaderName, out var bytes));
        Assert.True(IngestHeader.TryParse(bytes, out var header));
        return (header!.BatchId, header.Position);
    }
}

static class JsonTexts
{
    /// <summary>Returns one field of each item of a JSON array.</summary>
    public static IEnumerable<string?> Texts(this JsonElement list, string field) =>
        list.EnumerateArray().Select(i => i.GetProperty(field).GetString());
}
