namespace Pipeline.Helpers;

/// <summary>The files that tests read.</summary>
public static class Repository
{
    /// <summary>
    /// The working tree under test: <c>PIPELINE_REPO</c>, or else the nearest parent folder that contains the solution.
    /// </summary>
    public static string Root { get; } = Optional("PIPELINE_REPO") ?? FindRepository();

    public static string? Toolbox => Optional("PIPELINE_TOOLBOX");

    /// <summary>The path of the full, compressed trace. If it is null, tests use the excerpt in the fixtures.</summary>
    public static string? FullTrace => Optional("PIPELINE_TRACE") is { } path && File.Exists(path) ? path : null;

    public static string Fixture(string name) => Path.Combine(Root, "tests", "Fixtures", name);

    public static string PathOf(string relative) => Path.Combine(Root, relative);

    static string FindRepository()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "Pipeline.sln")))
                return folder.FullName;
        throw new InvalidOperationException(
            "Pipeline.sln was not found in any parent folder of the tests. Set PIPELINE_REPO."
        );
    }

    static string? Optional(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
