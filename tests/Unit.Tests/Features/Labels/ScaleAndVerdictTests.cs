using System.Globalization;
using System.Text.Json;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.Labels.Scoring;
using Pipeline.Hosting.Http;
using Pipeline.Sinks.Queries;

namespace Pipeline.Unit.Tests.Features.Labels;

public class ScaleAndVerdictTests
{
    /// <param name="tasks">For each task, the JSON list of each person, with single quotes.</param>
    static ProjectAgreement Analyze(
        IEnumerable<string[]> tasks,
        string name = "q",
        string kind = "choices",
        string? scale = null
    )
    {
        var project = new ProjectLabels(PersonMap.Empty, isImportedGoldConfirmed: false);
        if (scale is not null)
            project.Scales[name] = scale;
        StoredLabel Label(string list, int person) =>
            new(
                $"{person}",
                DateTime.UnixEpoch,
                LabelRole.Annotation,
                true,
                0,
                $"[{{'question':'{name}','{kind}':{list}}}]".Replace('\'', '"')
            );
        foreach (var (task, lists) in tasks.Index())
            project.AddTask("p", $"{task}", [.. lists.Select(Label)]);
        return ProjectAnalysis.Run(project, CancellationToken.None).Result;
    }

    static string[] Votes(params IEnumerable<object> values) =>
        [.. values.Select(value => string.Create(CultureInfo.InvariantCulture, $"['{value}']"))];

    static IEnumerable<string[]> Tasks(int count, Func<int, string[]> votes) =>
        Enumerable.Range(0, count).Select(votes);

    /// <param name="values">Each task gets one value and the next one as its two labels.</param>
    [Theory]
    [InlineData("label", "0 1 1 0", "nominal")]
    [InlineData("label", "0 1 2 3 4", "nominal")]
    [InlineData("label", "1 2 3 99", "nominal")]
    [InlineData("label", "101 205 310 415 520", "nominal")]
    [InlineData("label", "1,2 2 3", "nominal")]
    [InlineData("label", "0 10 35 80 100", "interval")]
    [InlineData("label", "0.1 0.25 0.9", "interval")]
    [InlineData("starting_letter", "1 2 3", "nominal")]
    [InlineData("underscore", "1 2 3", "nominal")]
    [InlineData("rating", "good bad 3", "nominal")]
    [InlineData("stars", "1 2 5 unsure", "ordinal")]
    [InlineData("fluencyScore", "-2 0 2", "ordinal")]
    [InlineData("质量评分", "1 2 3", "ordinal")]
    [InlineData("score", "1 20 40", "interval")]
    [InlineData("score", "1,5 2 3", "interval")]
    public void The_scale_is_detected_from_the_name_and_the_values(string name, string values, string scale)
    {
        var all = values.Split(' ');

        var question = Analyze(Tasks(all.Length, i => Votes(all[i], all[(i + 1) % all.Length])), name).Questions[0];

        Assert.Equal((scale, true), (question.Scale, question.IsScaleDetected));
    }

    [Fact]
    public void The_codes_of_a_hundred_classes_are_not_ratings()
    {
        var random = new Random(1);
        int Code(int task) => random.Next(10) < 7 ? task % 100 : random.Next(100);

        var question = Analyze(Tasks(500, task => Votes(Code(task), Code(task)))).Questions[0];

        Assert.Equal("nominal", question.Scale);
        Assert.NotNull(question.ScaleNote);
    }

    [Fact]
    public void Text_labels_stay_nominal_even_if_an_ordinal_scale_is_set()
    {
        var question = Analyze([Votes("low", "high")], scale: "ordinal").Questions[0];

        Assert.Equal(("nominal", 2), (question.Scale, question.Labels));
        Assert.NotNull(question.ScaleNote);
    }

    [Fact]
    public void Close_ratings_have_high_agreement_and_only_the_person_who_guesses_is_flagged()
    {
        var random = new Random(1);
        // The first two people round to tens, so they match exactly far more often than the next two.
        string[] Close(int truth) =>
            Votes(truth / 10 * 10, truth / 10 * 10, truth + random.Next(-5, 6), truth + random.Next(-5, 6));
        var tasks = Tasks(200, _ => Close(random.Next(5, 96))).ToList();

        var close = Analyze(tasks).Questions[0];
        var withGuesses = Analyze(tasks.Select(string[] (votes) => [.. votes, .. Votes(random.Next(101))])).Questions[
            0
        ];

        Assert.Equal(("interval", "high"), (close.Scale, close.Verdict));
        Assert.All(close.People, person => Assert.True(person is { NeedsHelp: null, Agreement.Value: > 0.9 }));
        Assert.Equal("4", Assert.Single(withGuesses.People, person => person.NeedsHelp is not null).UserId);
    }

    [Fact]
    public void The_consensus_of_ratings_is_the_lower_median()
    {
        var review = Analyze([Votes(1, 1, 3, 9, 10), Votes(10, 9)], "stars").Questions[0].Review;

        Assert.Equal([("3", false), ("9", true)], review.Select(task => (task.Choices[0].Class, task.IsTied)));
    }

    [Fact]
    public void Many_distinct_ratings_on_one_task_are_analyzed_without_comparing_each_pair()
    {
        var votes = Votes(Enumerable.Range(0, 50_000).Select(object (i) => i / 8.0));

        var question = Analyze([votes]).Questions[0];

        Assert.Equal(0, question.Alpha!.Value, 1e-9);
        Assert.Equal(2 / 3.0, question.Agreement!.Value, 1e-4);
    }

    [Theory]
    [InlineData("boxes", "[[0,0,10,10,'car']]", "[[50,50,10,10,'car']]")]
    [InlineData("spans", "[[0,10,'name']]", "[[20,30,'name']]")]
    [InlineData("choices", "['tax']", "['law']")]
    public void A_verdict_is_never_based_on_empty_tasks(string kind, string one, string other)
    {
        QuestionAgreement Of(int empty, int same, int different) =>
            Analyze(
                [
                    .. Tasks(empty, _ => ["[]", "[]"]),
                    .. Tasks(same, _ => [one, one]),
                    .. Tasks(different, _ => [one, other]),
                ],
                kind: kind
            ).Questions[0];

        var few = Of(empty: 27, same: 0, different: 3);

        Assert.Equal((0.9, 0.0, 3, "low"), (few.Agreement, few.AgreementNonEmpty, few.TasksNonEmpty, few.Verdict));
        Assert.Equal("too_little_data", Of(empty: 30, same: 0, different: 0).Verdict);
        Assert.Equal("too_little_data", Of(empty: 27, same: 3, different: 0).Verdict);
        Assert.Equal("low", Of(empty: 200, same: 18, different: 12).Verdict);
        Assert.Equal("high", Of(empty: 200, same: 29, different: 1).Verdict);
    }

    [Fact]
    public void A_count_that_was_stored_without_a_reason_can_still_be_deserialized()
    {
        const string Stored = """{"not_compared": [{"question": "q", "count": 2}]}""";

        var count = JsonSerializer.Deserialize<ProjectAgreement>(Stored, ApiJson.Options)!.NotCompared[0];

        Assert.Equal(("unsupported", 2), (count.Reason, count.Count));
    }
}
