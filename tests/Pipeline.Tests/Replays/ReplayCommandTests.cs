using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary><c>pipeline replay</c>, as a script would use it.</summary>
[Slow]
public sealed class ReplayCommandTests
{
    [Fact]
    [Release]
    public async Task Waiting_ends_although_steady_traffic_keeps_the_replay_behind()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = (await pipeline.StartIngestAsync(ReplayCalls.Operations)).Url;
        var (sample, random) = (Support.Oracle.RealEvents.Sample(100), CurrentTest.NewRandom());
        await pipeline.Topic.PublishAsync(Load.Records(sample, 5, 2, random));
        await pipeline.WaitUntilStoredAsync();

        var started = await RunUnderTrafficAsync("start", "--name", "steady", "--rate", "200");
        Assert.InRange((int)started["passed"]!, 500, int.MaxValue);
        Assert.Equal("live", (string?)(await RunUnderTrafficAsync("promote", "steady"))["state"]);

        // Refills the replay's backlog at each poll, so that it never reaches 0.
        async Task<JsonNode> RunUnderTrafficAsync(params string[] args)
        {
            var command = CommandLineTests.RunAsync(ingest, ["replay", .. args, "--wait", "--json"]);
            await Until.TrueAsync("the command ends", TimeSpan.FromMinutes(2), async () =>
            {
                var (_, list) = await CommandLineTests.RunAsync(ingest, "replay", "list", "--json");
                if (JsonNode.Parse(list)!.AsArray().Sum(replay => (long)replay!["left"]!) < 400)
                {
                    await pipeline.Topic.PublishAsync(Load.Records(sample, 1, 2, random));
                    await pipeline.WaitUntilStoredAsync();
                }
                return command.IsCompleted;
            });
            var (code, output) = await command;
            Assert.True(code == 0, output);
            return JsonNode.Parse(output)![0]!;
        }
    }

    [Fact]
    public async Task The_command_starts_compares_promotes_rolls_back_and_discards_a_replay()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await using var all = pipeline.LaunchAll(ReplayCalls.Operations, ("Pipeline__Analysis__Python", "off"));
        var ingest = CommandLineTests.Address(await all.WaitForLogAsync("pipeline ingest: ", TimeSpan.FromMinutes(2)));
        var events = Load.Records(Support.Oracle.RealEvents.Sample(500), 1, 1, CurrentTest.NewRandom());
        await pipeline.Topic.PublishAsync(events);
        await pipeline.WaitUntilStoredAsync();
        Task<(int Code, string Output)> RunAsync(params string[] args) =>
            CommandLineTests.RunAsync(ingest, ["replay", .. args]);

        var (code, output) = await RunAsync("start", "--name", "again", "--wait", "--json");
        var replay = Assert.Single(JsonNode.Parse(output)!.AsArray())!;
        Assert.Equal(
            (0, "running", 500, 0),
            (code, (string?)replay["state"], (int)replay["passed"]!, (int)replay["left"]!)
        );
        (code, output) = await RunAsync("diff", "again");
        Assert.Equal(0, code);
        Assert.StartsWith("0 of ", output, StringComparison.Ordinal);
        var page = Path.GetTempFileName();
        Assert.Equal(0, (await RunAsync("diff", "again", "--html", page)).Code);
        Assert.Contains("again compared with live</h1>", await File.ReadAllTextAsync(page), StringComparison.Ordinal);
        File.Delete(page);

        Assert.Equal(1, (await RunAsync("promote", "other")).Code);
        await LiveAsync("promote", "again");
        Assert.Equal("rev_2", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        Assert.Contains("\tnot_configured\t", (await RunAsync("list")).Output, StringComparison.Ordinal);
        await LiveAsync("rollback");
        // A second rollback must not apply the replay again.
        Assert.Equal(1, (await RunAsync("rollback")).Code);
        Assert.Equal(
            [("rev_1", 1800, false), ("again", 1800, true)],
            JsonNode
                .Parse((await RunAsync("list", "--json")).Output)!
                .AsArray()
                .Select(r => ((string)r!["name"]!, (int)r["longest_duration_s"]!, (bool)r["is_rolled_back"]!))
        );
        Assert.Equal("rev_1", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        Assert.Equal(0, (await RunAsync("discard", "again", "--wait")).Code);
        Assert.DoesNotContain("again", (await RunAsync("list")).Output, StringComparison.Ordinal);

        // The replay's first batch uses up several minutes of its rate limit, so the next events have to wait. There
        // are more of them than a promotion may store at once.
        Assert.Equal(0, (await RunAsync("start", "--name", "slow", "--rate", "1")).Code);
        await Until.DoneAsync("the replay has started", () => SlowAsync("passed"), passed => passed > 0);
        await pipeline.Topic.PublishAsync(
            Load.Records(Support.Oracle.RealEvents.Sample(2000), 3, 1, CurrentTest.NewRandom())
        );
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal((1, true), ((await RunAsync("promote", "slow")).Code, await SlowAsync("left") >= 6000));
        Assert.Equal("rev_1", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        Assert.Equal(0, (await RunAsync("discard", "slow", "--wait")).Code);

        async Task<long> SlowAsync(string field) =>
            (long)
                JsonNode
                    .Parse((await RunAsync("list", "--json")).Output)!
                    .AsArray()
                    .Single(r => (string?)r!["name"] == "slow")![field]!;

        // The task states may still be catching up, so the command waits for them.
        async Task LiveAsync(params string[] args) =>
            Assert.Contains("\tlive\t", (await RunAsync([.. args, "--wait"])).Output, StringComparison.Ordinal);
    }
}
