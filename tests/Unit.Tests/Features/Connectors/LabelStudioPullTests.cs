using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Features.Connectors.LabelStudio;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Helpers.Connectors;

namespace Pipeline.Unit.Tests.Features.Connectors;

public sealed class LabelStudioPullTests : IAsyncLifetime
{
    readonly PullInMemory _pull = new("ls");
    readonly FakeTimeProvider _clock = new();
    LabelStudioServer _tool = null!;

    LabelStudioData Data => _tool.Data;

    public async ValueTask InitializeAsync() => _tool = await LabelStudioServer.StartAsync();

    public ValueTask DisposeAsync() => _tool.DisposeAsync();

    IToolClient Client(string token = LabelStudioServer.Token, long[]? projects = null) =>
        LabelStudioClient.Kind.CreateClient(
            _tool.Server.Connect(LabelStudioClient.Kind, token, projects, clock: _clock)
        );

    /// <returns>The poll's requests.</returns>
    async Task<List<string>> PollAsync()
    {
        _tool.Server.Requests.Clear();
        _clock.Advance(TimeSpan.FromSeconds(1));
        await _pull.RunAsync(Client());
        return [.. _tool.Server.Requests];
    }

    async Task<IEnumerable<string>> PollPageSizesAsync() =>
        (await PollAsync())
            .Where(r => r.Contains("fields=all", StringComparison.Ordinal))
            .Select(r => r.Split("page_size=")[1].Split('&')[0]);

    IEnumerable<int> Tasks(string type) =>
        _pull
            .Events.Values.Where(e => (string?)e.Data["type"] == type && e.Data["taskId"] is not null)
            .Select(e => int.Parse(e.TaskId!, null))
            .Order();

    void BeforePage(long afterId, Action action) => _tool.BeforePage(afterId, _ =>
        {
            action();
            return Task.FromResult(false);
        });

    [Fact]
    public async Task The_check_reports_the_account_and_the_selected_projects()
    {
        Data.Import(1, 3, "Streets");
        Data.Import(2, 1);
        Data.Label(1);
        Assert.Equal(new ToolAccount("lead@example.com", "1.23.2", false), await Client().CheckAsync(default));
        Assert.Equal([new ToolProject("1", "Streets", 3, 2)], await Client(projects: [1]).ListProjectsAsync(default));
    }

    [Theory]
    [InlineData("a.revoked.token", "Token is invalid")]
    [InlineData("nonsense", "credentials were not provided")]
    [InlineData(LabelStudioServer.LegacyToken, "legacy token authentication has been disabled")]
    public async Task A_rejected_token_is_reported_with_the_tools_reason(string token, string reason)
    {
        var error = await Assert.ThrowsAsync<ToolException>(() => Client(token).CheckAsync(default));
        Assert.Equal(ToolException.TokenRejected, error.Code);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_legacy_token_works_if_legacy_tokens_are_enabled()
    {
        _tool.AllowsLegacyTokens = true;
        Data.Import(1, 2);
        await _pull.RunAsync(Client(LabelStudioServer.LegacyToken));
        Assert.Equal([1, 2], Tasks("create"));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(7, true)]
    [InlineData(1000, false)]
    public async Task The_history_is_pulled_with_any_page_size_even_if_the_access_token_expires(
        int pageSize,
        bool ignoresInclude
    )
    {
        (_tool.PageSizeMax, _tool.IgnoresInclude) = (pageSize, ignoresInclude);
        Data.Import(1, 30, "Streets");
        Data.Label(3);
        Data.Label(29, user: 4);
        BeforePage(0, _tool.ExpireAccessTokens);
        await PollAsync();
        Assert.Equal(Enumerable.Range(1, 30), Tasks("create"));
        Assert.Equal([3, 29], Tasks("submit"));
        Assert.Equal(
            ("Annotator A", "annotator-c", "lead@example.com"),
            (_pull.Names["ls:2"], _pull.Names["ls:4"], _pull.Names["ls:1"])
        );
        Assert.Equal(new PullProgress(30, 30, "tasks"), _pull.Progress[^1]);
        Assert.DoesNotContain(LabelStudioServer.DataPassword, _pull.Cursor, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Edits_and_deletions_during_paging_lose_nothing()
    {
        _tool.PageSizeMax = 5;
        Data.Import(1, 30);
        BeforePage(10, () =>
        {
            Data.Label(2);
            Data.Delete(3, 4);
            Data.Label(25, after: TimeSpan.FromHours(2));
        });
        await PollAsync();
        Assert.Equal(Enumerable.Range(1, 30), Tasks("create"));
        Assert.Equal([2, 25], Tasks("submit"));
    }

    [Fact]
    public async Task A_change_that_commits_late_is_pulled()
    {
        Data.Import(1, 3);
        Data.Label(1, after: TimeSpan.FromHours(1));
        await PollAsync();
        Data.Label(2, after: TimeSpan.FromSeconds(-30));
        await PollAsync();
        Assert.Equal([1, 2], Tasks("submit"));
    }

    [Fact]
    public async Task A_task_from_the_future_does_not_hide_later_changes()
    {
        Data.Import(1, 3);
        Data.Change(1, t => t with { UpdatedAt = DateTimeOffset.UtcNow.AddYears(5) });
        await PollAsync();
        Data.Now = DateTimeOffset.UtcNow;
        Data.Label(2);
        await PollAsync();
        Assert.Equal([2], Tasks("submit"));
    }

    [Theory]
    [InlineData(200, """{"total":0,"tasks":[]}""")]
    [InlineData(200, """{"total":20,"tasks":[]}""")]
    [InlineData(404, """{"detail":"Invalid page."}""")]
    [InlineData(502, "<html>Bad Gateway</html>")]
    public async Task A_bad_page_in_the_middle_does_not_end_the_history(int status, string body)
    {
        _tool.PageSizeMax = 5;
        Data.Import(1, 30);
        _tool.BeforePage(10, async http =>
        {
            http.Response.StatusCode = status;
            await http.Response.WriteAsync(body);
            return true;
        });
        await PollAsync();
        Assert.Equal(Enumerable.Range(1, 30), Tasks("create"));
    }

    /// <param name="status">Null for a broken connection.</param>
    [Theory]
    [InlineData(500)]
    [InlineData(502)]
    [InlineData(504)]
    [InlineData(null)]
    public async Task The_page_size_shrinks_after_a_failure_stays_small_in_the_next_sync_and_grows_later(int? status)
    {
        Data.Import(1, 15);
        _tool.Server.Intercept = async http =>
        {
            if (http.Request.Query["fields"] != "all" || int.Parse(http.Request.Query["page_size"]!, null) <= 20)
                return false;
            // Kestrel closes the connection after a body that is too short.
            (http.Response.StatusCode, http.Response.ContentLength) = (status ?? 200, status is null ? 2 : 1);
            await http.Response.WriteAsync("{");
            return true;
        };
        Assert.Equal(["500", "100", "20"], await PollPageSizesAsync());
        Assert.Equal(Enumerable.Range(1, 15), Tasks("create"));
        for (var poll = 0; poll < 9; poll++)
            Assert.Equal(["20"], await PollPageSizesAsync());
        Assert.Equal(["40", "8"], (await PollPageSizesAsync()).Take(2));
    }

    [Fact]
    public async Task The_smallest_page_is_retried_and_Retry_After_does_not_shrink_the_page_size()
    {
        Data.Import(1, 1);
        _tool.Server.Fail("/api/tasks/", 503, retryAfter: "0");
        Assert.Equal(["500", "500"], await PollPageSizesAsync());
        _tool.Server.Fail("/api/tasks/", 502, times: 4);
        Assert.Equal(["500", "100", "20", "4", "4"], await PollPageSizesAsync());
    }

    [Fact]
    public async Task A_smallest_page_that_is_too_large_is_read_without_data_and_predictions()
    {
        Data.Import(1, 1);
        Data.Label(1);
        _pull.HasLabels = true;
        _tool.Server.Intercept = async http =>
        {
            if (!$"{http.Request.Query["include"]}".EndsWith("data,predictions", StringComparison.Ordinal))
                return false;
            http.Response.ContentLength = ToolHttp.JsonBytesMax + 1;
            await http.Response.WriteAsync("[");
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
            return true;
        };
        Assert.Equal(["500", "100", "20", "4", "4"], await PollPageSizesAsync());
        Assert.Equal([1], Tasks("submit"));
    }

    [Fact]
    public async Task A_pull_resumes_from_a_cursor_without_a_page_size()
    {
        Data.Import(1, 3);
        var cursor = JsonNode.Parse(
            """{"projects":{"1":{"pass":{"next_since":"2026-01-06T00:00:00+00:00","after_id":2,"done":2}}}}"""
        )!;
        await _pull.CommitAsync(cursor, null, default);
        Assert.Equal(["500", "500"], await PollPageSizesAsync());
        Assert.Equal([3], Tasks("create"));
    }

    [Fact]
    public async Task The_Annotator_role_fails_the_check_in_all_projects_and_otherwise_only_the_affected_ones()
    {
        Data.Import(1, 0);
        Data.Import(2, 1);
        _tool.AnnotatorProjects.UnionWith([1, 2]);
        await AssertNamesRoleAsync(() => Client().CheckAsync(default));

        Data.Import(3, 1);
        await Client().CheckAsync(default);
        await AssertNamesRoleAsync(PollAsync);
        Assert.Equal([2], Tasks("create"));

        static async Task AssertNamesRoleAsync(Func<Task> action)
        {
            var error = await Assert.ThrowsAsync<ToolException>(action);
            Assert.Equal(ToolException.Forbidden, error.Code);
            Assert.Contains("Annotator", error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_fields_of_reviews_are_requested()
    {
        Data.Import(1, 1);
        Data.Label(1);
        var annotations = Data.Of(1).Single().Build();
        annotations[0]!["reviews"] = JsonNode.Parse(
            """[{"id":1,"created_at":"2026-01-05T10:00:00Z","created_by":3,"accepted":true}]"""
        );
        Data.Change(1, t => t with { Build = () => annotations.DeepClone().AsArray() });
        await PollAsync();
        Assert.Equal("ls:3", Assert.Single(_pull.Events.Values, e => (string?)e.Data["type"] == "mark_valid").UserId);
    }

    [Fact]
    public async Task An_interrupted_pull_continues_after_its_last_page()
    {
        _tool.PageSizeMax = 5;
        Data.Import(1, 30);
        BeforePage(20, () =>
        {
            _tool.ValidToken = "another";
            _tool.ExpireAccessTokens();
        });
        Assert.Equal(ToolException.TokenRejected, (await Assert.ThrowsAsync<ToolException>(PollAsync)).Code);
        _tool.ValidToken = LabelStudioServer.Token;
        var requests = await PollAsync();
        Assert.Contains(
            "\"value\":20}",
            requests.First(r => r.Contains("/tasks/", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
        Assert.Equal(Enumerable.Range(1, 30), Tasks("create"));
    }

    [Fact]
    public async Task An_idle_poll_costs_a_few_requests_and_rotates_through_all_projects()
    {
        _tool.PageSizeMax = 10;
        for (var project = 1; project <= 30; project++)
            Data.Import(project, project == 1 ? 100 : 1);
        await PollAsync();
        List<string> requests = [];
        for (var poll = 0; poll < 10; poll++)
            requests.AddRange(await PollAsync());
        Assert.Equal(10 * 6, requests.Count);
        Assert.All(Data.Projects.Keys, p =>
            Assert.Contains(requests, r => r.Contains($"?project={p}&", StringComparison.Ordinal))
        );

        Data.Label(120);
        Data.Import(31, 1);
        await PollAsync();
        Assert.Equal([120], Tasks("submit"));
        Assert.Contains(130, Tasks("create"));
    }

    [Fact]
    public async Task An_edit_in_any_quiet_project_is_pulled_after_15_minutes()
    {
        for (var project = 1; project <= 30; project++)
            Data.Import(project, 1);
        Data.Label(30);
        await PollAsync();
        // This replaces the annotation, so no count changes.
        Data.Label(30, user: 3);
        _clock.Advance(TimeSpan.FromMinutes(15));
        await PollAsync();
        Assert.Equal([30, 30], Tasks("submit"));
    }

    [Fact]
    public async Task Old_changes_are_not_read_again_once_the_overlap_has_passed()
    {
        Data.Import(1, 3);
        await PollAsync();
        _clock.Advance(TimeSpan.FromMinutes(6));
        await PollAsync();
        _pull.Events.Clear();
        await PollAsync();
        Assert.Empty(_pull.Events);
    }

    [Fact]
    public async Task All_pages_of_projects_are_listed()
    {
        for (var project = 1; project <= 205; project++)
            Data.Import(project, 0);
        Assert.Equal(205, (await Client().ListProjectsAsync(default)).Count(p => p.Tasks == 0));
    }

    [Theory]
    [InlineData("/api/projects/counts/", 404, null)]
    [InlineData("/api/users/", 403, "names_unavailable")]
    public async Task Work_is_pulled_even_if_an_optional_endpoint_fails(string path, int status, string? warning)
    {
        Data.Import(1, 2);
        Data.Label(1);
        _tool.Server.Fail(path, status, times: 100);
        await PollAsync();
        Assert.Equal([1], Tasks("submit"));
        Assert.Equal((2, 1), (_pull.Projects[0].Tasks, _pull.Projects[0].ToDo));
        Assert.Equal(warning, _pull.Warnings.SingleOrDefault()?.Reason);
    }

    [Theory]
    [InlineData(403, "{}", ToolException.Forbidden)]
    [InlineData(400, """{"detail":"Validation error"}""", ToolException.UnexpectedResponse)]
    [InlineData(200, """{"total":1,"tasks":[{"id":1}]}""", ToolException.UnexpectedResponse)]
    public async Task A_broken_project_fails_the_sync_after_the_others_are_pulled(int status, string body, string code)
    {
        Data.Import(1, 1);
        Data.Import(2, 1);
        _tool.Server.Intercept = async http =>
        {
            if (http.Request.Query["project"] != "1")
                return false;
            http.Response.StatusCode = status;
            await http.Response.WriteAsync(body);
            return true;
        };
        Assert.Equal(code, (await Assert.ThrowsAsync<ToolException>(PollAsync)).Code);
        Assert.Equal([2], Tasks("create"));
    }

    [Fact]
    public async Task A_removed_member_keeps_their_name()
    {
        Data.Import(1, 2);
        await PollAsync();
        _tool.Users = "users, after user 4 was removed";
        await _pull.RunAsync(Client(), isRequested: true);
        Assert.Equal("annotator-c", _pull.Names["ls:4"]);
    }

    [Fact]
    public async Task Only_the_tools_own_404_means_that_a_project_is_deleted()
    {
        Data.Import(1, 1);
        Assert.True(await Client().IsDeletedAsync("2", default));
        Assert.False(await Client().IsDeletedAsync("1", default));
        Assert.False(await Client().IsDeletedAsync("2&x", default));
        Assert.False(await Client(projects: [1]).IsDeletedAsync("2", default));
        _tool.Server.Fail("/api/tasks/", 404);
        Assert.False(await Client().IsDeletedAsync("2", default));
    }
}
