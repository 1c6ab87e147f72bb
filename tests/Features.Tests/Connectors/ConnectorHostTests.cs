using System.Diagnostics;
using System.Text.Json;
using Pipeline.Helpers.Connectors;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Connectors;

[Slow]
public sealed class ConnectorHostTests
{
    const string Kind = "label-studio",
        Token = LabelStudioServer.Token;

    [Fact]
    [Release]
    [ChildProcess("Ingest")]
    public async Task A_second_Ingest_resumes_a_sync_after_a_crash_and_needs_the_token_again_if_it_lacks_the_key()
    {
        await using var pipeline = await ConnectedPipeline.StartAsync();
        await using var tool = await LabelStudioServer.StartAsync();
        tool.PageSizeMax = 10;
        tool.Data.Import(1, 60);
        for (var id = 1; id <= 50; id++)
            tool.Data.Label(id);
        var hanging = new TaskCompletionSource();
        tool.BeforePage(30, async http =>
        {
            hanging.SetResult();
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
            return true;
        });
        await pipeline.SaveAsync("ls", Kind, tool.Server.Url, Token);
        await hanging.Task;
        tool.Server.Requests.Clear();

        var first = pipeline.Ingest;
        pipeline.Ingest = await pipeline.StartIngestAsync();
        Assert.Equal(
            30,
            (await pipeline.GetAsync("connectors/ls")).GetProperty("progress").GetProperty("done").GetInt32()
        );
        Assert.Empty(tool.Server.Requests);
        await first.KillAsync();
        await pipeline.SyncedAsync("ls");
        Assert.Contains(
            "\"value\":30}",
            tool.Server.Requests.First(r => r.Contains("/tasks/", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
        Assert.Equal((50, 1000), await pipeline.WorkAsync("ls:2", "ls:1"));
        Assert.Equal(10, await pipeline.ToDoAsync("ls:1"));

        await pipeline.Ingest.KillAsync();
        pipeline.Ingest = await pipeline.StartIngestAsync(machine: "b");
        await pipeline.SyncAsync("ls", error: "token_unreadable");
        await pipeline.ConnectAsync("ls", Kind, tool.Server.Url, Token);
        Assert.Equal((50, 1000), await pipeline.WorkAsync("ls:2", "ls:1"));
    }

    [Fact]
    public async Task A_configured_connector_reads_its_token_file_before_each_sync()
    {
        await using var pipeline = await ConnectedPipeline.StartAsync();
        await using var tool = await LabelStudioServer.StartAsync();
        tool.Data.Import(1, 2);
        tool.Data.Import(2, 1);
        var file = Path.Combine(pipeline.Folder, "mounted");
        const string Source = "Pipeline__Connectors__Sources__0__";
        pipeline.Ingest = await pipeline.StartIngestAsync(
            "a",
            (Source + "Kind", Kind),
            (Source + "Url", $"{tool.Server.Url}"),
            (Source + "TokenFile", file),
            (Source + "Projects__0", "1"),
            (Source + "Interval", "1h")
        );
        await pipeline.SyncedAsync(Kind, error: "token_unreadable");
        foreach (var token in (string[])[Token, "a.rotated.token"])
        {
            await File.WriteAllTextAsync(file, (tool.ValidToken = token) + "\n");
            Assert.Equal("configuration", (await pipeline.SyncAsync(Kind)).GetProperty("origin").GetString());
        }
        Assert.Equal((2, 0), (await pipeline.ToDoAsync($"{Kind}:1"), await pipeline.ToDoAsync($"{Kind}:2")));
        (await pipeline.SendAsync(HttpMethod.Delete, $"connectors/{Kind}")).AssertProblem(409, "connector_configured");
    }

    /// <summary>
    /// Produces the numbers in docs/internals/benchmarks.md. <c>PIPELINE_TEST_CONNECTOR_TASKS</c> sets the size.
    /// </summary>
    [Fact]
    [Release]
    [ChildProcess("Ingest")]
    public async Task A_large_history_is_pulled_and_an_idle_poll_costs_four_requests()
    {
        var tasks = int.Parse(Environment.GetEnvironmentVariable("PIPELINE_TEST_CONNECTOR_TASKS") ?? "2000", null);
        await using var pipeline = await ConnectedPipeline.StartAsync();
        await using var tool = await LabelStudioServer.StartAsync();
        tool.Data.Import(1, tasks);
        for (var id = 1; id <= tasks * 9 / 10; id++)
            tool.Data.Label(id, user: 2 + id % 3);
        var (started, tenth) = (Stopwatch.GetTimestamp(), 0L);
        void Report(string moment)
        {
            using var ingest = Process.GetProcessById(pipeline.Ingest.Id);
            CurrentTest.Log(
                $"{moment}: {Stopwatch.GetElapsedTime(started).TotalSeconds:F0} s, {tool.Server.Requests.Count} requests, Ingest has {ingest.WorkingSet64 >> 20} MiB"
            );
        }

        Report("start");
        await pipeline.SaveAsync("large", Kind, tool.Server.Url, Token, intervalS: 1);
        await Until.DoneAsync(
            "the history is stored",
            () => pipeline.GetAsync("connectors/large"),
            status =>
            {
                if (
                    status.GetProperty("progress") is { ValueKind: JsonValueKind.Object } progress
                    && progress.GetProperty("unit").GetString() == "tasks"
                    && progress.GetProperty("done").GetInt64() * 10 / tasks is var now
                    && now > tenth
                )
                    Report($"{(tenth = now) * 10}% pulled");
                return !status.GetProperty("is_sync_pending").GetBoolean();
            }
        );
        Report("stored");
        Assert.Equal((tasks, tasks / 10), (await pipeline.TasksAsync("large:1"), await pipeline.ToDoAsync("large:1")));

        // The requests are for the token, the projects, their counts and the changed tasks.
        await Until.DoneAsync(
            "a poll costs 4 requests",
            () => pipeline.GetAsync("connectors/large"),
            status => status.GetProperty("counts").GetProperty("requests").GetInt32() == 4
        );
        Report("polled");
        tool.Data.Delete(tasks);
        await Until.DoneAsync(
            "the deletion is found",
            () => pipeline.ToDoAsync("large:1"),
            toDo => toDo == tasks / 10 - 1
        );
        Report("compared after a deletion");
    }
}
