using Pipeline.Analysis.Native;
using Pipeline.Analysis.Tests.Python;
using Pipeline.Benchmarks;

namespace Pipeline.Analysis.Tests;

/// <summary>
/// Checks that docs/reference/algorithms.md matches the algorithms' own descriptions and their benchmark results.
/// </summary>
[Collection(PythonFolder.Collection)]
[Lint]
public sealed class AlgorithmDocsTests
{
    [Fact]
    public void The_table_of_native_algorithms_matches_the_registry() =>
        AssertPageIsCurrent("native", [.. NativeAlgorithms.ByName.Values.Select(a => a.Description)]);

    [Fact]
    public async Task The_table_of_Python_algorithms_matches_their_files()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var files = Path.Combine(Repository.Root, "python", "algorithms");
        var python = await folder.StartOrSkipAsync(o => o.PythonAlgorithms = files);
        Assert.Empty(python.Catalogue.Faults);
        Assert.Equal(Directory.EnumerateFiles(files, "*.py").Count(), python.Catalogue.Entries.Count);
        AssertPageIsCurrent("python", [.. python.Catalogue.Entries.Values.Select(e => e.Algorithm)]);
    }

    static void AssertPageIsCurrent(string engine, AlgorithmDescription[] algorithms)
    {
        Assert.All(algorithms, a =>
            Assert.False(
                string.IsNullOrWhiteSpace(a.Source) || string.IsNullOrWhiteSpace(a.Complexity),
                $"{a.Name} lacks its source or its complexity"
            )
        );
        var page = File.ReadAllText(AlgorithmPage.PathIn(Repository.Root));
        var expected = AlgorithmPage.With(page, engine, algorithms, AlgorithmPage.Measured(Repository.Root));
        Assert.True(
            page == expected,
            $"docs/reference/algorithms.md is out of date. Run ./dev bench algorithm-page. Missing lines:\n{string.Join('\n', expected.Split('\n').Except(page.Split('\n')))}"
        );
    }
}
