using System.Runtime.Intrinsics;
using Pipeline.Analysis.Labels.Scores;
using Pipeline.Benchmarks.Labels;
using Pipeline.Helpers.Algorithms;

namespace Pipeline.Unit.Tests.Analysis.Labels;

public sealed class LabelScoreTests
{
    [Theory]
    [InlineData(0.6, 601, 9 / 13.0)]
    [InlineData(0.6, 3, 9 / 13.0)]
    [InlineData(0.9, 601, 81 / 82.0)]
    public void A_lead_of_two_votes_has_the_same_weight_among_any_number(double accuracy, int votes, double expected)
    {
        static Vector256<double> Row(double first) => Vector256.Create(first, 1 - first, 0, 0);
        int[] rows = [.. Enumerable.Repeat(0, votes), .. Enumerable.Repeat(1, votes - 2)];
        var batch = new TaskBatch(rows.Length);
        rows.CopyTo(batch.Add(0));
        var posterior = new Vector256<double>[1];

        batch.Estimate([Row(0.5)], [Row(accuracy), Row(1 - accuracy)], posterior);

        Assert.Equal(expected, posterior[0][0], 1e-9);
    }

    [Fact]
    public void Classes_and_workers_without_votes_change_nothing()
    {
        var plain = DawidSkene.Fit(new([0, 3, 5], [0, 1, 2, 0, 1], [1, 1, 0, 0, 0], 3, 2), 100, CancellationToken.None);
        var gaps = DawidSkene.Fit(
            new([0, 3, 5], [2, 4, 6, 2, 4], [70, 70, 5, 5, 5], 9, 99),
            100,
            CancellationToken.None
        );

        Assert.Equal(plain.Predict(0, 0) with { Class = 70 }, gaps.Predict(0, 5));
        Assert.Equal(plain.Predict(1) with { Class = 5 }, gaps.Predict(1));
    }

    [Theory]
    [InlineData(3, 30, "confusion_matrix")]
    [InlineData(100, 1000, "one_coin")]
    [InlineData(5000, 30, "one_coin")]
    public async Task Dawid_Skene_is_right_more_often_than_the_majority(int classes, int workers, string model)
    {
        var labels = GeneratedLabels.Of(CurrentTest.NewRandom(), 30_000, workers, classes, (2, 4));

        var weighted = await LabelRequests.RunAsync("dawid_skene", labels.Rows);
        var majority = await LabelRequests.RunAsync("majority_vote", labels.Rows);

        var right = Array.ConvertAll([weighted, majority], result =>
            labels.Truth.Where((truth, task) => (string?)result["consensus"]![$"{task}"] == $"{truth}").Count()
        );
        CurrentTest.Log($"{right[0]} against {right[1]} of {labels.Truth.Length}");
        Assert.Equal(model, (string?)weighted["model"]);
        Assert.True(right[0] > right[1]);
    }

    /// <summary>The seed is fixed, because the docs quote the results.</summary>
    [Theory]
    [InlineData(10, 0.85)]
    [InlineData(30, 0.92)]
    [InlineData(200, 0.93)]
    public void The_interval_covers_the_true_alpha(int tasks, double coverageMin)
    {
        var (random, coverages) = (new Random(1), new List<double>());
        foreach (
            var classes in (int[][])
                [
                    [0, 1],
                    [0, 1, 2, 3, 4],
                    [0, 0, 0, 0, 0, 0, 0, 0, 0, 1],
                ]
        )
        foreach (var workers in (int[])[2, 5])
        foreach (var alpha in (double[])[0.2, 0.7, 0.95])
            coverages.Add(
                Enumerable
                    .Range(0, 1000)
                    .Select(_ =>
                        KrippendorffAlpha.Compute(
                            PairScores.FromChoices(Simulate(random, tasks, workers, classes, alpha))
                        )
                    )
                    .Where(result => result.Low is not null)
                    .Average(result => result.Low <= alpha && alpha <= result.High ? 1 : 0)
            );

        CurrentTest.Log(
            $"{tasks} tasks: coverage from {coverages.Min():F3} to {coverages.Max():F3}, mean {coverages.Average():F3}"
        );
        Assert.InRange(coverages.Min(), coverageMin, 0.96);
    }

    [Theory]
    [InlineData(Scales.Ordinal)]
    [InlineData(Scales.Interval)]
    public void The_interval_covers_the_true_alpha_of_ratings(string scale)
    {
        var (random, ratings) = (new Random(1), new Ratings(scale, [1, 2, 3, 4, 5], 4));

        List<double> coverages =
        [
            .. from classes in (int[][])
                [
                    [0, 1, 2, 3, 4],
                    [0, 2, 3, 3, 4, 4, 4, 4],
                ]
            from workers in (int[])[2, 5]
            from alpha in (double[])[0.2, 0.7, 0.95]
            select Enumerable
                .Range(0, 500)
                .Select(_ => RatingAlpha.Compute(Simulate(random, 30, workers, classes, alpha), ratings))
                .Average(result => result.Low <= alpha && alpha <= result.High ? 1 : 0),
        ];

        CurrentTest.Log($"coverage from {coverages.Min():F3} to {coverages.Max():F3}, mean {coverages.Average():F3}");
        Assert.InRange(coverages.Min(), 0.92, 0.98);
    }

    /// <summary>If workers know the class with probability √alpha and otherwise guess, that is the true alpha.</summary>
    static Votes Simulate(Random random, int tasks, int workers, int[] classes, double alpha)
    {
        var (truth, answers) = (random.GetItems(classes, tasks), random.GetItems(classes, tasks * workers));
        for (var vote = 0; vote < answers.Length; vote++)
            if (random.NextDouble() < Math.Sqrt(alpha))
                answers[vote] = truth[vote / workers];
        return new([.. Enumerable.Sequence(0, answers.Length, workers)], [], answers, workers, classes.Max() + 1);
    }
}
