using System.Text.Json.Nodes;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Labels.LabelCalls;

namespace Pipeline.Features.Tests.Labels;

/// <summary>Worked examples, from label events to the response.</summary>
public class AgreementExampleTests
{
    static async Task<JsonNode> QuestionAsync(params IEnumerable<object> events)
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(events);
        return await team.OnlyQuestionAsync();
    }

    static Label Spans(params (int Start, int End)[] spans) =>
        new(
            "1",
            [new("q", AnswerKind.Spans) { Regions = [.. spans.Select(s => LabelRegion.Span(s.Start, s.End, "a"))] }]
        );

    static Label Boxes(int notCompared, params LabelRegion[] boxes) =>
        new("1", [new("q", AnswerKind.Boxes) { Regions = boxes, NotCompared = notCompared }]);

    /// <param name="people">One word for each person, with a character for each task, or a hyphen for a blank.</param>
    [Theory]
    [InlineData("123321412--- 1233224125-3 -3332342251- 12332441251-", 11, 9 / 11.0, 113 / 152.0, null)]
    [InlineData("ab a-", 1, 1.0, null, "one_class")]
    [InlineData("ab", 0, null, null, "no_overlap")]
    [InlineData("aaaaaaaaaa aaaaaaaaab", 10, 0.9, 0.0, null)]
    [InlineData("ab ba", 2, 0.0, -0.5, null)]
    [InlineData("112 11- -12", 3, 1.0, 1.0, null)]
    public async Task Agreement_and_alpha_of_choices_match_the_worked_examples(
        string people,
        int tasks,
        double? agreement,
        double? alpha,
        string? reason
    )
    {
        var question = await QuestionAsync(
            people
                .Split(' ')
                .SelectMany((row, person) => row.Select((c, task) => Choice(task, $"{c}".Trim('-')).By($"u{person}")))
        );

        Assert.Equal((tasks, reason), ((int)question["tasks_compared"]!, (string?)question["alpha_reason"]));
        Assert.Equal(agreement ?? double.NaN, (double?)question["agreement"] ?? double.NaN, 1e-12);
        Assert.Equal(alpha ?? double.NaN, (double?)question["alpha"] ?? double.NaN, 1e-12);
    }

    [Fact]
    [Smoke]
    public async Task A_number_equals_its_text_and_choices_form_a_set()
    {
        var number = JsonNode.Parse("""{"taskId": 1, "answers": [{"question": "q", "choices": [1, 1.0]}]}""")!;

        var question = await QuestionAsync(
            PayCalls.Event("ada", "p", PayCalls.At("11-03T09:00"), "label", number),
            Choice(1, "1").By("ben"),
            Choice(2, "a", "b").By("ada"),
            Choice(2, "b", "a").By("ben")
        );

        Assert.Equal("2 1 1", Team.Fields(question, "tasks_compared agreement alpha"));
    }

    [Fact]
    public async Task The_latest_label_of_a_merged_person_counts_in_any_order_of_arrival()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Choice(1, "dog").By("ada2", minute: 5));
        await team.TrackAsync(Choice(1, "cat").By("ada"));
        await team.MergeAsync("ada2", "ada");
        Assert.Equal("1 0 null", Team.Fields(await team.OnlyQuestionAsync(), "labels tasks_compared agreement"));

        await team.TrackAsync(Choice(1, "dog").By("ben"));

        Assert.Equal("2 1 1", Team.Fields(await team.OnlyQuestionAsync(), "labels tasks_compared agreement"));
    }

    [Fact]
    public async Task A_tie_goes_to_the_first_class_and_gets_half_credit()
    {
        var team = await Team.CreateAsync();
        var gold = Choice(1, "dog") with { Role = LabelRole.Gold };
        await team.TrackAsync(Choice(1, "dog").By("ada"), Choice(1, "cat").By("ben"), gold.By("lead"));

        Assert.Equal(0.5, (double)(await team.OnlyQuestionAsync())["consensus_accuracy"]!["value"]!);
        var row = Assert.Single((await team.OkAsync("GET", "stats/projects/p/consensus")).AsArray());
        Assert.Equal("cat true 0.5 dog", Team.Fields(row, "consensus is_tied share gold"));
    }

    [Fact]
    public async Task An_empty_label_is_an_answer_and_a_skip_is_not()
    {
        var question = await QuestionAsync(
            new Label("1", []).By("ada"),
            Boxes(0).By("ben"),
            Boxes(0, new LabelRegion(1, 1, 5, 5, "car")).By("cy"),
            PayCalls.Step("di", "p", PayCalls.At("11-03T09:00"), "skip", "1")
        );

        Assert.Equal(1 / 3.0, (double)question["agreement"]!, 1e-12);
    }

    [Fact]
    public async Task Spans_get_the_best_matching_and_not_the_greedy_one()
    {
        var question = await QuestionAsync(Spans((0, 10), (4, 14)).By("ada"), Spans((1, 11), (0, 7)).By("ben"));

        Assert.Equal((0.7 + (7 / 13.0)) / 2, (double)question["agreement"]!, 1e-12);
    }

    [Fact]
    public async Task Boxes_that_cannot_be_compared_never_score_zero()
    {
        var (box, other) = (new LabelRegion(10, 20, 10, 60, "car"), new LabelRegion(50, 50, 5, 5, "car"));

        var question = await QuestionAsync(
            Boxes(0, box, other).By("ada"),
            Boxes(0, other, new(20, 80, -10, -60, "car")).By("ben"),
            Boxes(1, other).By("one rotated"),
            Boxes(1, box).By("the other rotated"),
            Boxes(2).By("both rotated"),
            Boxes(0, box with { Width = 0 }).By("no area")
        );

        Assert.Equal("3 1", Team.Fields(question, "labels agreement"));
    }
}
