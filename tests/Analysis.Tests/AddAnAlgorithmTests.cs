using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis.Tests.Python;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Algorithms;

namespace Pipeline.Analysis.Tests;

/// <summary>Follows docs/analyze/add-an-algorithm.md step by step, as a reader would.</summary>
[Collection(PythonFolder.Collection)]
public sealed partial class AddAnAlgorithmTests
{
    static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(60);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static string Guide => File.ReadAllText(Path.Combine(Repository.Root, "docs/analyze/add-an-algorithm.md"));

    /// <summary>Returns the guide's code blocks in one language, without their indentation.</summary>
    static List<string> Blocks(string language) =>
        [
            .. Fence()
                .Matches(Guide)
                .Where(m => m.Groups[1].Value == language)
                .Select(m =>
                    string.Join('\n', m.Groups[2].Value.Split('\n').Select(line => line.Length > 3 ? line[3..] : ""))
                        .TrimEnd() + "\n"
                ),
        ];

    [GeneratedRegex("   ```([a-z]+)\n(.*?)   ```", RegexOptions.Singleline)]
    private static partial Regex Fence();

    [Fact]
    public async Task The_Python_example_works_after_each_step_without_a_restart()
    {
        var (python, json) = (Blocks("python"), Blocks("json"));
        Assert.Equal((2, 2), (python.Count, json.Count));
        await using var folder = new PythonFolder(misbehaving: false);
        folder.Write("plain.py", "def plain(data, params):\n    return {}\n");
        var workers = await folder.StartOrSkipAsync();
        var settings = new AnalysisSettings { CacheFrom = TimeSpan.Zero };
        var engine = Engines.New(settings, workers);

        folder.Write("mean_step.py", python[0]);
        var minimal = await RunUntilAsync(engine, """{"algorithm":"mean_step","input":{"values":[1,2,4,8]}}""", o =>
            o.Fault is null
        );
        Assert.Equal("""{"value":2.3333333333333335}""", Encoding.UTF8.GetString(minimal.Result.Span));
        Assert.Contains(engine.Algorithms, a => a is { Name: "mean_step", Source: null, Complexity: null });
        Assert.Equal(
            "algorithm_failed",
            (await RunAsync(engine, """{"algorithm":"mean_step","input":{"values":[1]}}""")).Fault!.Code
        );

        folder.Write("mean_step.py", python[1]);
        var full = await RunUntilAsync(engine, json[0], o => o.Metadata?.AlgorithmVersion == "1.0");
        Assert.Equal(
            JsonDocument.Parse(json[1]).RootElement.GetProperty("value").GetDouble(),
            JsonDocument.Parse(full.Result).RootElement.GetProperty("value").GetDouble()
        );
        Assert.Equal(
            "too_few_values",
            (await RunAsync(engine, """{"algorithm":"mean_step","input":{"values":[1]}}""")).Fault!.Code
        );
        Assert.Equal(
            "/parameters/lag",
            (await RunAsync(engine, """{"algorithm":"mean_step","parameters":{"lag":0},"input":{"values":[1,2]}}"""))
                .Fault!
                .Path
        );
        // An edited file counts as a new algorithm, even if its version is unchanged and a result is cached.
        folder.Write("mean_step.py", python[1].Replace(".mean()", ".max()", StringComparison.Ordinal));
        await RunUntilAsync(engine, json[0], o =>
            JsonDocument.Parse(o.Result).RootElement.GetProperty("value").GetDouble() == 6
        );
        var columns = Guide.Split("### Read several columns")[1];
        folder.Write("shares.py", columns.Split("```")[1]["python".Length..]);
        var quoted = columns.Split('`').Where(text => text.StartsWith('{')).ToList();
        var shares = await RunUntilAsync(engine, $$"""{"algorithm":"shares","input":{{quoted[0]}}}""", o =>
            o.Fault is null
        );
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(quoted[1]), JsonElement.Parse(shares.Result.Span)));
        Assert.Equal(
            "invalid_input",
            (await RunAsync(engine, $$"""{"algorithm":"plain","input":{{quoted[0]}}}""")).Fault!.Code
        );
        folder.Write("strange.py", "def strange(data, params):\n    return {'$array': 7}\n");
        Assert.Contains(
            "not a valid result",
            (
                await RunUntilAsync(engine, """{"algorithm":"strange","input":{"values":[1]}}""", o =>
                    o.Fault?.Code != "unknown_algorithm"
                )
            )
                .Fault!
                .Message,
            StringComparison.Ordinal
        );
        Assert.Contains(engine.Algorithms, a =>
            a is { Name: "mean_step", Source: "NIST e-Handbook (moving range)", Complexity: "O(n)" }
            && a.Parameters.GetProperty("properties").GetProperty("lag").GetProperty("default").GetInt32() == 1
        );
    }

    [Fact]
    public void The_native_example_matches_the_source_code()
    {
        var sources = Path.Combine(Repository.Root, "src", "Analysis", "Native", "OrderAlgorithms.cs");
        Assert.Contains(
            Unindented(Assert.Single(Blocks("csharp"))),
            Unindented(File.ReadAllText(sources)),
            StringComparison.Ordinal
        );
    }

    static string Unindented(string text) => string.Join('\n', text.Trim().Split('\n').Select(l => l.Trim()));

    static Task<AnalysisOutcome> RunAsync(AnalysisEngine engine, string json)
    {
        Assert.Null(AnalysisRequestReader.Read(Encoding.UTF8.GetBytes(json), out var request));
        return engine.ExecuteAsync(request!, Cancellation);
    }

    static Task<AnalysisOutcome> RunUntilAsync(
        AnalysisEngine engine,
        string json,
        Func<AnalysisOutcome, bool> condition
    ) => Until.TrueAsync("the changed file is loaded", LongTimeout, () => RunAsync(engine, json), condition);
}
