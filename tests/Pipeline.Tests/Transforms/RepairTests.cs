using System.Text;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Transforms;

[Slow]
public sealed class RepairTests
{
    static readonly string[] Range = ["--repair-from", "2026-03-02T00:00:00Z", "--repair-to", "2026-03-03T00:00:00Z"];

    const string Events = "SELECT concat_ws(' ', user_id, project_id) FROM pipeline.events ORDER BY 1";

    static string Event(int id, string user, string data = "", string day = "02") =>
        $$$"""{"event_id":"00000000-0000-4000-8000-00000000000{{{id}}}","event_type":"custom","timestamp":"2026-03-{{{day}}}T10:00:00Z","user_id":"{{{user}}}","project_id":"p","data":{"name":"n"{{{data}}}}}""";

    static async Task SendAsync(TransformPipeline hosts, params string[] events)
    {
        await hosts.Pipeline.Topic.PublishAsync(events.Select(e => new TopicRecord(null, Encoding.UTF8.GetBytes(e))));
        await hosts.Pipeline.WaitUntilStoredAsync();
    }

    [Fact]
    public async Task A_repair_stops_at_an_error_and_otherwise_changes_only_its_range_where_erasures_reach_it()
    {
        await using var hosts = await TransformPipeline.CreateAsync();
        await hosts.StartIngestAsync();
        await hosts.StartProcessorsAsync();
        await hosts.RunAsync("switch", "drop", "--project-id", "q");
        await Task.Delay(TimeSpan.FromSeconds(2), TestContext.Current.CancellationToken);
        string[] events =
        [
            Event(1, "ada", ",\"assignee\":\"eve\""),
            Event(2, "ben"),
            Event(3, "eve"),
            Event(4, "cy", day: "03"),
        ];
        await SendAsync(hosts, events);
        async Task AssertFailsAsync(string message, params string[] options)
        {
            var (code, output) = await hosts.TryRunAsync(["replay", "start", "--repair", "fix", "--wait", .. options]);
            Assert.True(code == 1 && output.Contains(message, StringComparison.Ordinal), output);
        }

        await AssertFailsAsync("repair_from is required");
        await AssertFailsAsync("topic can't be used with a repair", [.. Range, "--topic", "other"]);
        await AssertFailsAsync("has no file fix.py", Range);
        hosts.Folder.Write(
            "fix",
            "def transform(record):\n    return record if record['user_id'] != 'ben' else record[record['user_id']]"
        );
        await AssertFailsAsync("the event 00000000-0000-4000-8000-000000000002: KeyError at line 2. Nothing", Range);
        var (_, trial) = await hosts.TryRunAsync(
            "transforms",
            "try",
            "fix",
            "--event-id",
            "00000000-0000-4000-8000-000000000002"
        );
        Assert.Contains("KeyError at line 2: 'ben'", trial, StringComparison.Ordinal);
        Assert.StartsWith(
            "00000000-0000-4000-8000-000000000002: failed",
            (await hosts.TryRunAsync("transforms", "try", "fix")).Output,
            StringComparison.Ordinal
        );

        hosts.Folder.Write(
            "fix",
            "def transform(record):\n    return None if record['user_id'] == 'ben' else {**record, 'project_id': 'q'}"
        );
        await hosts.RunAsync(["replay", "start", "--name", "fix", "--repair", "fix", "--wait", .. Range]);
        await SendAsync(hosts, Event(5, "dan"));
        await hosts.RunAsync("erasure", "start", "eve", "--wait", "--yes");
        Assert.Empty(
            await hosts.TextsAsync("SELECT user_id FROM control.repair_changes WHERE position('\"eve\"' IN value) > 0")
        );
        Assert.Contains(
            "repair changes: 1. Events that it drops: 1. Events in its range that arrived later, and are not repaired: 1.",
            await hosts.RunAsync("replay", "diff", "fix"),
            StringComparison.Ordinal
        );
        await hosts.RunAsync("replay", "promote", "fix", "--force", "--wait");
        await SendAsync(hosts, events[..2]);
        Assert.Equal(["ada q", "cy p", "dan p"], await hosts.TextsAsync(Events));

        await hosts.RunAsync("replay", "start", "--name", "again", "--wait");
        await hosts.RunAsync("replay", "promote", "again", "--wait");
        await SendAsync(hosts, events[..2]);
        Assert.Equal(["ada q", "cy p", "dan p"], await hosts.TextsAsync(Events));
        Assert.Empty(await hosts.TextsAsync("SELECT reason FROM pipeline.dead_letters"));
        Assert.Empty(await hosts.TextsAsync("SELECT user_id FROM control.repair_changes"));
    }
}
