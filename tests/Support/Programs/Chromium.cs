namespace Pipeline.Support;

/// <summary>The browser for the tests of the tracker and the console.</summary>
public static class Chromium
{
    /// <summary>The one that <c>./dev test</c> found, or else the first on PATH.</summary>
    public static string? Executable =>
        Environment.GetEnvironmentVariable("PIPELINE_CHROMIUM") is { Length: > 0 } given
            ? given
            : (
                from folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
                from name in (string[])["chromium", "chromium-browser", "google-chrome"]
                select Path.Combine(folder, name)
            ).FirstOrDefault(File.Exists);

    /// <summary>
    /// Chromium without its user interface if that is installed, or else <see cref="Executable"/>. It opens pages in a
    /// third of the CPU time, but has no user profile.
    /// </summary>
    public static string? HeadlessShell =>
        $"{Executable}-headless-shell" is var shell && File.Exists(shell) ? shell : Executable;

    /// <summary>Skips the test if there is no browser.</summary>
    public static void Require() =>
        Assert.SkipWhen(
            Executable is null,
            "Chromium is not on PATH: install it, or set PIPELINE_CHROMIUM to its path"
        );
}
