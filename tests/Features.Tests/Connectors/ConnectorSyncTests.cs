using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Pipeline.Helpers.Connectors;

namespace Pipeline.Features.Tests.Connectors;

[Slow]
public sealed class ConnectorSyncTests : IAsyncLifetime
{
    ConnectedPipeline _pipeline = null!;
    LabelStudioServer _tool = null!;

    LabelStudioData Data => _tool.Data;

    public async ValueTask InitializeAsync() =>
        (_pipeline, _tool) = (await ConnectedPipeline.GetAsync(), await LabelStudioServer.StartAsync());

    public ValueTask DisposeAsync() => _tool.DisposeAsync();

    Task<JsonElement> ConnectAsync(string name) =>
        _pipeline.ConnectAsync(name, "label-studio", _tool.Server.Url, LabelStudioServer.Token);

    async Task AssertSameTasksAsync(string source, params long[] deletedProjects)
    {
        foreach (var project in Data.Projects.Keys.Concat(deletedProjects))
            Assert.Equal(
                (project, Data.Of(project).LongCount(), Data.Of(project).LongCount(t => !t.IsLabeled)),
                (
                    project,
                    await _pipeline.TasksAsync($"{source}:{project}"),
                    await _pipeline.ToDoAsync($"{source}:{project}")
                )
            );
    }

    [Fact]
    [Smoke]
    public async Task After_an_undo_the_connector_pulls_what_the_tool_still_has()
    {
        var folder = Directory
            .GetDirectories(LabelStudioServer.Recordings)
            .Order()
            .First(f => File.Exists(Path.Combine(f, "tasks.json")) && File.Exists(Path.Combine(f, "export.json")));
        Data.Load(Path.Combine(folder, "tasks.json"));
        var upload = await _pipeline.SendAsync(
            HttpMethod.Post,
            "sources/label-studio?source=undone",
            await File.ReadAllTextAsync(Path.Combine(folder, "export.json"))
        );
        await _pipeline.Stores.WaitUntilStoredAsync();
        await ConnectAsync("undone");
        var before = await AnnotationsAsync();

        var undo = await _pipeline.SendAsync(HttpMethod.Delete, $"imports/{upload.Json.GetProperty("import_id")}");

        Assert.InRange(before, 1, undo.Json.GetProperty("events_removed").GetInt64());
        await Until.DoneAsync("the annotations are stored again", AnnotationsAsync, count => count == before);

        Task<long> AnnotationsAsync() =>
            _pipeline.Stores.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.events WHERE tool = 'undone' AND event_type = 1"
            );
    }

    [Theory]
    [InlineData("pulled")]
    [InlineData("pushed-uploaded-pulled")]
    public async Task Recorded_work_counts_once_and_the_task_counts_match_the_tool(string source)
    {
        var folders = Directory.GetDirectories(LabelStudioServer.Recordings).Order().ToList();
        foreach (var tasks in folders.Select(f => Path.Combine(f, "tasks.json")).Where(File.Exists))
            Data.Load(tasks);
        foreach (var folder in source == "pulled" ? [] : folders)
        {
            var export = Path.Combine(folder, "export.json");
            foreach (
                var body in File.ReadLines(Path.Combine(folder, "webhooks.ndjson"))
                    .Concat(File.Exists(export) ? [File.ReadAllText(export)] : [])
            )
                Assert.Equal(
                    200,
                    (await _pipeline.SendAsync(HttpMethod.Post, $"sources/label-studio?source={source}", body)).Status
                );
        }
        Assert.Empty((await ConnectAsync(source)).GetProperty("warnings").EnumerateArray());

        await AssertSameTasksAsync(source, 12);
        foreach (
            var (name, expected) in JsonNode
                .Parse(File.ReadAllText(Path.Combine(LabelStudioServer.Recordings, "expected.json")))!
                .AsObject()
        )
        {
            // A pull sees only the final state, as an export does.
            var project = int.Parse(name[..2], null);
            if (source == "pulled" && !Data.Projects.ContainsKey(project))
                continue;
            foreach (
                var (user, expectedWork) in ((source == "pulled" ? expected!["export"] : null) ?? expected)![
                    "users"
                ]!.AsObject()
            )
            {
                var (completed, seconds) = await _pipeline.WorkAsync($"{source}:{user}", $"{source}:{project}");
                Assert.Equal(
                    (name, user, (long?)expectedWork!["annotations_completed"] ?? completed),
                    (name, user, completed)
                );
                Assert.True(
                    Math.Abs(((double?)expectedWork["seconds"] ?? seconds) - seconds) <= 3,
                    $"{name}, user {user}: {seconds} s"
                );
            }
        }
        var events = (await _pipeline.SyncAsync(source, "?full=true")).GetProperty("counts").GetProperty("events");
        Assert.Equal(0, events.GetInt64());
    }

    [Fact]
    public async Task The_to_do_count_matches_the_tool_after_changes_that_an_incremental_pull_misses()
    {
        _tool.PageSizeMax = 4;
        Data.Import(2, 3);
        Data.Import(1, 12, "Streets");
        foreach (var id in (long[])[4, 5, 6, 15])
            Data.Label(id, after: TimeSpan.FromHours(1));
        await ConnectAsync("changes");
        await AssertSameTasksAsync("changes");
        Assert.Equal(
            ("Streets", "Annotator A", ""),
            (
                await _pipeline.NameAsync("project", "changes:1"),
                await _pipeline.NameAsync("user", "changes:2"),
                await _pipeline.NameAsync("user", "changes:3")
            )
        );

        Data.DeleteProject(2);
        Data.Delete(4, 7, 14, 15);
        // Task 14 is recreated, a setting reopens task 5, and an annotation is moved to task 8.
        Data.Import(1, 1, "Roads");
        Data.Change(5, t => t with { IsLabeled = false });
        Data.Change(8, t => t with { IsLabeled = true });
        // An import is committed long after the timestamps of its tasks.
        Data.Now -= TimeSpan.FromDays(1);
        Data.Import(1, 3);
        Data.Label(17, user: 3);
        await _pipeline.SyncAsync("changes");

        await AssertSameTasksAsync("changes", 2);
        Assert.Equal("Roads", await _pipeline.NameAsync("project", "changes:1"));
        Assert.Equal((4, 80), await _pipeline.WorkAsync("changes:2", "changes:1"));
        Assert.Equal((1, 20), await _pipeline.WorkAsync("changes:3", "changes:1"));
    }

    [Fact]
    public async Task No_task_is_deleted_because_of_an_empty_listing_or_an_error()
    {
        Data.Import(1, 5);
        await ConnectAsync("careful");
        Data.Delete(1);
        foreach (var (status, error) in ((int, string?)[])[(200, null), (403, "tool_forbidden")])
        {
            _tool.Server.Intercept = async http =>
            {
                if (http.Request.Query["page_size"] != "1000")
                    return false;
                http.Response.StatusCode = status;
                await http.Response.WriteAsync("""{"total":0,"tasks":[]}""");
                return true;
            };
            await _pipeline.SyncAsync("careful", error: error);
            Assert.Equal(5, await _pipeline.TasksAsync("careful:1"));
        }
        _tool.Server.Intercept = null;
        await _pipeline.SyncAsync("careful");
        await AssertSameTasksAsync("careful");
    }

    [Fact]
    public async Task An_erased_persons_old_work_and_name_do_not_come_back()
    {
        Data.Import(1, 4);
        Data.Label(1);
        await ConnectAsync("erased");
        // Pipeline has never seen this work, so it can't be dropped as a duplicate.
        Data.Label(2);
        Data.Label(3, user: 3);
        Assert.InRange((await _pipeline.SendAsync(HttpMethod.Delete, "events/events/erased:2")).Status, 200, 202);
        await Until.DoneAsync("the name is erased", () => _pipeline.NameAsync("user", "erased:2"), name => name == "");

        await _pipeline.SyncAsync("erased", "?full=true");
        Assert.Equal(0, (await _pipeline.WorkAsync("erased:2", "erased:1")).Completed);
        Assert.Equal(
            ("", "Annotator B"),
            (await _pipeline.NameAsync("user", "erased:2"), await _pipeline.NameAsync("user", "erased:3"))
        );
        await AssertSameTasksAsync("erased");

        Data.Now = DateTimeOffset.UtcNow;
        Data.Label(4);
        await _pipeline.SyncAsync("erased");
        Assert.Equal((1, 20), await _pipeline.WorkAsync("erased:2", "erased:1"));
    }

    [Fact]
    public async Task A_hanging_tool_delays_no_other_connector_and_removing_its_connector_aborts_the_request()
    {
        await using var slow = await LabelStudioServer.StartAsync();
        slow.Data.Import(1, 1);
        var hanging = new TaskCompletionSource<CancellationToken>();
        slow.BeforePage(0, async http =>
        {
            hanging.SetResult(http.RequestAborted);
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
            return true;
        });
        await _pipeline.SaveAsync("hanging", "label-studio", slow.Server.Url, LabelStudioServer.Token);
        var aborted = await hanging.Task;

        Data.Import(1, 2);
        await _pipeline.ConnectAsync(
            "polling",
            "label-studio",
            _tool.Server.Url,
            LabelStudioServer.Token,
            intervalS: 1
        );
        Data.Delete(1);
        await Until.DoneAsync("a poll finds the deletion", () => _pipeline.ToDoAsync("polling:1"), toDo => toDo == 1);

        // The counts then differ exactly as they did before.
        Data.Import(1, 1);
        await Until.DoneAsync("a poll finds the task", () => _pipeline.ToDoAsync("polling:1"), toDo => toDo == 2);
        Data.Delete(2);
        await Until.DoneAsync("a poll finds the deletion", () => _pipeline.ToDoAsync("polling:1"), toDo => toDo == 1);

        foreach (var name in (string[])["polling", "hanging"])
            Assert.Equal(200, (await _pipeline.SendAsync(HttpMethod.Delete, $"connectors/{name}")).Status);
        await Until.TrueAsync("the request is aborted", TimeSpan.FromSeconds(5), () => aborted.IsCancellationRequested);
    }
}
