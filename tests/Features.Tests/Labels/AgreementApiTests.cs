using Pipeline.Contracts.Labels;
using Pipeline.Features.Labels.Scoring;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Labels.LabelCalls;

namespace Pipeline.Features.Tests.Labels;

public class AgreementApiTests
{
    [Fact]
    public async Task A_person_who_guesses_is_flagged_and_their_time_per_task_is_reported()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            from task in Enumerable.Range(0, 40)
            from user in (string[])["ada", "ben", "cy"]
            select Choice(task, user == "cy" || task % 2 == 0 ? "cat" : "=dog").By(user)
        );
        await team.ImportAsync(
            "user,project,task,start,end\ncy,p,1,2025-11-03 08:00,2025-11-03 08:01:59\ncy,p,2,2025-11-03 08:30,2025-11-03 08:33:59",
            "time_zone=UTC"
        );

        var question = await Until.DoneAsync(
            "the time is counted",
            () => team.OnlyQuestionAsync(),
            q => q["people"]![0]!["time_per_task_s"] is not null
        );

        Assert.Equal("cy 180", Team.Fields(question["people"]![0], "user_id time_per_task_s"));
        Assert.Equal("=dog cat 20", Team.Fields(question["confusions"]![0], "class other_class tasks"));
        Assert.Equal("cat 80", Team.Fields(question["classes"]![0], "class count"));
        Assert.Contains(
            "q,p,1,'=dog,3,0.6667,",
            (await team.SendAsync("GET", "stats/projects/p/consensus?format=csv&bom=true")).Text,
            StringComparison.Ordinal
        );
        async Task<IEnumerable<string>> FlaggedAsync(string to) =>
            from item in (
                await Until.DoneAsync(
                    "the checks run",
                    () => team.OkAsync("GET", $"stats/attention?to={to}"),
                    list => !(bool)list["checks_paused"]!
                )
            )["items"]!.AsArray()
            where item["question"] is not null
            select Team.Fields(item, "kind user_id project_id");
        Assert.Equal(["low_agreement cy p"], await FlaggedAsync("2025-11-04"));
        Assert.Empty(await FlaggedAsync("2025-12-04"));
    }

    [Fact]
    public async Task A_project_without_labels_has_an_empty_result()
    {
        var team = await Team.CreateAsync();

        Assert.Equal("false true []", Team.Fields(await team.AgreementAsync(), "has_labels is_current questions"));
        Assert.Empty((await team.OkAsync("GET", "stats/projects/p/consensus")).AsArray());
    }

    [Fact]
    public async Task A_project_that_exceeds_a_limit_reports_the_limit()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            Enumerable.Range(0, 201).Select(i => new Label($"{i}", [new($"q{i}", AnswerKind.Boxes)]).By("ada"))
        );

        Assert.Contains("200", (string?)(await team.AgreementAsync())["error"], StringComparison.Ordinal);
        (await team.SendAsync("GET", "stats/projects/p/consensus")).AssertProblem(409, "not_analyzed");
    }

    [Fact]
    public async Task A_result_that_was_read_before_an_erasure_is_not_stored()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Choice(1, "cat").By("ada"), Choice(1, "dog").By("ben"));
        await team.AgreementAsync();
        await using var session = await team.Stores.Database.OpenAsync();
        var analyzed = await Until.DoneAsync(
            "no erasure is pending",
            () => LabelAnalysisJob.AnalyzeAsync(session, team.Tenant, "p", CancellationToken.None),
            result => result is not null
        );

        await team.EraseAsync("ben");
        await LabelAnalysisJob.StoreAsync(session, analyzed!, CancellationToken.None);

        Assert.Equal(
            "false []",
            Team.Fields(await team.OkAsync("GET", "stats/projects/p/agreement"), "is_current questions")
        );
        Assert.Equal(1, (int)(await team.OnlyQuestionAsync())["labels"]!);
    }

    [Fact]
    public async Task A_key_for_one_project_sees_nothing_of_linked_projects()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Choice(1, "cat").By("ada"), Choice(1, "dog").By("ben", project: "copy"));
        var created = await team.OkAsync("POST", $"ops/keys?name=viewer&role=reader&project_id=p&tenant={team.Tenant}");
        var viewer = team with { Key = (string?)created["key"] };
        Assert.Single(await viewer.ListAsync("stats/agreement?project_id=p"));

        await team.OkAsync("PATCH", "projects/p/label-settings", """{"linked_project_ids": ["copy"]}""");

        Assert.Empty(await viewer.ListAsync("stats/agreement?project_id=p"));
        (await viewer.SendAsync("GET", "stats/projects/p/agreement")).AssertProblem(403, "outside_of_key");
        (await viewer.SendAsync("GET", "stats/projects/p/consensus")).AssertProblem(403, "outside_of_key");
    }
}
