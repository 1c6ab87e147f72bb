using System.Text.Json.Nodes;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Labels.LabelCalls;

namespace Pipeline.Features.Tests.Labels;

/// <summary>The rules under "Which labels count" in docs/rules/labels.md.</summary>
public class CountingRuleTests
{
    const string Settings = "projects/p/label-settings";

    static Label Version(string choice, string submission, LabelRole role = LabelRole.Annotation) =>
        Choice(1, choice) with
        {
            SubmissionId = submission,
            Role = role,
        };

    /// <summary>Returns each person's agreement and accuracy, such as "ada 1 -, ben 0 1".</summary>
    static async Task<string> PeopleAfterAsync(Team team, params object[] events)
    {
        if (events.Length > 0)
            await team.TrackAsync(events);
        static string Value(JsonNode? score) => score?["value"]!.ToString() ?? "-";
        var people = (await team.OnlyQuestionAsync())["people"]!.AsArray();
        return string.Join(", ", people.Select(p => $"{p!["user_id"]} {Value(p["agreement"])} {Value(p["accuracy"])}"));
    }

    [Fact]
    public async Task An_edit_is_the_editors_label_and_a_withdrawal_removes_all_versions()
    {
        var team = await Team.CreateAsync();
        var withdrawal = new Label(Label.AnyTask, []) { SubmissionId = "a", Role = LabelRole.Withdrawal };

        Assert.Equal(
            "ada 0 -, ben 0.5 -, cy 0.5 -",
            await PeopleAfterAsync(
                team,
                Version("cat", "a").By("ada"),
                Version("dog", "a").By("ben", 1),
                Version("dog", "c").By("cy")
            )
        );
        Assert.Equal("cy - -", await PeopleAfterAsync(team, withdrawal.By("tool:nobody", 2)));
        Assert.Equal("cy 1 -, di 1 -", await PeopleAfterAsync(team, Version("dog", "a").By("di", 3)));
        Assert.Equal(
            "cy - -",
            await PeopleAfterAsync(team, new Label("1", []) { Role = LabelRole.Withdrawal }.By("di", 4))
        );
    }

    [Fact]
    public async Task A_person_is_not_measured_against_gold_that_was_made_from_their_own_label()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Version("cat", "a").By("ada"), Version("dog", "b").By("ben"));

        Assert.Equal(
            "ada 0 -, ben 0 0",
            await PeopleAfterAsync(team, Version("cat", "a", LabelRole.Gold).By("lead", 1))
        );
        Assert.Null((await team.OnlyQuestionAsync())["consensus_accuracy"]);
        Assert.Equal("ada 0 -, ben 0 -", await PeopleAfterAsync(team, Version("cat", "a").By("lead", 2)));
        Assert.Equal(
            "ada 0 -, ben 0 1",
            await PeopleAfterAsync(team, Version("dog", "a", LabelRole.Gold).By("lead", 3))
        );
        Assert.Equal(
            "ada 0 -, ben 0 0",
            await PeopleAfterAsync(team, Version("fox", "a", LabelRole.Gold).By("lead", 4))
        );
    }

    [Fact]
    public async Task Imported_gold_counts_only_while_it_is_confirmed_and_a_model_never_votes()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            Version("cat", "a").By("ada"),
            Version("cat", "g", LabelRole.ImportedGold).By("tool:nobody"),
            Version("dog", "m", LabelRole.Model).By("detector")
        );
        Assert.Equal("ada - -", await PeopleAfterAsync(team));

        await team.OkAsync("PATCH", Settings, new { imported_gold_confirmed = true });
        Assert.Equal(
            "false 1",
            Team.Fields(await team.OkAsync("GET", "stats/projects/p/agreement"), "is_current imported_gold_labels")
        );
        Assert.Equal("ada - 1", await PeopleAfterAsync(team));
        Assert.Equal(
            "0 1 false",
            Team.Fields((await team.OnlyQuestionAsync())["model_accuracy"], "value tasks has_enough_data")
        );

        await team.OkAsync("PATCH", Settings, new { imported_gold_confirmed = false });
        Assert.Equal("ada - -", await PeopleAfterAsync(team));
    }

    [Fact]
    public async Task A_reused_task_id_starts_without_labels()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            Choice(1, "cat").By("ada"),
            PayCalls.Step("ada", "p", PayCalls.At("11-03T09:00"), "submit", "1"),
            PayCalls.Step("lead", "p", PayCalls.At("11-03T09:01"), "delete", "1")
        );
        await team.TasksCountedAsync();

        Assert.Equal("ben - -", await PeopleAfterAsync(team, Choice(1, "dog").By("ben", 2)));
    }

    [Theory]
    [InlineData(true, "q r")]
    [InlineData(false, "r")]
    public async Task Only_a_partial_label_leaves_the_other_answers_in_place(bool isPartial, string questions)
    {
        var team = await Team.CreateAsync();
        var later = new Label("1", [new("r", AnswerKind.Choices) { Choices = ["x"] }]) { IsPartial = isPartial };
        await team.TrackAsync(Choice(1, "cat").By("ada"), later.By("ada", 1));

        Assert.Equal(
            questions,
            string.Join(' ', (await team.AgreementAsync())["questions"]!.AsArray().Select(q => q!["question"]))
        );
    }

    [Fact]
    public async Task Linked_projects_are_matched_by_their_data_until_the_link_is_removed()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            (Choice(1, "cat") with { TaskHash = "first" }).By("ada"),
            (Choice(7, "cat") with { TaskHash = "first" }).By("ben", project: "copy/2"),
            (Choice(1, "dog") with { TaskHash = "second" }).By("ben", project: "copy/2")
        );
        const string Link = """{"linked_project_ids": ["copy/2"]}""";

        await team.OkAsync("PATCH", Settings, Link);
        (await team.SendAsync("GET", "stats/projects/p/consensus")).AssertProblem(409, "not_analyzed");
        Assert.Equal(
            "2 1 1",
            Team.Fields(await team.OnlyQuestionAsync("copy/2"), "tasks_labeled tasks_compared agreement")
        );
        Assert.Equal(2, Assert.Single(await team.ListAsync("stats/agreement"))["projects"]!.AsArray().Count);
        (await team.SendAsync("PATCH", "projects/third/label-settings", Link)).AssertProblem(409, "already_linked");
        (await team.SendAsync("PATCH", Settings, """{"linked_project_ids": ["cpy"]}""")).AssertProblem(
            404,
            "unknown_project"
        );
        (await team.SendAsync("PATCH", Settings, """{"linked_project_ids": [null]}""")).AssertProblem(
            400,
            "invalid_parameter"
        );

        await team.OkAsync("PATCH", Settings, """{"linked_project_ids": []}""");
        Assert.Equal("ada - -", await PeopleAfterAsync(team));
    }
}
