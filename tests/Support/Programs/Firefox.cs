namespace Pipeline.Support;

/// <summary>The browser for a smoke test in the release tier.</summary>
public static class Firefox
{
    /// <summary>The one in <c>PIPELINE_FIREFOX</c>, or else the first on PATH.</summary>
    public static string? Executable =>
        Environment.GetEnvironmentVariable("PIPELINE_FIREFOX") is { Length: > 0 } given
            ? given
            : (
                from folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
                from name in (string[])["firefox-esr", "firefox"]
                select Path.Combine(folder, name)
            ).FirstOrDefault(File.Exists);

    /// <summary>Skips the test if there is no Firefox.</summary>
    public static void Require() =>
        Assert.SkipWhen(
            Executable is null,
            "Firefox is not on PATH: install firefox-esr, or set PIPELINE_FIREFOX to its path"
        );
}
