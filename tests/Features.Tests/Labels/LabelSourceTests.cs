using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Connectors;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Helpers.Connectors;
using Pipeline.Support;
using static Pipeline.Features.Tests.Labels.LabelImportCalls;

namespace Pipeline.Features.Tests.Labels;

public class LabelSourceTests
{
    [Fact]
    public async Task The_label_setting_applies_immediately_to_one_source_of_one_tenant()
    {
        const string Table = "worker,task,label,project\nada,1,cat,p";
        var (team, other) = (await TeamWithLabelsAsync("crowd"), await Team.CreateAsync());

        Assert.Equal(
            ["crowd true", "label-studio false", "table false"],
            (await team.ListAsync("label-sources")).Select(s => Team.Fields(s, "source is_on"))
        );
        Assert.Equal("1 0 0 0", LabelCounts(await team.PreviewAsync(Table, "source=crowd")));
        (await team.SendAsync("POST", "sources", Table)).AssertProblem(400, "labels_off");
        (await other.SendAsync("POST", "sources?source=crowd", Table)).AssertProblem(400, "labels_off");
        (await team.SendAsync("PUT", "label-sources/a%20b")).AssertProblem(400, "invalid_parameter");
        Assert.Equal(403, (await (team with { Role = "producer" }).SendAsync("PUT", "label-sources/table")).Status);

        await team.OkAsync("DELETE", "label-sources/crowd");
        (await team.SendAsync("POST", "sources?source=crowd", Table)).AssertProblem(400, "labels_off");
    }

    [Fact]
    public async Task A_webhooks_labels_are_accepted_while_PostgreSQL_is_unresponsive()
    {
        var team = await Team.CreateAsync();
        var (relay, address) = TcpProxy.InFrontOf(team.Stores.Database.Uri);
        await using var _ = relay;
        await using var ingest = await team.Stores.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Postgres__ConnectionString", address)
        );
        team = team with { Url = ingest.Url };
        await team.OkAsync("PUT", "label-sources/label-studio");
        var webhooks = File.ReadAllLines(RecordingPath("06", "webhooks.ndjson"));

        relay.Pause();
        var response = await Until.DoneAsync(
            "Kafka responds within the timeout of a webhook",
            () => team.SendAsync("POST", "sources/label-studio", webhooks[2]),
            sent => sent.Status == 200
        );
        relay.Resume();

        Assert.Equal("1 null 0 0", LabelCounts(JsonNode.Parse(response.Text)!));
    }

    [Fact, Slow]
    public async Task Turning_labels_on_makes_the_connector_pull_the_labels_of_earlier_work()
    {
        var pipeline = await ConnectedPipeline.GetAsync();
        await using var tool = await LabelStudioServer.StartAsync();
        tool.Data.Load(RecordingPath("06", "tasks.json"));
        await pipeline.ConnectAsync("labeled", "label-studio", tool.Server.Url, LabelStudioServer.Token);

        Assert.Equal(0, (await pipeline.RunAsync("labels", "on", "labeled")).ExitCode);
        await pipeline.SyncedAsync("labeled");
        await pipeline.Stores.WaitUntilStoredAsync();

        var export = await pipeline.SendAsync(
            HttpMethod.Post,
            "sources?source=labeled&dry_run=true",
            Recording("06", "export.json")
        );
        Assert.Equal("0 5 0 0", LabelCounts(JsonNode.Parse(export.Text)!));
        Assert.Equal(
            2,
            await pipeline.Stores.Database.ValueAsync<long>(
                "SELECT count(DISTINCT task_hash) FROM pipeline.labels WHERE project_id LIKE 'labeled:%'"
            )
        );
    }
}
