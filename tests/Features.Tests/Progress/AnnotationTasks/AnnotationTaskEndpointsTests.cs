using System.Buffers.Text;
using System.Text;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Progress.AnnotationTasks;

public sealed class AnnotationTaskEndpointsTests
{
    static readonly Lazy<Task<IngestUnderTest>> Host = new(StoreAsync);

    /// <summary>Stores rows like those that Processors writes.</summary>
    static async Task<IngestUnderTest> StoreAsync()
    {
        var host = await StatisticsHost.GetAsync();
        await host.Database!.RowsAsync(
            """
            INSERT INTO rev_1.task_states (tenant, project_id, task_id, state, since, user_id, assignee, submitted_at, submitted_by, annotated_s, reviewed_s) VALUES
                ('default', 'listed', 'a/1', 3, '2026-12-01T10:00Z', 'ann', NULL, '2026-12-01T10:00Z', 'ann', 120, 0),
                ('default', 'listed', 'b"2', 3, '2026-12-01T09:00Z', 'ben', 'ann', '2026-12-01T09:00Z', 'ben', 60, 0),
                ('default', 'listed', 'c', 5, '2026-12-01T08:00Z', 'rev', NULL, '2026-11-30T09:00Z', 'ben', 60, 30)
            """,
            _ => 0
        );
        await host.Database!.RowsAsync(
            """
            INSERT INTO rev_1.task_moves (tenant, project_id, task_id, n, at, before, state, user_id) VALUES
                ('default', 'listed', 'a/1', 0, '2026-12-01T09:50Z', NULL, 2, 'ann'), ('default', 'listed', 'a/1', 1, '2026-12-01T10:00Z', 2, 3, 'ann')
            """,
            _ => 0
        );
        await host.Database!.RowsAsync(
            """
            INSERT INTO rev_1.task_outcomes (tenant, project_id, task_id, n, at, user_id, tool) VALUES
                ('default', 'listed', 'a/1', 0, '2026-12-01T10:00Z', 'ann', ''), ('default', 'listed', 'b"2', 0, '2026-12-01T09:00Z', 'ben', ''),
                ('default', 'listed', 'c', 0, '2026-11-30T09:00Z', 'ben', ''), ('default', 'listed', 'c', 1, '2026-12-01T07:00Z', 'ben', '')
            """,
            _ => 0
        );
        await host.Database!.RowsAsync(
            """
            INSERT INTO rev_1.task_outcomes (tenant, project_id, task_id, n, at, user_id, tool, outcome, judged_at, judged_by) VALUES
                ('default', 'of a table', 'a', 0, '2025-03-01T08:00Z', 'ann', '', 0, NULL, NULL), ('default', 'of a table', 'a', 1, '2025-03-01T08:00Z', 'ann', '', 1, '2025-03-01T08:00Z', 'eve'),
                ('default', 'of a table', 'a', 2, '2025-03-01T08:00Z', 'ben', '', 3, '2025-03-01T08:00:00.000002Z', 'eve')
            """,
            _ => 0
        );
        return host;
    }

    [Fact]
    public async Task The_task_list_is_filtered_by_state_and_person_and_is_paginated()
    {
        var host = await Host.Value;
        async Task<(string Ids, string? Next)> ListAsync(string query)
        {
            var list = (await host.GetAsync($"/api/v1/projects/listed/tasks?{query}")).Json;
            return (
                string.Join(
                    ' ',
                    list.GetProperty("tasks").EnumerateArray().Select(t => t.GetProperty("task_id").GetString())
                ),
                list.GetProperty("next_cursor").GetString()
            );
        }
        Assert.Equal(("c b\"2 a/1", null), await ListAsync(""));
        Assert.Equal(("b\"2 a/1", null), await ListAsync("state=submitted"));
        Assert.Equal(("b\"2 a/1", null), await ListAsync("user_id=ann"));
        Assert.Equal(("a/1", null), await ListAsync("search=A/"));
        var (first, next) = await ListAsync("limit=2");
        Assert.Equal("c b\"2", first);
        // The cursor format must not change, because older versions read and write it during an upgrade.
        Assert.Equal(
            $"task\n{new DateTime(2026, 12, 1, 9, 0, 0).Ticks}\nb\"2",
            Encoding.UTF8.GetString(Base64Url.DecodeFromChars(next))
        );
        Assert.Equal(("a/1", null), await ListAsync($"limit=2&cursor={next}"));
        Assert.Contains(
            "\"b\"\"2\",submitted,2026-12-01T09:00:00Z,ben",
            (await host.GetAsync("/api/v1/projects/listed/tasks?format=csv")).Text,
            StringComparison.Ordinal
        );
        (await host.GetAsync("/api/v1/projects/listed/tasks?state=done")).AssertProblem(400, "invalid_parameter");
        (await host.GetAsync("/api/v1/projects/listed/tasks?cursor=x")).AssertProblem(400, "invalid_parameter");
    }

    [Fact]
    public async Task A_task_reports_its_history_and_a_project_reports_its_remaining_tasks()
    {
        var host = await Host.Value;
        var details = (await host.GetAsync("/api/v1/projects/listed/tasks/a%2F1")).Json;
        Assert.Equal(
            ["in_work ann", "submitted ann"],
            details
                .GetProperty("history")
                .EnumerateArray()
                .Select(h => $"{h.GetProperty("state")} {h.GetProperty("user_id")}")
        );
        Assert.Equal(120, details.GetProperty("task").GetProperty("annotating_s").GetInt32());
        (await host.GetAsync("/api/v1/projects/listed/tasks/none")).AssertProblem(404, "unknown_task");
        var today = (
            await host.GetAsync("/api/v1/stats/projects/listed/throughput?from=2026-12-01&to=2026-12-01")
        ).Json.GetProperty("series")[0];
        Assert.Equal(
            (2, 3, 1),
            (
                today.GetProperty("items").GetInt32(),
                today.GetProperty("submitted").GetInt32(),
                today.GetProperty("left").GetProperty("submitted").GetInt32()
            )
        );
        // The project never reported creating a task, so the number to do is unknown.
        Assert.Equal(System.Text.Json.JsonValueKind.Null, today.GetProperty("left").GetProperty("to_do").ValueKind);
    }

    [Fact]
    public async Task Simultaneous_submissions_are_one_item_and_immediate_reviews_have_no_wait_time()
    {
        var host = await Host.Value;
        var day = (
            await host.GetAsync("/api/v1/stats/projects/of%20a%20table/throughput?from=2025-03-01&to=2025-03-01")
        ).Json.GetProperty("series")[0];
        Assert.Equal(
            (1, 2, 2, System.Text.Json.JsonValueKind.Null),
            (
                day.GetProperty("items").GetInt32(),
                day.GetProperty("submitted").GetInt32(),
                day.GetProperty("verdicts").GetInt32(),
                day.GetProperty("wait_p50_s").ValueKind
            )
        );
    }
}
