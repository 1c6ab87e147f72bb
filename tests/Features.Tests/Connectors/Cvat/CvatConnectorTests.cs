using System.Text.Json.Nodes;
using Pipeline.Helpers.Connectors;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.CvatBody;

namespace Pipeline.Features.Tests.Connectors.Cvat;

/// <summary>The CVAT connector in a running pipeline.</summary>
[Slow]
public sealed class CvatConnectorTests
{
    const int Day = 86_400;

    [Fact]
    public async Task Pushed_pulled_and_uploaded_copies_count_once_and_the_jobs_to_do_equal_those_of_CVAT()
    {
        const string Name = "cvat-copies",
            Project = $"{Name}:3";
        var pipeline = await ConnectedPipeline.GetAsync();
        await using var cvat = await CvatServer.StartAsync();
        JsonObject[] pushed = [Event("create:job", "server"), Save(7, 60)];
        JsonObject[] events =
        [
            .. pushed,
            Save(7, 120),
            Event("import:dataset", "server", Day).In("""{"id":"a1"}"""),
            Event("create:job", "server").With("job_id", 13),
            Event("create:job", "server").With("job_id", 14),
            Event("delete:job", "server", 300).With("job_id", 14),
            Save(1, 2 * Day).In("""{"id":"a1"}"""),
            JobChange("stage", "validation", 1, 3 * Day - 60),
        ];
        cvat.Log(events);
        // Jobs 1 to 3 are older than the event log.
        cvat.Jobs.AddRange([
            CvatServer.Job(1),
            CvatServer.Job(2, "acceptance", "completed"),
            CvatServer.Job(3).With("project_id", null).With("task_id", 6),
            CvatServer.Job(12, "validation"),
            CvatServer.Job(13),
        ]);
        cvat.Tasks.Add(CvatServer.Item(6, "Night"));

        await pipeline.SendAsync(HttpMethod.Post, $"sources/cvat?source={Name}", Lines(pushed));
        await pipeline.ConnectAsync(Name, "cvat", cvat.Server.Url, CvatServer.Token);
        Assert.Equal("ada.l", await pipeline.NameAsync("user", $"{Name}:7"));
        var upload = await pipeline.SendAsync(HttpMethod.Post, $"sources/cvat?source={Name}", Export(",", events));
        Assert.Equal(0, upload.Json.GetProperty("accepted").GetInt32());
        Assert.Equal((4, 2), (await pipeline.TasksAsync(Project), await pipeline.ToDoAsync(Project)));
        Assert.Equal(1, await pipeline.ToDoAsync($"{Name}:task-6"));
        Assert.Equal(2, (await pipeline.WorkAsync($"{Name}:7", Project)).Completed);
        Assert.Equal(
            [$"{Name}:7"],
            await pipeline.Stores.Database.RowsAsync(
                "SELECT user_id FROM pipeline.task_submissions WHERE project_id = $1",
                row => row.GetString(0),
                Project
            )
        );
        Assert.Equal("Streets", await pipeline.NameAsync("project", Project));
        Assert.Equal("Night", await pipeline.NameAsync("project", $"{Name}:task-6"));

        // These deletions aren't in the event log.
        cvat.Jobs.RemoveAll(job => (int)job["id"]! is 3 or 13);
        cvat.Tasks.RemoveAt(1);
        cvat.IsExpired = true;
        await pipeline.SyncAsync(Name, error: "token_rejected");
        Assert.Equal(2, await pipeline.ToDoAsync(Project));
        cvat.IsExpired = false;
        await pipeline.SyncAsync(Name);
        Assert.Equal((3, 1), (await pipeline.TasksAsync(Project), await pipeline.ToDoAsync(Project)));
        Assert.Equal(0, await pipeline.TasksAsync($"{Name}:task-6"));
    }

    [Fact]
    public async Task A_limited_account_gets_a_warning_and_deletes_no_job()
    {
        const string Name = "cvat-limited";
        var pipeline = await ConnectedPipeline.GetAsync();
        await using var cvat = await CvatServer.StartAsync();
        (cvat.Group, cvat.Role) = ("user", "supervisor");
        await pipeline.SendAsync(HttpMethod.Post, $"sources/cvat?source={Name}", Lines(Event("create:job", "server")));
        var status = await pipeline.ConnectAsync(Name, "cvat", cvat.Server.Url, CvatServer.Login, organization: "acme");
        Assert.Contains("own_work_only", $"{status.GetProperty("warnings")}");
        Assert.Equal(1, await pipeline.ToDoAsync($"{Name}:3"));
    }
}
