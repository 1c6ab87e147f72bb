namespace Pipeline.Helpers;

/// <summary>The files that tests read.</summary>
public static class Repository
{
    /// <summary>
    /// The working tree that is tested: <c>PIPELINE_REPO</c>, else the folder above this test that holds the solution.
    /// </summary>
    public static string Root { get; } = Optional("PIPELINE_REPO") ?? FindRepository();

    public static string? Toolbox => Optional("PIPELINE_TOOLBOX");

    /// <summary>The whole trace, compressed; where it is absent the excerpt among the fixtures stands in.</summary>
    public static string? WholeTrace => Optional("PIPELINE_TRACE") is { } path && File.Exists(path) ? path : null;

    public static string Fixture(string name) => Path.Combine(Root, "tests", "Fixtures", name);

    public static string PathOf(string relative) => Path.Combine(Root, relative);

    static string FindRepository()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "Pipeline.sln")))
                return folder.FullName;
        throw new InvalidOperationException("Pipeline.sln is in no folder above the tests; set PIPELINE_REPO.");
    }

    static string? Optional(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
