using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Analysis.Tests.Grpc;
using Pipeline.Benchmarks.Labels;
using static Pipeline.Helpers.Algorithms.LabelRequests;

namespace Pipeline.Analysis.Tests.Labels;

/// <summary>Compares the label algorithms with independent implementations, on generated labels.</summary>
public sealed class LabelOracleTests
{
    readonly Random _random = CurrentTest.NewRandom();

    /// <summary>Covers both models, full and padded blocks, and tasks with one vote or enough for logarithms.</summary>
    IEnumerable<object> Choices =>
        from classes in (int[])[2, 3, 4, 5, 9, 60]
        from votes in (int[])[3, 8, 35]
        select GeneratedLabels
            .Of(_random, 1500, votes + 2, classes, (1, votes))
            .Rows.OrderBy(_ => _random.Next())
            .ToArray();

    [Fact]
    public Task Alpha_agrees_with_NLTK() => CompareAsync("krippendorff_alpha", [.. Choices], 1e-12);

    /// <summary>Covers stars, negative halves and a slider, with unused values and tasks with one vote.</summary>
    [Theory]
    [InlineData("ordinal")]
    [InlineData("interval")]
    public Task Alpha_of_ratings_agrees_with_NLTK(string scale)
    {
        object Ratings(int steps, double step, double lowest) =>
            (
                from task in Enumerable.Range(0, 150)
                let truth = _random.Next(steps)
                from worker in Enumerable.Range(0, _random.Next(1, 6))
                select new object[] { task, worker, lowest + (step * (truth + _random.Next(1 + (steps / 2)))) }
            )
                .OrderBy(_ => _random.Next())
                .ToArray();
        return CompareAsync(
            "krippendorff_alpha",
            [Ratings(4, 1, 1), Ratings(9, 0.5, -3), Ratings(70, 1, 0), Ratings(20, 0.25, 1e9)],
            1e-9,
            $$"""{"scale":"{{scale}}"}""",
            oracle: $"{scale}_alpha"
        );
    }

    [Fact]
    public Task Dawid_Skene_agrees_with_NumPy() =>
        CompareAsync("dawid_skene", [.. Choices], 1e-6, """{"max_rounds":10}""");

    [Fact]
    public Task Dawid_Skene_on_two_threads_agrees_with_NumPy() =>
        CompareAsync(
            "dawid_skene",
            [GeneratedLabels.Of(_random, 100_000, 12, 5, (4, 9)).Rows],
            1e-6,
            """{"max_rounds":10}"""
        );

    [Fact]
    public Task Matching_agrees_with_SciPy()
    {
        int Number() => _random.Next(1, 9);
        object Span(int start) => new[] { start, start + Number(), _random.Next(2) };
        object Box() => new[] { Number(), Number(), Number(), Number(), _random.Next(2) };
        object Labels(Func<object> region) =>
            (
                from task in Enumerable.Range(0, 100)
                from worker in Enumerable.Range(0, _random.Next(2, 5))
                select new object[]
                {
                    task,
                    worker,
                    Enumerable.Range(0, _random.Next(15)).Select(_ => region()).ToArray(),
                }
            ).ToArray();
        return CompareAsync("iou_matching", [Labels(() => Span(Number())), Labels(Box)], 1e-12);
    }

    static async Task CompareAsync(
        string algorithm,
        object[] cases,
        double tolerance,
        string parameters = "{}",
        string? oracle = null
    )
    {
        const string Install = "apt-get install python3-nltk python3-numpy python3-scipy";
        Assert.SkipUnless(File.Exists(GrpcClientTests.Python), Install);
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, JsonSerializer.Serialize(cases), TestContext.Current.CancellationToken);
            var (exit, output) = await GrpcClientTests.RunAsync(
                GrpcClientTests.Python,
                ["-B", Repository.Fixture("labels/oracles.py"), oracle ?? algorithm, file]
            );
            Assert.SkipWhen(output.Contains("No module named", StringComparison.Ordinal), Install);
            Assert.True(exit == 0, output);
            var expected = JsonNode.Parse(output.TrimEnd().Split('\n')[^1])!;
            foreach (var (i, labels) in cases.Index())
                AssertHas(expected[i], await RunAsync(algorithm, labels, parameters), tolerance);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
