using System.Text.Json.Nodes;

namespace Pipeline.Support;

/// <summary>What <c>./dev demo --keep</c> and <c>pipeline demo</c> show while they run.</summary>
public static class RunningDemo
{
    const string Timesheet = "stats/timesheet/summary?days=60";

    public static async Task AssertEveryPageHasDataAsync(Uri console)
    {
        using var http = new HttpClient { BaseAddress = console };
        var hours = (double)(await GetAsync(Timesheet))["total"]!["payable_hours"]!;
        Assert.True(hours > 0);

        // The first name is sent over HTTP, and the second to Kafka.
        foreach (var name in (string[])["image_loaded", "model_inference"])
            await WaitAsync("stats/events?days=2", list =>
                list["events"]!.AsArray().Any(e => $"{e!["name"]}" == name && (long)e["count"]! > 3)
            );
        await WaitAsync("schedules", list =>
            list["schedules"]!.AsArray().Any(s => $"{s!["name"]} {s["state"]}" == "large-frames firing")
        );
        await WaitAsync("ops/dead-letters/groups", groups => (long)groups["total"]! == 3);
        await WaitAsync("ops/replays/one-minute-limit", replay =>
            $"{replay["state"]}" == "running" && (long)replay["passed"]! > 0 && (long)replay["left"]! == 0
        );
        Assert.True((long)(await GetAsync("events/stats/sim-user-0001?days=60"))["errors"]! > 0);

        var timesheet = await GetAsync(Timesheet);
        Assert.Equal(hours, (double)timesheet["total"]!["payable_hours"]!);
        Assert.DoesNotContain("open_dead_letters", timesheet.ToJsonString(), StringComparison.Ordinal);

        async Task<JsonNode> GetAsync(string path) => (await http.GetFromJsonAsync<JsonNode>($"/api/v1/{path}"))!;

        Task WaitAsync(string path, Func<JsonNode, bool> isDone) =>
            Until.DoneAsync($"{path} has the demo's data", () => GetAsync(path), isDone);
    }
}
