namespace Pipeline.Helpers;

/// <summary>
/// Checks a file that is generated from the code. With <c>PIPELINE_WRITE_PAGES=1</c>, it is rewritten.
/// </summary>
public static class GeneratedFile
{
    /// <param name="path">Relative to the repository.</param>
    /// <param name="filter">The argument of <c>./dev test</c> that runs the calling test.</param>
    public static void AssertCurrent(string path, string expected, string filter)
    {
        var file = Repository.PathOf(path);
        if (Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1")
            File.WriteAllText(file, expected);
        Assert.True(
            File.Exists(file) && File.ReadAllText(file) == expected,
            $"{path} is out of date. Run PIPELINE_WRITE_PAGES=1 ./dev test {filter}."
        );
    }
}
