using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary><c>pipeline replay</c>, as it is typed in a script.</summary>
[Slow]
public sealed class ReplayCommandTests
{
    [Fact]
    public async Task A_replay_is_started_compared_promoted_taken_back_and_discarded_from_a_shell()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await using var all = pipeline.LaunchAll(ReplayCalls.Operations, ("Pipeline__Analysis__Python", "off"));
        var ingest = CommandLineTests.Address(await all.LoggedAsync("pipeline ingest: ", TimeSpan.FromMinutes(2)));
        var events = Load.Records(Support.Oracle.RealEvents.Sample(500), 1, 1, Seeds.Next());
        await pipeline.Topic.PublishAsync(events);
        await pipeline.StoredToTheEndAsync();
        Task<(int Code, string Said)> RunAsync(params string[] args) =>
            CommandLineTests.RunAsync(ingest, ["replay", .. args]);

        var (code, said) = await RunAsync("start", "--name", "again", "--wait", "--json");
        var replay = Assert.Single(JsonNode.Parse(said)!.AsArray())!;
        Assert.Equal(
            (0, "running", 500, 0),
            (code, (string?)replay["state"], (int)replay["passed"]!, (int)replay["left"]!)
        );
        (code, said) = await RunAsync("diff", "again");
        Assert.Equal(0, code);
        Assert.StartsWith("0 of ", said, StringComparison.Ordinal);
        var page = Path.GetTempFileName();
        Assert.Equal(0, (await RunAsync("diff", "again", "--html", page)).Code);
        Assert.Contains("again compared with live</h1>", await File.ReadAllTextAsync(page), StringComparison.Ordinal);
        File.Delete(page);

        Assert.Equal(1, (await RunAsync("promote", "other")).Code);
        await LiveAsync("promote", "again");
        Assert.Equal("rev_2", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        Assert.Contains("\tnot_configured\t", (await RunAsync("list")).Said, StringComparison.Ordinal);
        await LiveAsync("rollback");
        Assert.Equal("rev_1", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        Assert.Equal(0, (await RunAsync("discard", "again", "--wait")).Code);
        Assert.DoesNotContain("again", (await RunAsync("list")).Said, StringComparison.Ordinal);

        // What it stored at once are minutes of its rate: what comes now has to wait, and it is more than a promotion lets
        // it store at once.
        Assert.Equal(0, (await RunAsync("start", "--name", "slow", "--rate", "1")).Code);
        await Until.DoneAsync("it has begun", () => SlowAsync("passed"), passed => passed > 0);
        await pipeline.Topic.PublishAsync(Load.Records(Support.Oracle.RealEvents.Sample(2000), 3, 1, Seeds.Next()));
        await pipeline.StoredToTheEndAsync();
        Assert.Equal((1, true), ((await RunAsync("promote", "slow")).Code, await SlowAsync("left") >= 6000));
        Assert.Equal("rev_1", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        Assert.Equal(0, (await RunAsync("discard", "slow", "--wait")).Code);

        async Task<long> SlowAsync(string field) =>
            (long)
                JsonNode
                    .Parse((await RunAsync("list", "--json")).Said)!
                    .AsArray()
                    .Single(r => (string?)r!["name"] == "slow")![field]!;

        // States of tasks may still be on their way: it waits for them.
        async Task LiveAsync(params string[] args) =>
            Assert.Contains("\tlive\t", (await RunAsync([.. args, "--wait"])).Said, StringComparison.Ordinal);
    }
}
