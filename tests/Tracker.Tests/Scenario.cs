using System.Globalization;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Tracker.Tests;

/// <summary>What a script of <c>Scenarios</c> saw of its pages.</summary>
/// <param name="Stored">Ids of the events that the pages' storage had taken at any time.</param>
/// <param name="Accepted">What the trackers counted; a page that died no longer counts.</param>
/// <param name="Dropped">The same.</param>
/// <param name="Console">Lines of the pages' consoles that the scenario does not expect.</param>
/// <param name="Notes">For whoever reads the tests' output.</param>
sealed record Scenario(
    IReadOnlyList<Guid> Stored,
    long Accepted,
    long Dropped,
    IReadOnlyList<string> Console,
    IReadOnlyList<string> Notes,
    DateTime Began,
    DateTime Ended
)
{
    /// <summary>Ends what hangs. Every wait of a scenario ends itself where nothing changes any more.</summary>
    static readonly TimeSpan Deadline = Patience.OfWork.InAll;

    static readonly string Folder = Path.Combine(Repository.Root, "tests", "Tracker.Tests", "Scenarios");

    /// <summary><c>PIPELINE_TRACKER_RUNS=10</c> plays each scenario ten times.</summary>
    static int Runs =>
        int.TryParse(
            Environment.GetEnvironmentVariable("PIPELINE_TRACKER_RUNS"),
            CultureInfo.InvariantCulture,
            out var runs
        )
            ? runs
            : 1;

    /// <summary>
    /// The scenarios of a folder. <c>-preEnumerateTheories -trait scenario=NAME</c> plays one alone.
    /// </summary>
    public static IEnumerable<TheoryDataRow<string, int>> In(string folder) =>
        from run in Enumerable.Range(1, Runs)
        from file in Directory.EnumerateFiles(Path.Combine(Folder, folder), "*.js").Order(StringComparer.Ordinal)
        let name = Path.GetFileNameWithoutExtension(file)
        select new TheoryDataRow<string, int>($"{folder}/{name}", run).WithTrait("scenario", name);

    /// <summary>Whose pages may send: those of this machine, by whichever name and port.</summary>
    public static (string, string)[] Pages { get; } =
    [
        ("Pipeline__Ingest__AllowedOrigins__0", "http://127.0.0.1:*"),
        ("Pipeline__Ingest__AllowedOrigins__1", "http://pages.test:*"),
    ];

    /// <summary>Skips the test where there is no browser, or nothing to drive it.</summary>
    public static async Task RequireBrowserAsync()
    {
        await Npm.RequireAsync();
        Chromium.Require();
    }

    public static async Task<Scenario> PlayAsync(string name, string project, Uri ingest, Uri smallIngest)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"PIPELINE_CHROMIUM={Chromium.Executable} PIPELINE_TRACKER_INGEST={ingest} PIPELINE_TRACKER_SMALL_INGEST={smallIngest} PIPELINE_TRACKER_PROJECT={project} node {Path.Combine(Folder, name)}.js",
            Deadline
        );
        Assert.True(exitCode == 0, output);
        return JsonSerializer.Deserialize<Scenario>(output.TrimEnd().Split('\n')[^1], JsonSerializerOptions.Web)!;
    }
}
