using System.Text.Json;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis.Tests.Python;

/// <summary>The user's algorithm folder beside the built-in Python and native algorithms.</summary>
[Collection(PythonFolder.Collection)]
public sealed class OwnFolderTests
{
    static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(PythonUse.On)]
    [InlineData(PythonUse.Embedded)]
    internal async Task Own_algorithms_are_added_to_the_built_in_ones_and_win_on_equal_names(PythonUse mode)
    {
        await using var folder = new PythonFolder(misbehaving: false);
        folder.Write("models.py", Define("kmeans"));
        folder.Write("pca.py", "OWN = True\n" + Define("my_pca"));
        folder.Write("importer.py", "from pca import OWN\n" + Define("importer"));
        folder.Write("sentiment_words.txt", "not a word list");
        var engine = await folder.StartOrSkipAsync(o => (o.Python, o.PythonWorkersMax) = (mode, 1));

        Assert.Empty(engine.Catalogue.Faults);
        Assert.Empty(engine.Pool.Retired);
        foreach (var name in (string[])["kmeans", "my_pca", "importer"])
            Assert.True(await RunsOwnCodeAsync(engine, name), name);
        Assert.False(await RunsOwnCodeAsync(engine, "pca"));
        Assert.True(await GetSentimentAsync(engine) > 0);

        folder.Write("models.py", "import no_such_package\n" + Define("kmeans"));
        await Until.TrueAsync("the error is found", LongTimeout, () => engine.Catalogue.Faults.Count == 1);
        Assert.Contains("models.py", GetFault(engine, "kmeans").Message, StringComparison.Ordinal);

        File.Delete(Path.Combine(folder.Folder, "models.py"));
        await Until.TrueAsync("kmeans is back", LongTimeout, () => engine.Catalogue.Entries.ContainsKey("kmeans"));
        Assert.False(await RunsOwnCodeAsync(engine, "kmeans"));
    }

    [Fact]
    public async Task A_change_behind_a_link_is_noticed_as_in_a_ConfigMap()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var target = Path.Combine(Directory.CreateDirectory($"{folder.Folder}/..data").FullName, "own.py");
        File.Create(target).Dispose();
        File.CreateSymbolicLink($"{folder.Folder}/own.py", "..data/own.py");
        File.CreateSymbolicLink($"{folder.Folder}/cycle", "cycle");
        var catalogue = new AlgorithmCatalogue(
            new(new PythonOptions { PythonFolder = $"{Repository.Root}/python", PythonAlgorithms = folder.Folder })
        );
        catalogue.ScanForChanges();

        await File.WriteAllTextAsync(target, Define("own"), TestContext.Current.CancellationToken);

        Assert.Equal(["own.py"], catalogue.ScanForChanges().Files);
    }

    [Fact]
    public async Task Copies_of_the_built_in_files_use_their_own_data_and_cache_entries()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        foreach (var file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "python", "algorithms")))
            folder.Write(Path.GetFileName(file), File.ReadAllText(file));
        folder.Write("sentiment_words.txt", "");
        var engine = await folder.StartOrSkipAsync();

        Assert.Empty(engine.Catalogue.Faults);
        Assert.Equal("native", Choose(engine, "linear_regression").Engine);
        Assert.Equal(0, await GetSentimentAsync(engine));

        var ofCopy = Choose(engine, "sentiment_analysis").CodeFingerprint;
        File.Delete(Path.Combine(folder.Folder, "sentiment_analysis.py"));
        await Until.TrueAsync("the cache key changes", LongTimeout, () =>
            Choose(engine, "sentiment_analysis").CodeFingerprint != ofCopy
        );
        Assert.True(await GetSentimentAsync(engine) > 0);
    }

    [Fact]
    public async Task A_new_native_algorithm_does_not_take_over_the_requests_of_a_custom_algorithm()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var gate = Path.Combine(folder.Folder, ".go");
        var wait = $"import os, time\nwhile not os.path.exists('{gate}'): time.sleep(0.01)\n";
        folder.Write("rules.py", wait + Define("threshold") + Define("mean"));
        var engine = folder.Begin();

        foreach (var name in (string[])["threshold", "kmeans"])
        {
            var fault = GetFault(engine, name);
            Assert.Equal(AnalysisFaultCode.Unavailable, fault.Reason);
            Assert.DoesNotMatch("no algorithm|Did you mean", fault.Message);
        }
        File.WriteAllText(gate, "");
        await engine.Ready.WaitAsync(LongTimeout, TestContext.Current.CancellationToken);
        PythonFolder.SkipIfUnavailable(engine);

        var own = Choose(engine, "threshold").Python;
        Assert.Same(own, Assert.Single(new AlgorithmRegistry(engine).All, a => a.Name == "threshold"));
        Assert.Equal("native", Choose(engine, "mean").Engine);
        Assert.Equal("python", Choose(engine, "mean", preferNative: false).Engine);

        folder.Write("rules.py", "def threshold(:\n");
        await Until.TrueAsync("the error is found", LongTimeout, () => engine.Catalogue.Faults.Count == 1);
        Assert.Equal(AnalysisFaultCode.UnknownAlgorithm, GetFault(engine, "threshold").Reason);

        File.Delete(Path.Combine(folder.Folder, "rules.py"));
        await Until.TrueAsync("the file is removed", LongTimeout, () => engine.Catalogue.Faults.Count == 0);
        Assert.Equal("native", Choose(engine, "threshold").Engine);
    }

    [Fact]
    public async Task A_native_algorithm_that_no_file_overrides_runs_without_Python()
    {
        await using var folder = new PythonFolder();
        var engine = folder.Begin(o => o.PythonInterpreter = Path.Combine(folder.Folder, "missing"));

        Assert.Equal("native", Choose(engine, "threshold").Engine);
    }

    static string Define(string name) => $"def {name}(data, params): return {{'own': True}}\n";

    static ChosenAlgorithm Choose(PythonEngine engine, string name, bool preferNative = true) =>
        new AlgorithmRegistry(engine).Choose(new AnalysisRequest(null, name, null, default, null, new(preferNative)));

    static AnalysisFault GetFault(PythonEngine engine, string name) =>
        Assert.Throws<AnalysisException>(() => Choose(engine, name)).Fault;

    static async Task<bool> RunsOwnCodeAsync(PythonEngine engine, string name)
    {
        double[] x = [1, 2, 4, 8, 16],
            y = [3, 1, 4, 1, 5];
        var call = new PythonCall
        {
            Algorithm = name,
            Parameters = JsonElement.Parse(name == "kmeans" ? """{"k":2}""" : "{}"),
            Columns = name == "pca" ? [new("x", x), new("y", y)] : [new(null, x)],
            Timeout = LongTimeout,
        };
        return (await CallAsync(engine, call)).TryGetProperty("own", out _);
    }

    static async Task<double> GetSentimentAsync(PythonEngine engine)
    {
        var call = new PythonCall
        {
            Algorithm = "sentiment_analysis",
            Texts = ["This is good, and it is for you."],
            Timeout = LongTimeout,
        };
        return (await CallAsync(engine, call)).GetProperty("scores")[0].GetProperty("compound").GetDouble();
    }

    static async Task<JsonElement> CallAsync(PythonEngine engine, PythonCall call)
    {
        var outcome = await engine.CallAsync(call, TestContext.Current.CancellationToken);
        Assert.Null(outcome.Error);
        return outcome.Result!.Json;
    }
}
