using System.Text.Json.Nodes;
using Pipeline.Features.Connectors.Cvat;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Helpers.Connectors;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.CvatBody;

namespace Pipeline.Unit.Tests.Features.Connectors.Cvat;

/// <summary>How the connector exports events. The server's clock is three days after the first event.</summary>
public sealed class CvatPullTests : IAsyncLifetime
{
    const int Day = 86_400,
        Now = 3 * Day,
        Midnight = Day - (9 * 60 + 30) * 60;

    readonly PullInMemory _pull = new("cvat");

    /// <summary>The third day is empty.</summary>
    readonly JsonObject[] _history =
    [
        Event("create:job", "server"),
        Save(7, 60),
        JobChange("stage", "validation", 1, 90),
        Event("draw:object", after: Midnight),
        Event("draw:object", after: Midnight + 0.001),
        Event("draw:object", after: Now + 0.5).With("project_id", 4),
    ];

    CvatServer _cvat = null!;

    public async ValueTask InitializeAsync() => (_cvat = await CvatServer.StartAsync()).Log(_history);

    public ValueTask DisposeAsync() => _cvat.DisposeAsync();

    [Theory]
    [InlineData(true, CvatServer.Token)]
    [InlineData(false, CvatServer.Login)]
    public async Task The_history_is_pulled_by_day_and_has_the_keys_of_pushed_events(bool isCurrent, string token)
    {
        (_cvat.HasPostApi, _cvat.HasGetApi) = (isCurrent, !isCurrent);
        await PullAsync(token: token);
        await AssertHasHistoryAsync();
        Assert.Equal([.. Enumerable.Range(1, 4).Select(day => new PullProgress(day, 4, "days"))], _pull.Progress);
        Assert.All(_cvat.Ranges, range => Assert.True(range.To - range.From <= TimeSpan.FromDays(1)));
        Assert.Equal("ada.l", _pull.Names["cvat:7"]);
        Assert.Empty(_pull.Warnings);
    }

    [Fact]
    public async Task The_history_starts_at_a_task_that_is_older_than_its_project()
    {
        _cvat.Projects[0]["created_date"] = CvatServer.Morning.AddDays(2);
        await PullAsync();
        await AssertHasHistoryAsync();
    }

    [Fact]
    public async Task A_poll_rereads_the_last_minutes_and_a_sweep_rereads_the_last_day()
    {
        await PullAsync();
        var known = _pull.Events.Count;
        _cvat.Log(Event("drag:object", after: Now - 600), Event("drag:object", after: Now - 20 * 3600));
        _cvat.Now += TimeSpan.FromMinutes(2);
        _cvat.Server.Requests.Clear();
        _cvat.Ranges.Clear();
        await PullAsync();
        Assert.Equal(known + 1, _pull.Events.Count);
        Assert.Equal(7, _cvat.Server.Requests.Count);
        Assert.Equal(TimeSpan.FromMinutes(18), Assert.Single(_cvat.Ranges.Select(r => r.To - r.From)));

        _cvat.Now += TimeSpan.FromHours(3);
        await PullAsync();
        Assert.Equal(known + 2, _pull.Events.Count);

        _cvat.Log(Event("drag:object", after: Now - 10 * 3600));
        await PullAsync();
        Assert.Equal(known + 2, _pull.Events.Count);
        await PullAsync(isRequested: true);
        Assert.Equal(known + 3, _pull.Events.Count);
    }

    [Fact]
    public async Task A_failed_pull_resumes_at_the_day_that_failed()
    {
        _cvat.Server.Intercept = _ =>
        {
            _cvat.IsExpired = _cvat.Ranges.Count == 3;
            return Task.FromResult(false);
        };
        Assert.Equal(ToolException.TokenRejected, (await Assert.ThrowsAsync<ToolException>(() => PullAsync())).Code);
        var interrupted = _cvat.Ranges.Last();
        (_cvat.Server.Intercept, _cvat.IsExpired) = (null, false);
        _cvat.Ranges.Clear();
        await PullAsync();
        Assert.Equal(interrupted, _cvat.Ranges.First());
        await AssertHasHistoryAsync();
    }

    [Theory]
    [InlineData("/api/events/export", 429)]
    [InlineData("/api/requests", 502)]
    [InlineData("/api/requests", 404)]
    [InlineData("/api/events/download", 503)]
    [InlineData("/api/events/download", 404)]
    [InlineData("/api/tasks", 400)]
    [InlineData("/api/users", 403)]
    public async Task A_temporary_error_or_a_failed_optional_request_loses_nothing(string path, int status)
    {
        _cvat.Server.Fail(path, status);
        await PullAsync();
        await AssertHasHistoryAsync();
    }

    [Fact]
    public async Task An_interrupted_download_is_retried()
    {
        _cvat.Server.Intercept = async http =>
        {
            if (http.Request.Path != "/api/events/download")
                return false;
            _cvat.Server.Intercept = null;
            await http.Response.Body.WriteAsync("scope,timestamp\r\n"u8.ToArray());
            http.Abort();
            return true;
        };
        await PullAsync();
        await AssertHasHistoryAsync();
    }

    [Theory, Helpers.Slow]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failed_export_is_retried_and_never_skipped(bool isCurrent)
    {
        (_cvat.HasPostApi, _cvat.HasGetApi, _cvat.ExportsToFail) = (isCurrent, !isCurrent, int.MaxValue);
        Assert.Equal("export_failed", (await Assert.ThrowsAsync<ToolException>(() => PullAsync())).Code);
        Assert.Null(_pull.Cursor);
        _cvat.ExportsToFail = 1;
        await PullAsync();
        await AssertHasHistoryAsync();
    }

    [Fact]
    public async Task A_login_page_is_an_error_and_not_an_empty_day()
    {
        _cvat.Server.Intercept = async http =>
        {
            if (http.Request.Path == "/api/events/download")
                await http.Response.Body.WriteAsync("<html>Log in</html>"u8.ToArray());
            return http.Response.HasStarted;
        };
        var error = await Assert.ThrowsAsync<ToolException>(() => PullAsync());
        Assert.Equal((ToolException.UnexpectedResponse, null), (error.Code, _pull.Cursor));
    }

    [Fact]
    public async Task A_result_URL_on_another_host_is_never_requested()
    {
        await using var other = await ToolServer.StartAsync(_ => Task.CompletedTask);
        _cvat.ResultOrigin = other.Url;
        await PullAsync();
        await AssertHasHistoryAsync();
        Assert.Empty(other.Requests);
    }

    [Fact]
    public async Task A_poll_of_several_projects_starts_one_export_and_keeps_nothing_of_other_projects()
    {
        _cvat.Projects.Add(CvatServer.Item(4, "Fields"));
        await PullSelectedAsync();
        await AssertHasHistoryAsync();
        var known = _pull.Events.Keys.ToList();
        foreach (var project in new int?[] { 3, 4, 9, null })
        foreach (var e in new[] { Save(7, Now + 10), JobChange("stage", "validation", 1, Now + 20) })
            _cvat.Log(e.With("project_id", project).With("job_id", 100 + (project ?? 0)));
        _cvat.Log(Event("create:project", "server", Now).With("project_id", 9).With("obj_name", "Other"));
        _cvat.Ranges.Clear();
        await PullSelectedAsync();
        Assert.Single(_cvat.Ranges);
        Assert.Equal(
            ["cvat:3", "cvat:3", "cvat:4", "cvat:4"],
            _pull.Events.Keys.Except(known).Select(key => _pull.Events[key].ProjectId).Order()
        );
        Assert.DoesNotContain("cvat:9", _pull.Names.Keys);

        Task PullSelectedAsync() =>
            _pull.RunAsync(new CvatClient(_cvat.Server.Connect(CvatClient.Kind, CvatServer.Token, [3, 4])));
    }

    [Fact]
    public async Task Only_the_selected_projects_are_pulled()
    {
        _cvat.Projects.Add(CvatServer.Item(4, "Fields"));
        await _pull.RunAsync(new CvatClient(_cvat.Server.Connect(CvatClient.Kind, CvatServer.Token, [4])));
        Assert.Equal("cvat:4", Assert.Single(_pull.Events.Values).ProjectId);
        Assert.Equal("Fields", Assert.Single(_pull.Projects).Name);
    }

    Task PullAsync(bool isRequested = false, string token = CvatServer.Token) =>
        _pull.RunAsync(new CvatClient(_cvat.Server.Connect(CvatClient.Kind, token)), isRequested);

    async Task AssertHasHistoryAsync() =>
        Assert.Equal((await ReadAsync(_history)).Events.Select(e => e.SourceKey).Order(), _pull.Events.Keys.Order());
}
