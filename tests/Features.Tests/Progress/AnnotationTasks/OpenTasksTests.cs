using System.Text;
using System.Text.Json;
using Pipeline.Features.Progress.AnnotationTasks;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Progress.AnnotationTasks;

public sealed class OpenTasksTests
{
    static readonly Lazy<Task<IngestUnderTest>> Host = new(StoreAsync);

    [Theory]
    [InlineData("o-ann", "open-1 back returned, open-1 shared returned, open-1 rework in_work, open-2 begun in_work")]
    [InlineData("o-ben", "open-1 taken-over returned, open-1 prefilled returned, open-3 assigned to_do")]
    [InlineData("o-rev", "")]
    public async Task A_returned_task_is_open_only_for_the_person_who_has_to_submit_it_again(string user, string tasks)
    {
        var list = (await (await Host.Value).GetAsync($"/api/v1/users/{user}/open-tasks")).Json;
        Assert.Equal(tasks, Describe(list));
    }

    [Fact]
    public async Task The_counts_and_the_file_cover_the_tasks_beyond_the_limit()
    {
        var host = await Host.Value;
        const string path = "/api/v1/users/o-ann/open-tasks";
        var list = (await host.GetAsync($"{path}?limit=1")).Json;
        Assert.Equal("open-1 back returned", Describe(list));
        Assert.Equal(
            "2 2 0",
            $"{list.GetProperty("returned")} {list.GetProperty("in_work")} {list.GetProperty("to_do")}"
        );
        Assert.Equal("o-rev", list.GetProperty("tasks")[0].GetProperty("returned_by").GetString());
        Assert.Equal(5, (await host.GetAsync($"{path}?limit=1&format=csv")).Text.TrimEnd().Split('\n').Length);
        Assert.Equal("open-2 begun in_work", Describe((await host.GetAsync($"{path}?project_id=open-2")).Json));
    }

    [Theory]
    [InlineData("""{"comment":" Too wide ","reason":"size"}""", "Too wide")]
    [InlineData("""{"comment":"","reason":"size"}""", "size")]
    [InlineData("""{"comment":{"text":"x"},"reason":7}""", null)]
    [InlineData("""{"comment":"\ud800"}""", null)]
    [InlineData("{}", null)]
    public void A_comment_is_the_first_text_in_comment_or_reason(string data, string? expected) =>
        Assert.Equal(expected, CommentOf(data));

    [Fact]
    public void A_long_comment_is_truncated_at_a_character_boundary()
    {
        var start = new string('a', 1999);
        Assert.Equal($"{start}…", CommentOf($$"""{"comment":"{{start}}😀"}"""));
    }

    static string? CommentOf(string data) =>
        VerdictCommentReader.CommentOf(Encoding.UTF8.GetBytes($$"""{"data":{{data}}}"""));

    static string Describe(JsonElement list) =>
        string.Join(
            ", ",
            list.GetProperty("tasks")
                .EnumerateArray()
                .Select(t => $"{t.GetProperty("project_id")} {t.GetProperty("task_id")} {t.GetProperty("state")}")
        );

    /// <summary>
    /// Stores rows like those that Processors writes. Ann and Ben both annotated "shared", and only Ann's work was
    /// returned. Ben resubmitted Ann's "taken-over", and his work was returned too. Ben has no events in open-3 yet.
    /// </summary>
    static async Task<IngestUnderTest> StoreAsync()
    {
        var host = await StatisticsHost.GetAsync();
        await host.Database!.RowsAsync(
            """
            WITH hours AS (SELECT h, timestamptz '2021-06-01T00:00Z' + h * interval '1 hour' AS at FROM generate_series(0, 23) h
            ), members AS (
                INSERT INTO rev_1.members (tenant, project_id, user_id) VALUES
                    ('default', 'open-1', 'o-ann'), ('default', 'open-2', 'o-ann'), ('default', 'open-1', 'o-ben'), ('default', 'open-1', 'o-rev')
            ), steps AS (
                INSERT INTO rev_1.task_steps (tenant, project_id, task_id, occurred_at, event_id, action, user_id, assignee, tool)
                VALUES ('default', 'open-3', 'assigned', '2021-06-01T00:00Z', gen_random_uuid(), 2, 'o-rev', 'o-ben', '')
            ), states AS (
                INSERT INTO rev_1.task_states (tenant, project_id, task_id, state, since, user_id, assignee, annotated_s, reviewed_s)
                SELECT tenant, project, task, state, at, actor, assignee, 0, 0 FROM (VALUES
                    ('default', 'open-1', 'back', 5, 2, 'o-rev', 'o-rev'), ('default', 'open-1', 'shared', 5, 3, 'o-rev', 'o-ben'),
                    ('default', 'open-1', 'taken-over', 5, 4, 'o-rev', NULL), ('default', 'open-1', 'prefilled', 5, 5, 'o-rev', 'o-ben'),
                    ('default', 'open-1', 'rework', 2, 6, 'o-ann', NULL), ('default', 'open-2', 'begun', 2, 1, 'o-ann', NULL),
                    ('default', 'open-3', 'assigned', 1, 0, 'o-rev', 'o-ben'), ('default', 'open-1', 'unassigned', 1, 0, 'o-rev', NULL),
                    ('default', 'open-1', 'resubmitted', 3, 3, 'o-ann', 'o-ann'), ('default', 'open-1', 'deleted', 7, 3, 'o-rev', 'o-ann'),
                    ('other', 'open-1', 'elsewhere', 2, 1, 'o-ann', 'o-ann')
                ) v (tenant, project, task, state, h, actor, assignee) JOIN hours USING (h)
            )
            INSERT INTO rev_1.task_outcomes (tenant, project_id, task_id, n, at, user_id, tool, outcome, judged_at, judged_by, submission_id)
            SELECT 'default', 'open-1', task, n, at, submitter, '', outcome, at + interval '1 hour', 'o-rev', id FROM (VALUES
                ('back', 0, 1, 'o-ann', 3, NULL), ('shared', 0, 2, 'o-ann', 3, 's-1'), ('shared', 1, 4, 'o-ben', 1, 's-2'),
                ('taken-over', 0, 1, 'o-ann', 3, NULL), ('taken-over', 1, 3, 'o-ben', 3, NULL), ('rework', 0, 1, 'o-ann', 3, NULL),
                ('resubmitted', 0, 1, 'o-ann', 3, NULL), ('resubmitted', 1, 3, 'o-ann', NULL, NULL), ('deleted', 0, 1, 'o-ann', 3, NULL)
            ) v (task, n, h, submitter, outcome, id) JOIN hours USING (h)
            """,
            _ => 0
        );
        return host;
    }
}
