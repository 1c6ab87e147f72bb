using System.Text.RegularExpressions;

namespace Pipeline.Deploy.Tests.Packages;

/// <summary>Helm, npm and pip can install from a checkout, so their files get a copy of the version.</summary>
[Lint]
public sealed class VersionTests
{
    internal static string Version =>
        Regex.Match(File.ReadAllText($"{Repository.Root}/Directory.Build.props"), "(?<=<VersionPrefix>)[^<]+").Value;

    [Theory]
    [InlineData("deploy/helm/pipeline/Chart.yaml", "version: ")]
    [InlineData("deploy/helm/pipeline/Chart.yaml", "appVersion: \"")]
    [InlineData("package.json", "  \"version\": \"")]
    [InlineData("python/pyproject.toml", "version = \"")]
    [InlineData("python/client/pyproject.toml", "version = \"")]
    public void The_file_has_the_version_of_the_build(string file, string lineStart)
    {
        var path = Path.Combine(Repository.Root, file);
        var pattern = $"(?m)(?<=^{lineStart})[^\"\n]+";
        if (Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1")
            File.WriteAllText(path, Regex.Replace(File.ReadAllText(path), pattern, Version));
        var found = Regex.Match(File.ReadAllText(path), pattern).Value;
        Assert.True(
            found == Version,
            $"{file} has the version '{found}', not {Version}. "
                + "Run PIPELINE_WRITE_PAGES=1 ./dev test VersionTests plain_manifests."
        );
    }
}
