using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Packages;

/// <summary>A temporary folder outside the checkout, with the current release in <c>artifacts</c>.</summary>
sealed class ReleaseFolder : IDisposable
{
    public ReleaseFolder()
    {
        var artifacts = Builds.Current;
        Path = Directory.CreateTempSubdirectory("pipeline-release-").FullName;
        Directory.CreateSymbolicLink($"{Path}/artifacts", artifacts);
    }

    public string Path { get; }

    /// <summary>Runs a script that must succeed. The folder is also the home folder of .NET's global tools.</summary>
    public async Task<string> RunAsync(string script)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"(set -euo pipefail; cd '{Path}'; export DOTNET_CLI_HOME=$PWD VERSION={Builds.CurrentVersion}\n{script}\n)",
            TimeSpan.FromMinutes(10)
        );
        Assert.True(exitCode == 0, $"{script}\n{output}");
        return output;
    }

    public Task<string> FollowManualAsync(string heading) =>
        RunAsync(Documentation.Commands("docs/install/packages.md", heading));

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
