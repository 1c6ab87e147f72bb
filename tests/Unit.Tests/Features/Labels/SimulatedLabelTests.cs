using Pipeline.Contracts.Labels;
using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.Labels.Scoring;
using Pipeline.Sinks.Queries;

namespace Pipeline.Unit.Tests.Features.Labels;

/// <summary>Teams whose true skills are known. The right class of a task is its number modulo 3.</summary>
public class SimulatedLabelTests
{
    static readonly string[] Answers = [.. "012".Select(c => $$"""[{"question":"q","choices":["{{c}}"]}]""")];

    /// <param name="labelsOf">The people who label a task, each with their distance from the right class.</param>
    static QuestionAgreement Analyze(int tasks, int goldTasks, Func<int, IEnumerable<(int Person, int Error)>> labelsOf)
    {
        var project = new ProjectLabels(PersonMap.Empty, isImportedGoldConfirmed: false);
        for (var task = 0; task < tasks; task++)
        {
            StoredLabel Label(string user, LabelRole role, int error) =>
                new(user, DateTime.UnixEpoch, role, false, 0, Answers[(task + error) % 3]);
            var labels = labelsOf(task).Select(l => Label($"{l.Person}", LabelRole.Annotation, l.Error));
            project.AddTask(
                "p",
                $"{task}",
                [.. task < goldTasks ? labels.Append(Label("lead", LabelRole.Gold, 0)) : labels]
            );
        }
        return ProjectAnalysis.Run(project, CancellationToken.None).Result.Questions.Single();
    }

    /// <summary>Ten people, who are right 85% of the time except for person 0.</summary>
    static QuestionAgreement Simulate(int seed, int overlap, int goldTasks, double firstSkill)
    {
        var random = new Random(seed);
        int ErrorOf(int person) => random.NextDouble() < (person == 0 ? firstSkill : 0.85) ? 0 : random.Next(1, 3);
        return Analyze(600, goldTasks, _ =>
            Enumerable.Range(0, 10).OrderBy(_ => random.Next()).Take(overlap).Select(p => (p, ErrorOf(p)))
        );
    }

    static string Flagged(QuestionAgreement question) =>
        string.Join(' ', question.People.Where(p => p.NeedsHelp is not null).Select(p => p.UserId));

    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 100)]
    public void Only_the_person_who_guesses_is_flagged(int overlap, int goldTasks)
    {
        var seeds = Enumerable.Range(0, 30).ToList();

        var flagged = seeds.ConvertAll(seed => Flagged(Simulate(seed, overlap, goldTasks, firstSkill: 1 / 3.0)));

        Assert.Equal(["0"], flagged.Except([""]));
        Assert.InRange(flagged.Count(n => n == "0"), 27, 30);
        Assert.All(seeds, seed => Assert.Empty(Flagged(Simulate(seed, overlap, goldTasks, firstSkill: 0.85))));
    }

    [Fact]
    public void Gold_clears_a_person_who_disagrees_with_a_wrong_majority()
    {
        static IEnumerable<(int, int)> Labels(int _) => [(0, 0), (1, 1), (2, 1)];

        Assert.Equal("0", Flagged(Analyze(100, goldTasks: 0, Labels)));
        Assert.Equal("1 2", Flagged(Analyze(100, goldTasks: 50, Labels)));
    }

    [Fact]
    public void A_person_whose_correct_labels_became_gold_is_not_flagged_for_the_rest()
    {
        var project = new ProjectLabels(PersonMap.Empty, isImportedGoldConfirmed: false);
        for (var task = 0; task < 300; task++)
        {
            // Everyone is wrong equally often, and the first right label is marked as gold.
            var (wrong, marked) = (task % 3, task % 3 == 0 ? 1 : 0);
            StoredLabel Label(int person) =>
                new(
                    $"{person}",
                    DateTime.UnixEpoch,
                    person == marked ? LabelRole.Gold : LabelRole.Annotation,
                    false,
                    0,
                    Answers[person == wrong ? 1 : 0]
                );
            project.AddTask("p", $"{task}", [Label(0), Label(1), Label(2)]);
        }

        Assert.Empty(Flagged(ProjectAnalysis.Run(project, CancellationToken.None).Result.Questions.Single()));
    }

    [Fact]
    public void No_person_is_flagged_with_few_tasks_or_in_a_team_of_two()
    {
        Assert.Empty(Flagged(Analyze(19, goldTasks: 19, _ => [(0, 1), (1, 0), (2, 0)])));
        Assert.Empty(Flagged(Analyze(500, goldTasks: 0, _ => [(0, 1), (1, 0)])));
    }

    [Fact]
    public void The_first_tenth_of_the_review_list_has_far_more_than_a_tenth_of_the_wrong_majorities()
    {
        var question = Simulate(seed: 1, overlap: 3, goldTasks: 600, firstSkill: 0.4);

        var wrong = (1 - question.ConsensusAccuracy!.Value) * 600;
        var found = question
            .Review.Take(60)
            .Count(task => task.Choices[0].Class != $"{task.TaskId.Sum(digit => digit - '0') % 3}");

        Assert.True(found > 0.4 * wrong, $"{found} of {wrong}");
    }
}
