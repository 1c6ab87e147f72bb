using System.Text.Json.Nodes;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Support;
using static Pipeline.Features.Tests.Labels.LabelCalls;

namespace Pipeline.Features.Tests.Labels;

/// <summary>Runs the label algorithms through Ingest, Kafka and an engine. The steps share their hosts.</summary>
[Slow]
public class LabelAnalysisTests
{
    /// <summary>In this test's database, the key with this name is an annotator's.</summary>
    const string Annotator = "producer";

    [Fact]
    public async Task Inline_and_stored_labels_are_analyzed_synchronously_and_as_jobs()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var stores = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await stores.Database.RowsAsync(
            """
            INSERT INTO control.keys (id, hash, name, role, tenant, user_id, made_by)
            VALUES ($1, $2, 'lead', 'admin', NULL, NULL, 'a test'), ($3, $4, 'ada', 'reader', 't', 'ada', 'a test')
            """,
            _ => 0,
            TeamHosts.Keys["admin"].Id,
            TeamHosts.Keys["admin"].Hash,
            TeamHosts.Keys[Annotator].Id,
            TeamHosts.Keys[Annotator].Hash
        );
        var engine = await stores.StartProcessorsAsync([
            .. queues.Settings,
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres,failures"),
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Kafka__EventTopics__0__TrustHeaders", "true"),
            ("Pipeline__Kafka__RequestTopics__0__TrustHeaders", "true"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__CacheFrom", "00:00:00"),
        ]);
        var ingest = await stores.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Analysis__Engines__0", engine.Url.ToString())
        );
        var team = new Team(stores, ingest.Url, "t");

        await ResultsFollowTheLabelsAndLeaveOutGoldAsync(team);
        await OtherTenantsAndAnnotatorsGetNothingAsync(team);
        await TheQuestionIsOptionalIfOnlyOneFitsAsync(team);
        await LinkedProjectsKeepTheirTasksApartAsync(team);
        await ErasingAMergedIdRemovesTheJobAsync(team);
        await AMillionLabelsFitIntoARequestAsync(team);
    }

    static async Task ResultsFollowTheLabelsAndLeaveOutGoldAsync(Team team)
    {
        await team.TrackAsync(
            Choice(1, "dog").By("ada"),
            Choice(1, "cat").By("ben"),
            (Choice(1, "bird") with { Role = LabelRole.Gold }).By("lead"),
            (Choice(2, "bird") with { Role = LabelRole.Gold }).By("lead")
        );
        Assert.Equal("""{"1":"cat"}""", await ConsensusAsync(team, "p"));
        await team.TrackAsync(Choice(1, "dog").By("ben", minute: 1));
        Assert.Equal("""{"1":"dog"}""", await ConsensusAsync(team, "p"));
    }

    static async Task OtherTenantsAndAnnotatorsGetNothingAsync(Team team)
    {
        Assert.Equal(422, (await (team with { Tenant = "other" }).SendAsync("POST", "analyze", Stored("p"))).Status);
        foreach (var path in (string[])["analyze", "compute"])
            Assert.Equal(403, (await (team with { Role = Annotator }).SendAsync("POST", path, Stored("p"))).Status);
    }

    static async Task TheQuestionIsOptionalIfOnlyOneFitsAsync(Team team)
    {
        var label = new Label(
            "1",
            [
                new("animal", AnswerKind.Choices) { Choices = ["cat"] },
                new("color", AnswerKind.Choices) { Choices = ["red"] },
                new("name", AnswerKind.Spans) { Regions = [LabelRegion.Span(0, 3, "")] },
            ]
        );
        await team.TrackAsync(label.By("ada", project: "many"), label.By("ben", project: "many"));

        Assert.Equal("""{"1":"red"}""", await ConsensusAsync(team, "many", "color"));
        var matching = await team.OkAsync("POST", "analyze", Request("iou_matching", new { project_id = "many" }));
        Assert.Equal(1, (double)matching["result"]!["agreement"]!);
        foreach (var question in (string?[])[null, "name", "missing"])
        {
            var response = await team.SendAsync("POST", "analyze", Stored("many", question));
            Assert.Equal("422 /input/labels/question", Team.Fields(JsonNode.Parse(response.Text), "status parameter"));
        }
    }

    static async Task LinkedProjectsKeepTheirTasksApartAsync(Team team)
    {
        await team.TrackAsync(
            (Choice(1, "cat") with { TaskHash = "x" }).By("ada", project: "a"),
            (Choice(1, "dog") with { TaskHash = "y" }).By("ben", project: "b/c")
        );
        await team.ChangeAsync("PATCH", "projects/a/label-settings", """{"linked_project_ids":["b/c"]}""");
        Assert.Equal("""{"a/1":"cat","b%2Fc/1":"dog"}""", await ConsensusAsync(team, "a"));
    }

    static async Task ErasingAMergedIdRemovesTheJobAsync(Team team)
    {
        await team.TrackAsync(Choice(3, "cat").By("ada2"));
        await team.WorkAsync("11-03T09:00", 1);
        await team.TrackAsync(PayCalls.Stint("ada2", "p", PayCalls.At("11-04T09:00"), 60));
        await team.MergeAsync("ada2", into: "ada");
        var stored = await JobAsync(team, Stored("p"));
        Assert.Equal(
            ["ada", "ben"],
            stored["result"]!["workers"]!.AsObject().Select(w => w.Key).Order(StringComparer.Ordinal)
        );
        var inline = await JobAsync(team, Request("krippendorff_alpha", JsonNode.Parse("[[1,1,1],[1,2,2]]")!));
        Assert.Equal("0 0", Team.Fields(inline["result"], "agreement alpha"));

        await team.EraseAsync("ada2");

        Assert.Equal(404, (await team.SendAsync("GET", $"task/{stored["task_id"]}")).Status);
        Assert.Equal(200, (await team.SendAsync("GET", $"task/{inline["task_id"]}")).Status);
    }

    static async Task AMillionLabelsFitIntoARequestAsync(Team team)
    {
        var labels = Enumerable
            .Range(0, 1_000_000)
            .Select(i => new[] { $"task-{i / 5}", $"worker-{i % 1000}", $"class-{i / 5 % 3}" });
        var result = (await team.OkAsync("POST", "analyze", Request("dawid_skene", labels)))["result"]!;
        Assert.Equal((1_000_000, 200_000), ((int)result["n"]!, result["consensus"]!.AsObject().Count));
        Assert.Equal(
            413,
            (await team.SendAsync("POST", "analyze", new { algorithm = new string('x', 17 << 20) })).Status
        );
    }

    static object Request(string algorithm, object labels) => new { algorithm, input = new { labels } };

    static object Stored(string project, string? question = null) =>
        Request("dawid_skene", new { project_id = project, question });

    static async Task<string> ConsensusAsync(Team team, string project, string? question = null) =>
        (await team.OkAsync("POST", "analyze", Stored(project, question)))["result"]!["consensus"]!.ToJsonString();

    static async Task<JsonNode> JobAsync(Team team, object request) =>
        await team.OkAsync("GET", $"task/{(await team.OkAsync("POST", "compute", request))["task_id"]}?wait=30");
}
