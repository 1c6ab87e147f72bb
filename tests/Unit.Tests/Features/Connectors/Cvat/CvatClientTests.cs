using Pipeline.Features.Connectors.Cvat;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Helpers.Connectors;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Connectors.CvatServer;

namespace Pipeline.Unit.Tests.Features.Connectors.Cvat;

/// <summary>How the connector checks the account and lists projects and jobs.</summary>
public sealed class CvatClientTests : IAsyncLifetime
{
    static readonly ToolProject Streets = new("3", "Streets", null, null);

    CvatServer _cvat = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cvat = await StartAsync();

    public ValueTask DisposeAsync() => _cvat.DisposeAsync();

    [Theory]
    [InlineData("admin", null, "worker", false)]
    [InlineData("admin", "acme", "worker", false)]
    [InlineData("user", null, "owner", true)]
    [InlineData("user", "acme", "owner", false)]
    [InlineData("user", "acme", "maintainer", false)]
    [InlineData("user", "acme", "supervisor", true)]
    [InlineData("worker", "acme", "maintainer", true)]
    public async Task An_account_that_sees_only_its_own_events_is_detected(
        string group,
        string? organization,
        string role,
        bool ownWorkOnly
    )
    {
        (_cvat.Group, _cvat.Role) = (group, role);
        var expected = new ToolAccount("root", "2.77.0", ownWorkOnly);
        Assert.Equal(expected, await Client(organization).CheckAsync(Cancellation));
        _cvat.Server.Fail("/api/memberships", 404);
        Assert.Equal(expected, await Client(organization).CheckAsync(Cancellation));
    }

    [Fact]
    public async Task The_check_works_without_information_about_the_server()
    {
        _cvat.Server.Fail("/api/server", 404, times: 2);
        Assert.Equal(new ToolAccount("root", null, false), await Client().CheckAsync(Cancellation));
    }

    [Fact]
    public async Task A_server_that_exports_events_needs_no_log_viewer()
    {
        _cvat.HasLogViewer = false;
        Assert.Equal(new ToolAccount("root", "2.77.0", false), await Client().CheckAsync(Cancellation));
    }

    [Fact]
    public async Task Each_cause_of_a_failed_check_has_its_own_error_code()
    {
        Assert.Equal("no_such_organization", (await FailAsync(Client("acne"))).Code);
        _cvat.Server.Fail("/", 404);
        var otherHost = await FailAsync(Client());
        Assert.Equal(ToolException.UnexpectedResponse, otherHost.Code);
        Assert.Contains("CVAT_HOST", otherHost.Message);
        (_cvat.ForbidsExports, _cvat.HasGetApi) = (true, true);
        Assert.Equal(ToolException.Forbidden, (await FailAsync(Client())).Code);
        (_cvat.HasPostApi, _cvat.HasGetApi) = (false, false);
        Assert.Equal("analytics_disabled", (await FailAsync(Client())).Code);
        (_cvat.HasPostApi, _cvat.ForbidsExports, _cvat.HasLogViewer) = (true, false, false);
        _cvat.ExportsToFail = int.MaxValue;
        Assert.Equal("analytics_disabled", (await FailAsync(Client())).Code);
        _cvat.IsExpired = true;
        Assert.Equal(ToolException.TokenRejected, (await FailAsync(Client())).Code);

        static Task<ToolException> FailAsync(CvatClient client) =>
            Assert.ThrowsAsync<ToolException>(() => client.CheckAsync(Cancellation));
    }

    [Fact]
    public async Task A_task_without_a_project_is_a_project_until_it_is_moved_or_deleted()
    {
        _cvat.Tasks.Add(Item(6, "Night"));
        _cvat.Jobs.AddRange([Job(1), Job(2).With("project_id", null).With("task_id", 6)]);
        var night = new ToolProject("task-6", "Night", null, null);
        Assert.Equal([Streets, night], await Client().ListProjectsAsync(Cancellation));
        Assert.Equal(2, Assert.Single(await JobsAsync(night)).Number);
        foreach (var id in new[] { "3", "task-6", "../users", "task-" })
            Assert.False(await Client().IsDeletedAsync(id, Cancellation), id);
        foreach (var id in new[] { "4", "task-5", "task-7" })
        {
            Assert.True(await Client().IsDeletedAsync(id, Cancellation), id);
            Assert.False(await Client(projects: [3]).IsDeletedAsync(id, Cancellation), id);
        }
        _cvat.Server.Fail("/api/projects", 404);
        Assert.False(await Client().IsDeletedAsync("4", Cancellation));
    }

    [Theory]
    [InlineData("annotation", "new", "ToDo")]
    [InlineData("annotation", "in progress", "Started")]
    [InlineData("validation", "rejected", "Started")]
    [InlineData("annotation", "completed", "Done")]
    [InlineData("validation", "new", "Done")]
    [InlineData("acceptance", "new", "Done")]
    public async Task Only_a_new_job_in_the_first_stage_is_to_do(string stage, string state, string expected)
    {
        _cvat.Jobs.Add(Job(1, stage, state));
        Assert.Equal(expected, $"{Assert.Single(await JobsAsync(Streets)).State}");
    }

    [Fact]
    public async Task The_jobs_of_a_large_project_are_counted()
    {
        _cvat.Jobs.AddRange(Enumerable.Range(1, 5000).Select(id => Job(id, id <= 30 ? "validation" : "annotation")));
        Assert.Equal([Streets with { Tasks = 5000, ToDo = 4970 }], await Client().ListProjectsAsync(Cancellation));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(15)]
    public async Task Jobs_that_are_deleted_during_a_listing_hide_no_other_jobs(int deleted)
    {
        _cvat.PageSizeMax = 5;
        _cvat.Jobs.AddRange(Enumerable.Range(1, 22).Select(id => Job(id)));
        _cvat.Server.Intercept = http =>
        {
            if (http.Request.Query["page"] == "4" && _cvat.Jobs.Count == 22)
                _cvat.Jobs.RemoveRange(0, deleted);
            return Task.FromResult(false);
        };
        Assert.Equal(Enumerable.Range(1, 22), (await JobsAsync(Streets)).Select(job => (int)job.Number));
    }

    CvatClient Client(string? organization = null, long[]? projects = null) =>
        new(_cvat.Server.Connect(CvatClient.Kind, Token, projects, organization));

    ValueTask<List<ToolTask>> JobsAsync(ToolProject project) =>
        Client().ListTasksAsync(project, Cancellation).SelectMany(page => page).ToListAsync(Cancellation);
}
