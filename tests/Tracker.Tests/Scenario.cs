using System.Globalization;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Tracker.Tests;

/// <summary>What a script in <c>Scenarios</c> observed in its pages.</summary>
/// <param name="Stored">The ids of all events that were ever written to the pages' storage.</param>
/// <param name="Accepted">The events that the trackers counted as accepted, excluding crashed pages.</param>
/// <param name="Dropped">The events that the trackers counted as dropped, excluding crashed pages.</param>
/// <param name="Console">Unexpected lines in the pages' consoles.</param>
/// <param name="Notes">Lines for the test output.</param>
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
    /// <summary>Stops a script that hangs. Each wait in a scenario also times out when there is no progress.</summary>
    static readonly TimeSpan Deadline = WaitLimits.Default.Total;

    static readonly string Folder = Path.Combine(Repository.Root, "tests", "Tracker.Tests", "Scenarios");

    /// <summary><c>PIPELINE_TRACKER_RUNS=10</c> runs each scenario ten times.</summary>
    static int Runs =>
        int.TryParse(
            Environment.GetEnvironmentVariable("PIPELINE_TRACKER_RUNS"),
            CultureInfo.InvariantCulture,
            out var runs
        )
            ? runs
            : 1;

    /// <summary>The names of the scenarios in a folder.</summary>
    public static IEnumerable<string> In(string folder) =>
        from file in Directory.EnumerateFiles(Path.Combine(Folder, folder), "*.js").Order(StringComparer.Ordinal)
        select $"{folder}/{Path.GetFileNameWithoutExtension(file)}";

    /// <summary><c>-preEnumerateTheories -trait scenario=NAME</c> runs a single scenario.</summary>
    public static IEnumerable<TheoryDataRow<string, int>> Rows(IEnumerable<string> names) =>
        from run in Enumerable.Range(1, Runs)
        from name in names
        select new TheoryDataRow<string, int>(name, run).WithTrait("scenario", Path.GetFileName(name));

    /// <summary>Allows requests from local pages, under both host names and on any port.</summary>
    public static (string, string)[] AllowedOrigins { get; } =
    [
        ("Pipeline__Ingest__AllowedOrigins__0", "http://127.0.0.1:*"),
        ("Pipeline__Ingest__AllowedOrigins__1", "http://pages.test:*"),
    ];

    /// <summary>Skips the test if the browser or the packages that drive it are missing.</summary>
    public static async Task RequireBrowserAsync()
    {
        await Npm.RequireAsync();
        Chromium.Require();
    }

    public static async Task<Scenario> RunAsync(
        string name,
        string project,
        Uri ingest,
        Uri smallIngest,
        params string[] arguments
    )
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"PIPELINE_CHROMIUM={Chromium.Executable} PIPELINE_TRACKER_INGEST={ingest} PIPELINE_TRACKER_SMALL_INGEST={smallIngest} PIPELINE_TRACKER_PROJECT={project} node {Path.Combine(Folder, name)}.js {string.Join(' ', arguments)}",
            Deadline
        );
        Assert.True(exitCode == 0, output);
        return JsonSerializer.Deserialize<Scenario>(output.TrimEnd().Split('\n')[^1], JsonSerializerOptions.Web)!;
    }
}
