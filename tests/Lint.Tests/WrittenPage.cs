namespace Pipeline.Lint.Tests;

/// <summary>A file that is made of the code. With PIPELINE_WRITE_PAGES=1 it is written anew.</summary>
static class WrittenPage
{
    public static void Is(string path, string text)
    {
        if (Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1")
            File.WriteAllText(Repository.PathOf(path), text);
        Assert.True(
            File.Exists(Repository.PathOf(path)) && File.ReadAllText(Repository.PathOf(path)) == text,
            $"{path} is out of date. Run PIPELINE_WRITE_PAGES=1 ./dev test Lint."
        );
    }
}
